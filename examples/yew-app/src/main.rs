//! A Yew application that runs a Ringlab cluster. Start it with `trunk serve` in this folder.

use ringlab::kv::{self, Store};
use ringlab::{Cluster, SharedCluster};
use yew::platform::spawn_local;
use yew::prelude::*;

const KEYS: u32 = 300;
const NODES: [&str; 6] = ["amber", "birch", "cedar", "dogwood", "elm", "fir"];

fn start() -> kv::Result<SharedCluster> {
    let mut cluster = Cluster::builder()
        .nodes(NODES.into_iter().take(3))
        .n(2)
        .build()?;
    for id in 0..KEYS {
        cluster.put(format!("user:{id}"), format!("User {id}"))?;
    }
    Ok(cluster.into_shared())
}

/// Adds to a key's value, without losing what another caller adds at the same time.
async fn append(store: &impl Store, key: &str, text: &str) -> kv::Result<()> {
    let extend =
        |old: Option<kv::Bytes>| Some([&old.unwrap_or_default(), text.as_bytes()].concat());
    store.update(key, extend).await?;
    Ok(())
}

async fn edit_user(store: &SharedCluster) -> kv::Result<String> {
    append(store, "user:42", "!").await?;
    describe_user(&mut store.lock())
}

fn add_or_remove(cluster: &mut Cluster, name: &str) -> kv::Result<String> {
    let moved = if cluster.is_running(name) {
        cluster.remove(name)?
    } else {
        cluster.add(name)?
    };
    let (moved, user) = (moved.keys, describe_user(cluster)?);
    Ok(format!("{moved} of {KEYS} keys have a new primary. {user}"))
}

fn describe_user(cluster: &mut Cluster) -> kv::Result<String> {
    let value = cluster.get("user:42")?.unwrap_or_default();
    let value = String::from_utf8_lossy(&value);
    let replicas = cluster.replicas("user:42").join(" and ");
    Ok(format!("user:42 is {value:?}, on {replicas}."))
}

fn row(store: &SharedCluster, name: &'static str, show: &Callback<kv::Result<String>>) -> Html {
    let copies = store.lock().keys_on(name).map_or(0, |keys| keys.len());
    let is_member = store.lock().is_running(name);
    let store = store.clone();
    let onclick = show.reform(move |_| add_or_remove(&mut store.lock(), name));
    html! {
        <tr>
            <th scope="row">{ name }</th>
            <td><meter max={KEYS.to_string()} value={copies.to_string()} /></td>
            <td>{ format!("{copies} copies") }</td>
            <td><button {onclick}>{ if is_member { "Remove" } else { "Add" } }</button></td>
        </tr>
    }
}

#[component]
fn App() -> Html {
    let store = use_memo((), |()| start().expect("a new cluster accepts every put"));
    let status = use_state(|| format!("Each of the {KEYS} keys is on two nodes."));
    let show = use_callback(status.setter(), |result: kv::Result<String>, status| {
        status.set(result.unwrap_or_else(|error| error.to_string()));
    });
    let edit = use_callback((store.clone(), show.clone()), |_, (store, show)| {
        let (store, show) = (store.clone(), show.clone());
        spawn_local(async move { show.emit(edit_user(&store).await) });
    });
    html! {
        <main>
            <h1>{ "Ringlab in Yew" }</h1>
            <table>{ for NODES.map(|name| row(&store, name, &show)) }</table>
            <button onclick={edit}>{ "Edit user:42" }</button>
            <p role="status">{ &*status }</p>
        </main>
    }
}

fn main() {
    yew::Renderer::<App>::new().render();
}
