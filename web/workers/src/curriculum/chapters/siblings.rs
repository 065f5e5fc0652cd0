//! The runs with which the steps of chapter 5 start, and its challenge.

use ringlab_sim::internal::engine::protocol::{Command, Request, User};
use ringlab_sim::internal::lab::protocol::UserRequest;

use super::{is_stored, values};
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Run, Task, open, solved};
use crate::setup::{BY_HAND, Setup, put};

pub const CART: &str = "cart";

pub(super) const STARTS: [fn() -> Setup; 3] = [shared_cart, forked_cart, forked_cart];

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
