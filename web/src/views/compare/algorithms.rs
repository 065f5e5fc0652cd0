//! Says how each algorithm works and what its catch is, and shows the code that uses it.

#[cfg(test)]
mod tests;

use yew::prelude::*;

use crate::ui::session::use_saved;

const RUST: &str = include_str!("example.rs.txt");
const JAVASCRIPT: &str = include_str!("example.js.txt");

/// Each general-purpose algorithm's name, idea and catch.
const ALGORITHMS: [(&str, &str, &str); 9] = [
    (
        "ring",
        "Each node has many points on a circle, and a key goes to the next point.",
        "Shares are only roughly even: halving the spread takes four times the points.",
    ),
    (
        "bounded-loads",
        "A ring on which a full node passes keys on to the next one.",
        "A key’s node depends on the load at the time, so it suits requests, not stored data.",
    ),
    (
        "partitions",
        "Keys hash into equal partitions, and a table assigns those to nodes.",
        "The table depends on the order of past changes, so every client needs the same copy.",
    ),
    (
        "jump",
        "Computes a bucket number from the key alone, with no table.",
        "Only the last node can leave, and nodes cannot have weights.",
    ),
    (
        "rendezvous",
        "Scores every node for the key, and the highest score wins.",
        "A lookup takes time in proportion to the number of nodes.",
    ),
    (
        "maglev",
        "Nodes take turns to fill a table, so a lookup is one memory access.",
        "A change rebuilds the table, and moves some keys between nodes that stay.",
    ),
    (
        "multi-probe",
        "Each node has one point. A key is hashed 21 times, and the closest point wins.",
        "Every lookup is 21 searches, and a node can get far less than its share.",
    ),
    (
        "anchor",
        "Hashes into a fixed set of buckets, and rehashes away from the unused ones.",
        "Capacity is fixed in advance, there are no weights, and clients must agree on the order of removals.",
    ),
    (
        "modulo",
        "Divides the hash by the number of nodes, and the remainder picks one.",
        "Most keys change primary whenever that number changes.",
    ),
];

/// Returns an algorithm's catch, if it is a general-purpose one.
pub(super) fn catch_of(name: &str) -> Option<&'static str> {
    let entry = ALGORITHMS.iter().find(|entry| entry.0 == name);
    entry.map(|entry| entry.2)
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// The general-purpose algorithms that were compared.
    pub names: Vec<String>,
    /// The one to show until the user chooses.
    pub recommended: Option<String>,
}

#[component]
pub(super) fn Algorithms(props: &Props) -> Html {
    let choice = use_saved("algorithm", None::<String>);
    let is_listed = |name: &&String| props.names.contains(name);
    let chosen = choice.iter().chain(&props.recommended).find(is_listed);
    let Some(chosen) = chosen.or(props.names.first()) else {
        return Html::default();
    };
    let listed = ALGORITHMS
        .iter()
        .filter(|entry| props.names.iter().any(|name| name == entry.0));
    let rows = listed.map(|&(name, idea, catch)| {
        let (choice, next) = (choice.setter(), name.to_owned());
        html! {
            <label>
                <input type="radio" name="algorithm" checked={name == chosen.as_str()} onchange={move |_| choice.set(Some(next.clone()))} />
                <strong>{ name }</strong>
                <span>{ idea }{ " " }<span class="muted">{ catch }</span></span>
            </label>
        }
    });
    let code = |language: &str, template: &str| {
        let title = format!("{chosen} in {language}");
        html! {
            <figure class="algorithm-code" aria-label={title.clone()}>
                <figcaption class="chart-title">{ title }</figcaption>
                <pre tabindex="0"><code translate="no">{ template.replace("ALGORITHM", chosen) }</code></pre>
            </figure>
        }
    };
    html! {
        <div class="plan-charts">
            <fieldset class="algorithms wide">
                <legend class="chart-title">{ "How each one works, and its catch" }</legend>
                { for rows }
            </fieldset>
            { code("Rust", RUST) }
            { code("JavaScript", JAVASCRIPT) }
        </div>
    }
}
