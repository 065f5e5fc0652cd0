//! Follows each step of the course as its text asks, and checks what the page then says.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, Fault, Request, User};
use ringlab_sim::internal::lab::protocol::{Action, Fate, HeldMessage};

use super::*;
use crate::course::findings::{Facts, Finding, NO_CHOICE};
use crate::course::step::Subtask;
use crate::curriculum::chapters::{CITY, lisbon, start};
use crate::setup::{Setup, put};
use crate::tests::Page;

fn with_facts<T>(page: &Page, since: u32, read: impl FnOnce(&Facts<'_>) -> T) -> T {
    let table = page.state.nodes.get().expect("a complete frame");
    read(&Facts {
        state: &page.state,
        table,
        since,
        is_comparing: page.view.is_comparing,
    })
}

/// Presses the step's button, and gives each held message the fate that `decide` chooses.
fn follow(place: Place, decide: fn(&HeldMessage) -> Fate) -> (Finding, Page) {
    let step = step(place).expect("the step exists");
    let Setup(link) = start(place).expect("each step has a start");
    let prepared = link.actions.len() as u32;
    let mut page = Page::open(link);
    assert_eq!(
        page.state.frame.actions, prepared,
        "{place}: the cluster takes every prepared action"
    );
    page.wait(3_000);
    assert_eq!(
        with_facts(&page, prepared, |facts| step.outcome(facts)),
        None,
        "{place} is done before it began"
    );
    if step.button.is_empty() {
        page.send(put(User::Ada, "city", "Lisbon"), 0);
    }
    for subtask in with_facts(&page, prepared, |facts| step.remaining(facts)) {
        match subtask {
            Subtask::Act(action) => page.send(action, 0),
            Subtask::Show(action) => page.show(action),
            Subtask::ByHand(_) => panic!("the button leaves that to the student"),
        }
    }
    for _ in 0..100 {
        match page.state.frame.held.first() {
            Some(message) => page.send(Action::Decide(message.id, decide(message)), 0),
            None => page.wait(200),
        }
        // A run can leave its task before there is anything to report.
        let outcome = with_facts(&page, prepared, |facts| step.outcome(facts));
        if let Some(finding) = outcome.filter(|it| !it.text.is_empty()) {
            page.wait(2_000);
            return (finding, page);
        }
    }
    panic!("{place} has no finding after 20 s");
}

#[test]
fn every_step_turns_out_as_its_lesson_says() {
    let mut transcript = String::new();
    for chapter in Chapter::ALL {
        let steps = text(chapter).steps;
        assert!(
            start(Place {
                chapter,
                step: steps.len()
            })
            .is_none()
        );
        for (index, step) in steps.iter().enumerate() {
            let place = Place {
                chapter,
                step: index,
            };
            let decide = match chapter {
                Chapter::LostWrites => |it: &HeldMessage| {
                    if it.label == "stored" {
                        Fate::Drop
                    } else {
                        Fate::Deliver
                    }
                },
                _ => |_: &HeldMessage| Fate::Deliver,
            };
            let (finding, page) = follow(place, decide);
            assert!(!finding.is_off_task, "{place}: {finding:?}");
            let choice = step.choices.get(finding.choice).unwrap_or(&"-");
            transcript += &format!("{place}: {choice}. {}\n", finding.text);
            if page.state.frame.loaded_keys == 0 {
                transcript += &format!("    {}\n", page.cards().join(" | "));
            }
        }
    }
    // Figures vary with the protocol's timing, and the page's tests check them.
    let mut words: Vec<_> = transcript.split(' ').collect();
    for word in words
        .iter_mut()
        .filter(|word| word.starts_with(|first: char| first.is_ascii_digit()) && word.len() > 2)
    {
        *word = "#";
    }
    let transcript = words.join(" ");
    assert!(
        transcript == include_str!("transcript.txt"),
        "the course now reads:\n{transcript}"
    );
}

#[test]
fn a_finding_follows_the_run_and_not_the_task() {
    let (finding, _) = follow(Chapter::LostWrites.start(), |_| Fate::Deliver);
    assert!(
        finding.is_off_task && finding.text.starts_with("The put was confirmed"),
        "{finding:?}"
    );
    let (finding, _) = follow(Chapter::LostWrites.start(), |_| Fate::Drop);
    assert_eq!(
        finding.text,
        "No reply to the put reached the client. Its value reached no node."
    );
}

/// Takes actions by hand, and returns the step's first outcome.
fn outcome_of(place: Place, actions: Vec<Action>) -> Option<Finding> {
    let step = step(place).expect("the step exists");
    let Setup(link) = start(place).expect("each step has a start");
    let since = link.actions.len() as u32;
    let mut page = Page::open(link);
    actions.into_iter().find_map(|action| {
        page.send(action, 2_000);
        with_facts(&page, since, |facts| step.outcome(facts))
    })
}

#[test]
fn a_run_that_leaves_the_task_judges_no_prediction() {
    for chapter in Chapter::ALL {
        let steps = text(chapter).steps.iter().enumerate();
        for (step, _) in steps.filter(|(_, step)| !step.choices.is_empty()) {
            let place = Place { chapter, step };
            let finding = outcome_of(place, vec![put(User::Ben, CITY, "Faro").into()]);
            assert!(
                finding.is_some_and(|it| it.is_off_task && it.choice == NO_CHOICE),
                "{place}"
            );
        }
    }
}

#[test]
fn a_task_can_be_done_by_hand_but_not_in_any_order() {
    let is_off_task =
        |address, actions| Some(outcome_of(Place::parse(address)?, actions)?.is_off_task);
    let crash = |node| Action::from(Fault::Crash(NodeId(node)));
    let cut = |nodes: &[u32]| {
        Action::from(Fault::Partition(
            nodes.iter().copied().map(NodeId).collect(),
        ))
    };
    let get = || {
        Action::from(Command::Request(
            User::Ada,
            Request::Get { key: CITY.into() },
        ))
    };
    let slide = |stop| Action::from(Command::VirtualNodes(stop));
    let cart = |user, items| Action::from(put(user, "cart", items));
    for (address, actions, expected) in [
        ("zones", vec![crash(4)], None),
        ("zones", vec![crash(4), crash(1)], Some(false)),
        ("zones", vec![crash(4), crash(2)], Some(true)),
        (
            "quorums/4",
            vec![cut(&[3]), cut(&[1, 3]), get()],
            Some(false),
        ),
        ("quorums/4", vec![cut(&[3]), get()], Some(true)),
        ("quorums/4", vec![cut(&[3]), cut(&[1]), get()], Some(true)),
        ("virtual-nodes", vec![slide(32), slide(64)], Some(false)),
        ("virtual-nodes", vec![slide(256)], Some(true)),
        ("lost-writes", vec![lisbon().into()], Some(true)),
        (
            "siblings",
            vec![cart(User::Ben, "Bread,tea"), cart(User::Ada, "bread milk")],
            Some(false),
        ),
        (
            "siblings/3",
            vec![cart(User::Ada, "bread, milk, tea")],
            Some(true),
        ),
    ] {
        assert_eq!(
            is_off_task(address, actions.clone()),
            expected,
            "{address}: {actions:?}"
        );
    }
}
