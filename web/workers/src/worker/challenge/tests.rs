//! Plays a solution and a near miss of each challenge, searches for cheap wins, and tries to cheat.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    Command, Fault, KeySource, NewNode, Request, Setting, User,
};
use ringlab_sim::internal::lab::protocol::{Action, Fate, HeldMessage, Party, Watch};
use ringlab_sim::internal::lab::protocol::{Link, TimedAction};

use super::*;
use crate::curriculum::address::Chapter;
use crate::curriculum::attempt::Status;
use crate::curriculum::judge::{clockwise, goal, start};
use crate::linked::{Course, LinkedView};
use crate::setup::put;
use crate::wire::marking::Mark;
use crate::worker::marking::{Class, pasted};
use crate::worker::testing::{open, random};

/// Longer than a request's deadline.
const THINKING: Duration = Duration::from_millis(1_500);

/// A student who knows only what the challenge's card and the picture show.
struct Student {
    attempt: Attempt,
    lab: Lab,
    goal: String,
}

impl Student {
    fn new(chapter: Chapter, name: &str) -> Self {
        let attempt = Attempt::new(chapter, name.to_owned());
        let mut lab = open(start(&attempt));
        lab.advance(THINKING);
        let verdict = judge(&attempt, &lab);
        assert_eq!(
            (verdict.status, verdict.used),
            (Status::Open, 0),
            "{verdict:?}"
        );
        Self {
            attempt,
            lab,
            goal: verdict.brief.goal,
        }
    }

    fn act(&mut self, action: impl Into<Action>) -> &mut Self {
        self.lab.control(action.into());
        self.lab.advance(THINKING);
        self
    }

    fn held(&mut self) -> Vec<HeldMessage> {
        self.lab.frame(&Watch::default()).held
    }

    /// Holds a request, and drops each message that `is_lost`.
    fn hold(&mut self, request: Command, is_lost: impl Fn(&HeldMessage) -> bool) -> &mut Self {
        let Command::Request(user, request) = request else {
            panic!("only a request can be held");
        };
        self.act(Action::Hold(user, request));
        while let Some(message) = self.held().first() {
            self.act(Action::Decide(
                message.id,
                if is_lost(message) {
                    Fate::Drop
                } else {
                    Fate::Deliver
                },
            ));
        }
        self
    }

    /// Returns the nodes that the goal names, in its order.
    fn nodes(&self) -> Vec<NodeId> {
        let numbers = self
            .goal
            .split("node")
            .filter_map(|rest| rest.get(..1)?.parse().ok());
        numbers.map(NodeId).collect()
    }

    fn word_after(&self, text: &str) -> String {
        let (_, rest) = self.goal.split_once(text).expect("the goal has the text");
        rest.chars().take_while(|it| it.is_alphanumeric()).collect()
    }

    fn verdict(&mut self) -> Verdict {
        self.lab.advance(4 * THINKING);
        judge(&self.attempt, &self.lab)
    }

    fn link(&self) -> Link {
        let course = Some(Course::Challenge(self.attempt.clone()));
        let mut link = self.lab.link();
        link.view = LinkedView {
            course,
            ..LinkedView::default()
        }
        .to_string();
        link
    }

