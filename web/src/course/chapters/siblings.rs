//! Chapter 5: concurrent writes, and how to merge them.

use ringlab_sim::engine::protocol::{Command, Request, User};
use ringlab_sim::lab::protocol::UserRequest;

use super::{is_stored, values};
use crate::course::attempt::{Attempt, Brief};
use crate::course::findings::{Facts, Finding, NO_CHOICE, has_succeeded, latest, quoted};
use crate::course::judge::{Run, Task, open, solved};
use crate::course::step::{Deed, Step, Text, act, get, held_put};
use crate::mechanisms::Mechanism;
use crate::setup::{BY_HAND, Setup, put};
use crate::state::Action as ViewAction;
use crate::views::cluster::Feature;

const CART: &str = "cart";

const COUNTS: &[&str] = &["One", "Two", "Three"];

pub(super) const TEXT: Text = Text {
    title: "Siblings",
    summary: "Two users change one key at the same time.",
    recap: &[
        "A put replaces exactly the versions that its writer had seen.",
        "Concurrent puts are all kept, as siblings, and neither is newer.",
        "The application merges them: it gets them all, and puts one value.",
    ],
    example: [CART, "bread, milk"],
    challenge_shows: &[Feature::Requests, Feature::Hold, Feature::Users],
    steps: &[
        Step {
            continues: false,
            shows: &[
                Feature::Requests,
                Feature::Hold,
                Feature::Users,
                Feature::Picture(Mechanism::Versions),
            ],
            situation: "Ada and Ben share a cart, and both have seen “bread”. Ada adds milk just as Ben adds tea.",
            question: "How many values will the replicas keep?",
            choices: COUNTS,
            task: "Send both puts and hold them. Below the ring, deliver their messages in any order.",
            button: "Send both, and hold them",
            deeds: |_| {
                let puts = [
                    held_put(User::Ada, CART, "bread, milk"),
                    held_put(User::Ben, CART, "bread, tea"),
                ];
                [Deed::Show(ViewAction::Hold(true))]
                    .into_iter()
                    .chain(puts)
                    .collect()
            },
            finding: |facts| facts.puts(CART).nth(1).and_then(|_| kept(facts)),
            lesson: "A put carries a version vector of what its user has seen, and replaces only that. Values that have not seen each other are kept as siblings.",
        },
        Step {
            continues: false,
            shows: &[
                Feature::Requests,
                Feature::Users,
                Feature::Picture(Mechanism::Versions),
            ],
            situation: "The cart has two siblings. Ada has not looked since her own put, and now adds jam to what she remembers.",
            question: "How many values will be left after Ada adds jam?",
            choices: COUNTS,
            task: "As Ada, put “bread, milk, jam”.",
            button: "Let Ada add jam",
            deeds: |_| vec![act(put(User::Ada, CART, "bread, milk, jam"))],
            finding: |facts| facts.puts(CART).next().and_then(|_| kept(facts)),
            lesson: "Being later is not enough: a put cannot replace a sibling that its user has never seen.",
        },
        Step {
            continues: false,
            shows: &[
                Feature::Requests,
                Feature::Users,
                Feature::Picture(Mechanism::Versions),
            ],
            situation: "Back to the two siblings. This time Ada gets the cart first, and puts one value with every item that she sees.",
            question: "How many values will be left after her get and put?",
            choices: COUNTS,
            task: "As Ada, press Get. Then put “bread, milk, tea”.",
            button: "Let Ada get and merge",
            deeds: |_| {
                vec![
                    get(User::Ada, CART),
                    act(Command::Settle),
                    act(put(User::Ada, CART, "bread, milk, tea")),
                ]
            },
            finding: |facts| {
                let get = facts.gets(CART).find(|get| has_succeeded(get))?;
                facts
                    .puts(CART)
                    .find(|put| put.id > get.id)
                    .and_then(|_| kept(facts))
            },
            lesson: "A put that has seen all siblings replaces them, whatever its value. Only the application knows how to merge two carts.",
        },
    ],
};

/// Reports the values that the cart has, where the prediction was among [`COUNTS`].
fn kept(facts: &Facts<'_>) -> Option<Finding> {
    let values = latest(facts.copies(CART)?);
    let choice = values.len().checked_sub(1).unwrap_or(NO_CHOICE);
    Finding::new(
        choice,
        format!("The cart was left with {}.", quoted(&values)),
    )
}

pub(super) const STARTS: [fn() -> Setup; TEXT.steps.len()] =
    [shared_cart, forked_cart, forked_cart];

fn shared_cart() -> Setup {
    Setup::new(3, 1, &[BY_HAND])
        .then(put(User::Ada, "cart", "bread"))
        .then(Command::Request(
            User::Ben,
            Request::Get { key: "cart".into() },
        ))
}

fn forked_cart() -> Setup {
    shared_cart()
        .then(put(User::Ada, CART, "bread, milk"))
        .then(put(User::Ben, CART, "bread, tea"))
}

pub(super) fn challenge(attempt: &Attempt) -> Task {
    let hers = attempt.pick(1, &["jam", "rice", "salt", "figs", "soap"]);
    let his = attempt.pick(2, &["eggs", "oil", "nuts", "peas", "kale"]);
    let brief = Brief::new(
        format!(
            "The cart holds “bread”. Let Ada add {hers} and Ben add {his}, so that a get returns both carts. Then leave one cart with all three items."
        ),
        "Each request is an action, and so is dropping or delaying a message.",
        "A put replaces only what its user has seen. Ben has yet to get the cart, and a put without a get reads it first.",
        6,
    );
    let setup = Setup::new(3, 1, &[BY_HAND]).then(put(User::Ada, "cart", "bread"));
    Task::new(setup, brief, move |Run { summary, .. }| {
        let requests = || {
            summary
                .requests
                .iter()
                .filter(|it| it.request.key() == b"cart")
        };
        let wrote = |request: &UserRequest, items: &[&str]| matches!(&request.request, Request::Put { value, .. } if lists(value, items));
        let has_added = |get: &UserRequest, user, item| {
            let mut puts = requests().filter(|put| put.user == user && put.id < get.id);
            puts.any(|put| wrote(put, &["bread", item]))
                && values(get).iter().any(|cart| lists(cart, &["bread", item]))
        };
        let conflicts = || {
            requests()
                .filter(|get| has_added(get, User::Ada, hers) && has_added(get, User::Ben, his))
        };
        let all = ["bread", hers, his];
        let follows_conflict =
            |put: &UserRequest| conflicts().any(|get| get.user == put.user && get.id < put.id);
        let is_merged =
            requests().any(|put| wrote(put, &all) && is_stored(put) && follows_conflict(put));
        match &*summary.successors {
            _ if conflicts().next().is_none() => open(format!(
                "No get has returned Ada’s “bread, {hers}” beside Ben’s “bread, {his}” yet."
            )),
            [cart] if is_merged && lists(cart, &all) => {
                solved("The siblings are merged, and neither edit was lost.")
            }
            [_] => open("The siblings are gone, but what replaced them is not their three items."),
            _ => open("The cart has siblings. Let the user who got them merge them."),
        }
    })
}

/// Returns whether a cart lists exactly `items`, in any order and with any punctuation.
fn lists(cart: &[u8], items: &[&str]) -> bool {
    let text = String::from_utf8_lossy(cart).to_lowercase();
    let words = || {
        text.split(|it: char| !it.is_alphanumeric())
            .filter(|word| !["", "and"].contains(word))
    };
    words().all(|word| items.contains(&word))
        && items.iter().all(|item| words().any(|word| word == *item))
}
