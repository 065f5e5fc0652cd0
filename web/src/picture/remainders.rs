//! Lists what `hash mod n` computes for each of a few keys, which shows why it moves most of them.

use ringlab_core::sorted;
use ringlab_sim::lab::protocol::KeySample;
use yew::{Html, html};

use super::scene::Scene;

/// `scene` shows the same `sample` under `hash mod n`.
pub(super) fn draw(scene: &Scene, sample: &KeySample) -> Option<Html> {
    let owners = sample.modulo.as_ref().filter(|_| scene.has_names())?;
    let names = scene.dots.names(&|name| name.chars().count() <= 10);
    let mut keys = Vec::from_iter(scene.dots.all.iter().zip(names));
    sorted::sort_by(&mut keys, |one, other| one.1.cmp(&other.1));
    let items = keys.into_iter().map(|(dot, name)| {
        let [before, after] = owners.each_ref().map(|nodes| {
            let n = nodes.len() as u64;
            format!("mod {n} = {}", dot.token.0 % n)
        });
        html! {
            <li class={dot.moves().then_some("moves")} title={format!("The hash is {}", dot.token.0)}>
                <bdi translate="no">{ name }</bdi>{ format!(" {before}, {after}") }
            </li>
        }
    });
    Some(html! {
        <div class="remainders">
            <p>{ "Under hash mod n, the remainder picks the node, counting from 0. Keys in bold get another." }</p>
            <ul aria-label="Remainders">{ for items }</ul>
        </div>
    })
}