    /// Plays a solution, or a near miss. Returns a part of the reason why that one misses.
    fn play(&mut self, is_right: bool) -> &'static str {
        use User::{Ada, Ben};
        let (key, nodes, spec) = (self.attempt.key(), self.nodes(), self.lab.spec());
        let get = |user| Command::Request(user, Request::Get { key: key.into() });
        let add = || Command::Add(vec![NewNode::default()]);
        match self.attempt.chapter {
            Chapter::Ring => {
                let way = clockwise(&spec, key, 5);
                for index in if is_right { [0, 1, 2] } else { [0, 1, 4] } {
                    self.act(Command::Remove(vec![way[index]]));
                }
                "The primary of"
            }
            Chapter::VirtualNodes => {
                let wanted = self.word_after("Give it ").parse::<f64>().unwrap() / 100.0 + 0.03;
                let odds = |share: f64| share / (1.0 - share);
                let reweight = |weight: f64| {
                    Command::Reweight(nodes[0], format!("{weight:.1}").parse().unwrap())
                };
                self.act(reweight(4.0 * odds(wanted)));
                self.act(Command::VirtualNodes(if is_right { 128 } else { 256 }));
                if is_right && self.verdict().status != Status::Solved {
                    let share = self.lab.summary().shares[nodes[0].index() - 1].1;
                    self.act(reweight(4.0 * odds(wanted) * odds(wanted) / odds(share)));
                }
                "points"
            }
            Chapter::Quorums => {
                let behind = Party::Node(nodes[0]);
                self.act(put(Ada, key, "old"));
                self.hold(put(Ada, key, "new"), |it| is_right && it.to == behind);
                self.hold(get(Ben), |it| it.label == "read" && it.to != behind);
                "No get has missed"
            }
            Chapter::LostWrites => {
                self.hold(put(Ada, key, "new"), |it| {
                    it.to == Party::Node(nodes[0]) && is_right || it.from == Party::Node(nodes[0])
                });
                for node in spec.nodes.iter().filter(|node| node.id != nodes[0]) {
                    self.act(Fault::Wipe(node.id));
                }
                "No acknowledged write"
            }
            Chapter::Siblings => {
                let [hers, his] = ["Ada add ", "Ben add "].map(|text| self.word_after(text));
                let merged = if is_right {
                    format!("{his}, Bread and {hers}")
                } else {
                    "something else".to_owned()
                };
                self.act(get(Ben))
                    .act(put(Ada, key, &format!("bread, {hers}")));
                self.act(put(Ben, key, &format!("bread, {his}")))
                    .act(get(Ada))
                    .act(put(Ada, key, &merged));
                "not their three items"
            }
            Chapter::Repair => {
                self.act(Fault::Crash(nodes[0]))
                    .act(put(Ada, key, "new"))
                    .act(Fault::Wipe(nodes[1]));
                let mut rest = [Fault::Wipe(nodes[2]), Fault::Restart(nodes[0])];
                rest.rotate_left(usize::from(!is_right));
                for fault in rest {
                    self.act(fault);
                }
                self.lab.advance(4 * THINKING);
                "could be reached before"
            }
            Chapter::Zones => {
                let doomed = self.word_after("Zone ");
                let (inside, outside): (Vec<_>, Vec<_>) =
                    spec.nodes.iter().partition(|it| it.zone.as_str() == doomed);
                self.act(Command::Set(vec![(Setting::Spread, 1)]));
                if is_right {
                    self.act(Command::Rezone(outside[0].id, "c".parse().unwrap()));
                }
                for node in inside {
                    self.act(Fault::Crash(node.id));
                }
                self.lab.advance(4 * THINKING);
                "no quorum"
            }
            Chapter::Replacement => {
                self.act(Command::Replace(nodes.clone()));
                for old in spec
                    .nodes
                    .iter()
                    .map(|node| node.id)
                    .filter(|id| *id != nodes[0])
                {
                    match is_right {
                        true => self.act(add()).act(Command::Remove(vec![old])),
                        false => self.act(Fault::Crash(old)).act(Command::Replace(vec![old])),
                    };
                }
                self.lab.advance(4 * THINKING);
                "failed."
            }
        }
    }

    /// Takes a random action that the rules allow.
    fn flail(&mut self, random: &mut impl FnMut(usize) -> usize) {
        let (key, spec, held) = (self.attempt.key(), self.lab.spec(), self.held());
        let actions = std::iter::repeat_with(|| -> Action {
            let (node, user) = (
                spec.nodes[random(spec.nodes.len())].id,
                [User::Ada, User::Ben][random(2)],
            );
            let words = self
                .goal
                .split(|it: char| !it.is_alphabetic())
                .filter(|word| word.len() > 2);
            let value = format!(
                "bread, {}",
                words.clone().nth(random(words.count())).unwrap_or_default()
            );
            let request = [
                Request::Get { key: key.into() },
                Request::Put {
                    key: key.into(),
                    value: value.into(),
                },
            ];
            match random(16) {
                0..4 if !held.is_empty() => Action::Decide(
                    held[random(held.len())].id,
                    [Fate::Deliver, Fate::Delay, Fate::Drop][random(3)],
                ),
                0 => Action::Hold(user, request[random(2)].clone()),
                1..5 if spec.keys == KeySource::none() => {
                    Command::Request(user, request[random(2)].clone()).into()
                }
                5 => Action::Release,
                6 => Fault::Crash(node).into(),
                7 => Fault::Restart(node).into(),
                8 => Fault::Wipe(node).into(),
                9 => Fault::Partition(Vec::from_iter((random(2) == 0).then_some(node))).into(),
                10 => Command::Add(vec![NewNode::default()]).into(),
                11 => Command::Remove(vec![node]).into(),
                12 => Command::Replace(vec![node]).into(),
                13 => Command::VirtualNodes(1 << random(9)).into(),
                14 => Command::Reweight(node, (1 + random(6)).to_string().parse().unwrap()).into(),
                _ if random(2) == 0 => {
                    Command::Rezone(node, ["a", "b", "c"][random(3)].parse().unwrap()).into()
                }
                _ => Command::Set(vec![(Setting::Spread, 1)]).into(),
            }
        });
        let action = { actions }.find(|action| self.attempt.allows(action));
        self.act(action.expect("the iterator is endless"));
    }
}

