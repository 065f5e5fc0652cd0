//! Plays a solution and a near miss of each challenge, and tries to cheat.

use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Answer, NewNode, Request, User};

use super::*;
use crate::ui::linked::LinkedView;
use crate::worker::tests::open;

/// Longer than a request's deadline.
const THINKING: Duration = Duration::from_secs(3);

fn put(user: User, value: &str) -> Command {
    let (key, value) = ("cart".into(), value.into());
    Command::Request(user, Request::Put { key, value })
}

fn get(user: User) -> Command {
    Command::Request(user, Request::Get { key: "cart".into() })
}

fn fault(kind: fn(NodeId) -> Fault, node: u32) -> Command {
    Command::Fault(kind(NodeId(node)))
}

fn partition(nodes: &[u32]) -> Command {
    Command::Fault(Fault::Partition(
        nodes.iter().copied().map(NodeId).collect(),
    ))
}

/// Takes the steps as a user would, who repeats a request that fails. Judges the link to the result.
fn play(challenge: Challenge, steps: &[Command]) -> Verdict {
    let mut lab = open(start(challenge));
    for step in steps {
        for _ in 0..3 {
            lab.control(step.clone());
            lab.advance(THINKING);
            let answer = lab.engine().trace().and_then(|trace| trace.answer.as_ref());
            let has_succeeded = matches!(answer, Some(Answer::Stored { .. } | Answer::Values(_)));
            if has_succeeded || !matches!(step, Command::Request(..)) {
                break;
            }
        }
    }
    lab.advance(3 * THINKING);
    let fragment = lab.link().to_fragment().expect("the run is short");
    let verdict = judge_link(
        challenge,
        Link::from_fragment(&fragment).expect("it was just made"),
    );
    assert_eq!(verdict, judge(challenge, &lab));
    verdict
}

fn judge_link(challenge: Challenge, link: Link) -> Verdict {
    let mut lab = open(link);
    lab.advance(Duration::ZERO);
    judge(challenge, &lab)
}

/// Returns a solution, a near miss, and a part of the reason why that one misses.
fn attempts(challenge: Challenge) -> (Vec<Command>, Vec<Command>, &'static str) {
    use Fault::{Crash, Wipe};
    use User::{Ada, Ben};
    let add = || Command::Add(vec![NewNode::default()]);
    let remove = |node| Command::Remove(vec![NodeId(node)]);
    let conflict = |merged| {
        vec![
            get(Ben),
            put(Ada, "milk"),
            put(Ben, "tea"),
            get(Ada),
            put(Ada, merged),
        ]
    };
    match challenge {
        Challenge::Balance => (
            vec![Command::VirtualNodes(128)],
            vec![Command::VirtualNodes(256)],
            "1,280 points",
        ),
        Challenge::StaleRead => (
            vec![
                partition(&[3]),
                put(Ada, "milk"),
                partition(&[]),
                partition(&[1]),
                partition(&[1, 2]),
                get(Ada),
            ],
            vec![
                put(Ada, "milk"),
                partition(&[1]),
                partition(&[1, 2]),
                get(Ada),
            ],
            "No get has missed",
        ),
        Challenge::LostWrite => (
            vec![
                fault(Crash, 3),
                put(Ada, "milk"),
                fault(Wipe, 1),
                fault(Wipe, 2),
            ],
            vec![
                put(Ada, "milk"),
                fault(Crash, 3),
                fault(Wipe, 1),
                fault(Wipe, 2),
            ],
            "No acknowledged write",
        ),
        Challenge::Siblings => (
            conflict("milk, tea"),
            conflict("milk"),
            "part of what they held",
        ),
        Challenge::Zone => (
            vec![
                Command::Set(vec![(Setting::Spread, 1)]),
                fault(Crash, 1),
                fault(Crash, 4),
            ],
            vec![fault(Crash, 1), fault(Crash, 4)],
            "no quorum",
        ),
        Challenge::Replacement => (
            vec![add(), add(), add(), remove(1), remove(2), remove(3)],
            vec![
                add(),
                add(),
                remove(2),
                remove(3),
                fault(Crash, 1),
                Command::Replace(vec![NodeId(1)]),
            ],
            "failed.",
        ),
    }
}

#[test]
fn each_challenge_has_a_solution_and_a_near_miss() {
    for challenge in Challenge::ALL {
        assert_eq!(judge_link(challenge, start(challenge)).status, Status::Open);
        let (solution, miss, reason) = attempts(challenge);
        let verdict = play(challenge, &solution);
        assert_eq!(verdict.status, Status::Solved, "{verdict:?}");
        let verdict = play(challenge, &miss);
        assert!(
            verdict.status != Status::Solved && verdict.reason.contains(reason),
            "{verdict:?}"
        );
    }
}

#[test]
fn breaking_the_rules_fails_whatever_the_result() {
    let points = |counts: &[u32]| Vec::from_iter(counts.iter().copied().map(Command::VirtualNodes));
    let removal = Command::Remove((2..=5).map(NodeId).collect());
    let mut easier = start(Challenge::Balance);
    easier.spec.settings.virtual_nodes = 128;
    for (verdict, reason) in [
        (play(Challenge::Balance, &points(&[2, 4, 8, 128])), "budget"),
        (play(Challenge::Balance, &[removal]), "do not allow"),
        (judge_link(Challenge::Balance, easier), "did not begin"),
    ] {
        assert!(
            verdict.status == Status::Failed && verdict.reason.contains(reason),
            "{verdict:?}"
        );
    }
}

#[test]
fn released_solutions_still_solve_their_challenges() {
    let links =
        include_str!("../../../../crates/ringlab-compat/fixtures/link-challenges/links.txt");
    assert!(!links.is_empty());
    for fragment in links.lines() {
        let mut link = Link::from_fragment(fragment).expect("a released link");
        let challenge = LinkedView::parse(&std::mem::take(&mut link.view)).challenge;
        let verdict = judge_link(challenge.expect("it names its challenge"), link);
        assert_eq!(verdict.status, Status::Solved, "{verdict:?}");
    }
}
