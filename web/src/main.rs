//! Entry point of the dashboard's main thread.

use ringlab_web::app::App;
use ringlab_web::app::stopped;

fn main() {
    yew::set_custom_panic_hook(Box::new(|panic| {
        web_sys::console::error_1(&panic.to_string().into());
        stopped::show_panic(&panic.to_string());
    }));
    let root = gloo::utils::document().get_element_by_id("app");
    yew::Renderer::<App>::with_root(root.expect("index.html has the root element")).render();
}