fn mark(text: &str) -> Vec<Mark> {
    let mut class = Class::default();
    let entries = pasted::parse(text).expect("the text has links").into_iter();
    entries
        .map(|entry| class.open(entry).advance(|| true).expect("there was time"))
        .collect()
}

fn fragment(link: &Link) -> String {
    link.to_fragment().expect("the run is short")
}

#[test]
fn each_challenge_has_a_solution_and_a_near_miss() {
    for chapter in Chapter::ALL {
        for name in ["", &"𠮷".repeat(100), "4711"] {
            for is_right in [true, false] {
                let mut student = Student::new(chapter, name);
                let reason = student.play(is_right);
                let verdict = student.verdict();
                assert_eq!(verdict.status == Status::Solved, is_right, "{verdict:?}");
                assert!(is_right || verdict.reason.contains(reason), "{verdict:?}");
                let marks = mark(&fragment(&student.link()));
                assert_eq!(
                    (marks[0].status, &*marks[0].name),
                    (Some(verdict.status), name)
                );
            }
        }
    }
}

#[test]
fn every_variant_can_be_solved() {
    for chapter in Chapter::ALL {
        let mut goals = Vec::new();
        for name in (0..150).map(|number| number.to_string()) {
            let goal = goal(&Attempt::new(chapter, name.clone()));
            if !goals.contains(&goal) {
                let mut student = Student::new(chapter, &name);
                student.play(true);
                let verdict = student.verdict();
                assert_eq!(verdict.status, Status::Solved, "{verdict:?}");
                goals.push(goal);
            }
        }
        assert!(goals.len() > 1, "{chapter:?}");
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn random_actions_find_no_cheap_win() {
    for chapter in Chapter::ALL {
        // Fewer actions than the idea takes never win, and as many or more rarely do.
        let (needed, trials) = match chapter {
            Chapter::Ring => (3, 100),
            Chapter::VirtualNodes => (2, 60),
            Chapter::Zones => (4, 40),
            Chapter::Replacement => (5, 20),
            _ => (5, 300),
        };
        let mut wins = 0;
        for seed in 0..trials {
            let (mut student, mut random) =
                (Student::new(chapter, &seed.to_string()), random(seed));
            let length = needed - 1 + seed % 4;
            for _ in 0..length {
                student.flail(&mut random);
            }
            let is_solved = student.verdict().status == Status::Solved;
            assert!(
                !is_solved || length >= needed,
                "{:?}",
                student.lab.link().actions
            );
            wins += u64::from(is_solved);
        }
        assert!(
            wins * 25 <= trials,
            "{chapter:?}: {wins} of {trials} random lists win"
        );
    }
}

#[test]
fn an_input_costs_the_same_however_it_is_given() {
    let used = |chapter, actions: Vec<Action>| {
        let mut student = Student::new(chapter, "");
        for action in actions {
            student.act(action);
        }
        student.verdict().used
    };
    let stops = |counts: &[u32]| {
        counts
            .iter()
            .map(|&count| Command::VirtualNodes(count).into())
            .collect()
    };
    assert_eq!(
        used(Chapter::VirtualNodes, stops(&[2, 4, 8, 16])),
        used(Chapter::VirtualNodes, stops(&[16]))
    );
    let apart = |nodes: &[u32]| {
        Action::from(Fault::Partition(
            nodes.iter().copied().map(NodeId).collect(),
        ))
    };
    assert_eq!(
        used(
            Chapter::Quorums,
            vec![apart(&[1]), apart(&[1, 2]), apart(&[2]), apart(&[])]
        ),
        4
    );
    assert_eq!(
        used(Chapter::Quorums, vec![apart(&[1, 2]), Fault::Heal.into()]),
        4
    );
}

#[test]
fn a_class_is_marked_whatever_it_hands_in() {
    let mut student = Student::new(Chapter::Quorums, "Ada");
    student.play(true);
    let solution = student.link();
    let edited = |edit: &dyn Fn(&mut Link)| {
        let mut link = solution.clone();
        edit(&mut link);
        fragment(&link)
    };
    let append = |action: Action, times| {
        edited(&|link| {
            link.actions
                .extend(vec![TimedAction::new(link.at, action.clone()); times])
        })
    };
    let rows = [
        (
            fragment(&solution),
            Some(Status::Solved),
            "need not share a replica.",
        ),
        (
            fragment(&solution),
            Some(Status::Solved),
            "are those of line 1.",
        ),
        (
            edited(&|link| link.view = link.view.replace("Ada", "Ben")),
            Some(Status::Failed),
            "set for this name",
        ),
        (
            edited(&|link| link.spec.settings.virtual_nodes = 2),
            Some(Status::Failed),
            "did not begin",
        ),
        (
            append(Fault::Wipe(NodeId(1)).into(), 1),
            Some(Status::Failed),
            "do not allow",
        ),
        (
            append(Fault::Crash(NodeId(1)).into(), 5),
            Some(Status::Failed),
            "budget",
        ),
        (
            append(Fault::Crash(NodeId(9)).into(), 1),
            Some(Status::Failed),
            "refused",
        ),
        (edited(&|link| link.view.clear()), None, "not an attempt"),
        (
            fragment(&solution)[..90].to_owned(),
            None,
            "missing or changed",
        ),
        ("Cy has no link".to_owned(), None, "no link"),
    ];
    let marks = mark(&Vec::from_iter(rows.iter().map(|row| &*row.0)).join("\n"));
    assert_eq!(marks.len(), rows.len());
    assert_eq!([marks[0].same_as, marks[1].same_as], [None, Some(1)]);
    for (mark, (_, status, reason)) in marks.iter().zip(rows) {
        assert!(
            mark.status == status && mark.reason.contains(reason),
            "{mark:?}"
        );
    }
}

#[test]
fn released_solutions_still_solve_their_challenges() {
    for (links, count) in [
        (
            include_str!(
                "../../../../../crates/dev/ringlab-compat/fixtures/link-challenges/links.txt"
            ),
            6,
        ),
        (
            include_str!("../../../../../crates/dev/ringlab-compat/fixtures/link-course/links.txt"),
            Chapter::ALL.len(),
        ),
    ] {
        let marks = mark(links);
        assert!(
            marks.len() == count && marks.iter().all(|it| it.status == Some(Status::Solved)),
            "{marks:?}"
        );
    }
}

#[test]
fn what_a_student_copied_in_an_earlier_release_keeps_its_verdict() {
    let copied = [
        include_str!("../../../../../crates/dev/ringlab-compat/fixtures/1.1.0/solutions.txt"),
        include_str!("../../../../../crates/dev/ringlab-compat/fixtures/2.0.0/solutions.txt"),
    ];
    let marks = mark(&copied.concat());
    let marks = marks.iter();
    let verdicts = marks.map(|it| (&*it.name, &*it.challenge, it.status, it.actions));
    let solved = Some(Status::Solved);
    assert_eq!(
        Vec::from_iter(verdicts),
        [
            ("Zoë Li", "Lose an acknowledged write", solved, Some((3, 3))),
            ("Łukasz", "Cause a stale read", solved, Some((4, 5))),
        ]
    );
}
