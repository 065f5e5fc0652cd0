//! Plays every path through every lesson.

use super::*;
use crate::wire::Envelope;
use crate::wire::experiment::{Experiment, Outcome, Quorum, Trial};

/// Returns the results of each path that starts with `choices`, one step per line.
fn transcripts(lesson: Lesson, choices: &[usize]) -> Vec<String> {
    let step = replay(Attempt {
        lesson,
        choices: choices.to_vec(),
    });
    assert_eq!(Envelope::new("learn", &step).open::<Step>(), step);
    assert_eq!(step.prompt.is_none(), choices.len() == lesson.steps());
    let Some(prompt) = step.prompt else {
        return vec![step.result];
    };
    (0..prompt.actions.len())
        .flat_map(|next| transcripts(lesson, &[choices, &[next]].concat()))
        .map(|rest| format!("{}\n{rest}", step.result))
        .collect()
}

#[test]
fn every_path_shows_what_its_lesson_teaches() {
    for lesson in Lesson::ALL {
        let expected: &[&str] = match lesson {
            Lesson::Ring => &["Modulo moved 9 of 12 keys. The ring moved 3."],
            Lesson::VirtualNodes => &["keys, 1.76×", "keys, 1.0"],
            Lesson::Quorums => &[
                "“blue” succeeded. 2 of 3",
                "returned “blue”. It also repaired",
                "failed: it needed 2 replies",
            ],
            Lesson::Siblings => &[
                "beside 1 other version",
                "” and “",
                "Ben’s read returned “bread, ",
            ],
            Lesson::Hints => &["6 of 6 writes succeeded", "leaving 0 hints"],
            Lesson::Gossip => &["7 of 7 peers have declared", "restart, 7 of 7"],
            Lesson::Merkle => &["The trees differ", "of 10,000 keys. The trees match."],
            Lesson::HotKey => &["240 of 400", "218 of 400"],
        };
        for transcript in transcripts(lesson, &[]) {
            for phrase in expected {
                assert!(transcript.contains(phrase), "no {phrase:?} in {transcript}");
            }
        }
    }
}

#[test]
fn reads_are_stale_only_without_overlapping_quorums() {
    for (n, r, w) in [(3, 1, 1), (3, 2, 2), (3, 1, 3), (5, 1, 2), (1, 1, 1)] {
        let quorum = Quorum {
            n,
            r,
            w,
            loss_percent: 10,
        };
        let Outcome::Trials(trials) = experiments::run(Experiment::Quorum(quorum)) else {
            panic!("no trials for {quorum:?}");
        };
        assert!(trials.contains(&Trial::Fresh), "{quorum:?}");
        assert_eq!(trials.contains(&Trial::Stale), r + w <= n, "{quorum:?}");
    }
}
