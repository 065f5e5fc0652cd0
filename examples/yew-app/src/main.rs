//! A Yew application that runs a Ringlab cluster. Start it with `trunk serve` in this folder.

use std::rc::Rc;

use ringlab::{Cluster, kv};
use yew::prelude::*;

const KEYS: u32 = 300;
const NODES: [&str; 6] = ["amber", "birch", "cedar", "dogwood", "elm", "fir"];

enum Action {
    Add(&'static str),
    Remove(&'static str),
}

/// Cloning is cheap, because a cluster shares its data with its clones.
#[derive(Clone)]
struct State {
    cluster: Cluster,
    status: String,
}

impl State {
    fn new() -> Result<Self, kv::Error> {
        let mut cluster = Cluster::builder()
            .nodes(NODES.into_iter().take(3))
            .n(2)
            .build()?;
        for id in 0..KEYS {
            cluster.put(format!("user:{id}"), format!("User {id}"))?;
        }
        let status = format!("Each of the {KEYS} keys is on two nodes.");
        Ok(Self { cluster, status })
    }

    fn apply(&mut self, action: Action) -> Result<String, kv::Error> {
        let moved = match action {
            Action::Add(name) => self.cluster.add(name)?,
            Action::Remove(name) => self.cluster.remove(name)?,
        };
        let value = self.cluster.get("user:42")?.unwrap_or_default();
        Ok(format!(
            "{} of {KEYS} keys have a new primary. user:42 is {:?}, on {}.",
            moved.keys,
            String::from_utf8_lossy(&value),
            self.cluster.replicas("user:42").join(" and "),
        ))
    }
}

impl Reducible for State {
    type Action = Action;

    fn reduce(mut self: Rc<Self>, action: Action) -> Rc<Self> {
        let state = Rc::make_mut(&mut self);
        state.status = state
            .apply(action)
            .unwrap_or_else(|error| error.to_string());
        self
    }
}

fn row(state: &UseReducerHandle<State>, name: &'static str) -> Html {
    let copies = state.cluster.keys_on(name).map_or(0, |keys| keys.len());
    let is_member = state.cluster.is_running(name);
    let action = if is_member {
        Action::Remove
    } else {
        Action::Add
    };
    let state = state.dispatcher();
    html! {
        <tr>
            <th scope="row">{ name }</th>
            <td><meter max={KEYS.to_string()} value={copies.to_string()} /></td>
            <td>{ format!("{copies} copies") }</td>
            <td>
                <button onclick={move |_| state.dispatch(action(name))}>
                    { if is_member { "Remove" } else { "Add" } }
                </button>
            </td>
        </tr>
    }
}

#[component]
fn App() -> Html {
    let state = use_reducer(|| State::new().expect("a new cluster accepts every put"));
    html! {
        <main>
            <h1>{ "Ringlab in Yew" }</h1>
            <table>{ for NODES.map(|name| row(&state, name)) }</table>
            <p role="status">{ &state.status }</p>
        </main>
    }
}

fn main() {
    yew::Renderer::<App>::new().render();
}
