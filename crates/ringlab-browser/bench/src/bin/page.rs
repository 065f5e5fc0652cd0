//! A minimal Yew page, whose download is measured: a counter that all tabs share.

use ringlab_browser::kv::{self, Store};
use yew::platform::spawn_local;
use yew::prelude::*;

async fn count_visit(show: impl Fn(String)) -> kv::Result<()> {
    let store = cfg_select! {
        feature = "saved" => ringlab_browser::SavedStore::connect("shop").await?,
        _ => ringlab_browser::ServerStore::connect("http://127.0.0.1:3000")?,
    };
    store.increment("visits", 1).await?;
    let mut states = store.watch("visits");
    while let Some(state) = states.next().await {
        show(String::from_utf8_lossy(&state?.value()?.unwrap_or_default()).into());
    }
    Ok(())
}

#[component]
fn App() -> Html {
    let text = use_state(String::new);
    use_effect_with(text.setter(), |text| {
        let text = text.clone();
        spawn_local(async move {
            if let Err(error) = count_visit(|count| text.set(count)).await {
                text.set(error.to_string());
            }
        });
    });
    html! { <p>{ &*text }</p> }
}

fn main() {
    yew::Renderer::<App>::new().render();
}
