//! Chapter 5: concurrent writes, and how to merge them.

use ringlab_sim::internal::engine::protocol::{Command, User};

use crate::course::findings::{Facts, Finding, NO_CHOICE, has_succeeded, latest, quoted};
use crate::course::step::{Step, Subtask, Text, act, get, held_put};
use crate::curriculum::chapters::siblings::CART;
use crate::mechanisms::Mechanism;
use crate::setup::put;
use crate::state::Action as ViewAction;
use crate::views::cluster::Feature;

const COUNTS: &[&str] = &["One", "Two", "Three"];

pub(super) const TEXT: Text = Text {
    title: "Siblings",
    summary: "Two users change one key at the same time.",
    recap: &[
        "A put replaces only versions that its writer had seen.",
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
            subtasks: |_| {
                let puts = [
                    held_put(User::Ada, CART, "bread, milk"),
                    held_put(User::Ben, CART, "bread, tea"),
                ];
                [Subtask::Show(ViewAction::Hold(true))]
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
            subtasks: |_| vec![act(put(User::Ada, CART, "bread, milk, jam"))],
            finding: |facts| facts.puts(CART).next().and_then(|_| kept(facts)),
            lesson: "Being later is not enough: a put cannot replace a sibling that its user has never seen. Each further put of Ada’s adds one more until she gets the cart, because a version vector cannot cover her jam without Ben’s earlier tea.",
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
            subtasks: |_| {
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
