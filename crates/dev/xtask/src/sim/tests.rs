//! Tests for simulator options and seed distribution.

use super::*;

fn parse(line: &[&str]) -> Result<Mode, Failure> {
    let args: Vec<OsString> = line.iter().map(OsString::from).collect();
    options::parse(&args)
}

#[test]
fn parses_ranges_and_stop_conditions() {
    let (failure, minutes) = (true, Some(3));
    for (line, seeds, until) in [
        (&["--seeds", "5..9"][..], 5..9, Until::default()),
        (&["--seeds", "2_000"], 0..2_000, Until::default()),
        (
            &["--seeds", "0..9", "--minutes", "3", "--until-failure"],
            0..9,
            Until { failure, minutes },
        ),
        (
            &["--until-failure"],
            0..1_000_000_000,
            Until {
                failure,
                minutes: None,
            },
        ),
    ] {
        let mode = Mode::Seeds(seeds, until, Build::Release, Trials::Standard);
        assert_eq!(parse(line).expect("valid options"), mode);
    }
}

#[test]
fn trained_selects_pgo_build() {
    let mode = Mode::Seeds(0..9, Until::default(), Build::Trained, Trials::Standard);
    assert_eq!(
        parse(&["--seeds", "9", "--trained"]).expect("valid options"),
        mode
    );
}

#[test]
fn api_applies_to_a_range_and_to_one_seed() {
    let mode = Mode::Seeds(0..9, Until::default(), Build::Release, Trials::Api);
    assert_eq!(
        parse(&["--api", "--seeds", "9"]).expect("valid options"),
        mode
    );
    let line = ["--api", "--seed", "7"];
    let args = line.map(OsString::from).to_vec();
    assert_eq!(parse(&line).expect("valid options"), Mode::Single(args));
}

#[test]
fn forwards_replay_and_check_arguments() {
    let line = ["--seed", "7", "--keep", "1-3", "--export", "history.jsonl"];
    let args = line.map(OsString::from).to_vec();
    assert_eq!(parse(&line).expect("valid options"), Mode::Single(args));
    let line = ["--check", "history.jsonl"];
    let args = line.map(OsString::from).to_vec();
    assert_eq!(parse(&line).expect("valid options"), Mode::Single(args));
}

#[test]
fn rejects_invalid_options() {
    for (line, expected) in [
        (&["--seeds", "9..9"][..], "9..9 is empty"),
        (&["--seeds", "9..3"], "9..3 is empty"),
        (&["--seeds", "0"], "0 is empty"),
        (&["--seeds", "0..9000000000"], "more than 1000000000"),
        (&["--seeds", "x..9"], "invalid seed `x`"),
        (&["--minutes", "0"], "got 0"),
        (&["--seed", "1", "--seeds", "1..2"], "--seed accepts only"),
        (&["--seed", "1", "--trained"], "--seed accepts only"),
        (
            &["--check", "x", "--seeds", "1..2"],
            "--check accepts no other",
        ),
        (&["--check"], "--check"),
        (&["--fast"], "--fast"),
        (&[], "--seeds A..B"),
    ] {
        let failure = parse(line).expect_err("nothing to run").to_string();
        assert!(failure.contains(expected), "{line:?}: {failure}");
    }
}

#[test]
fn queue_yields_each_seed_once() {
    let mut queue = SeedQueue {
        seeds: 10..500,
        deadline: None,
        stop_on_failure: true,
        totals: Totals::default(),
    };
    let taken: Vec<_> = std::iter::from_fn(|| queue.take())
        .map(|(seeds, _)| seeds)
        .collect();
    assert_eq!(taken, [10..210, 210..410, 410..500]);
    queue.seeds = 0..9;
    queue.count(Totals {
        broken: 1,
        ..Totals::default()
    });
    assert_eq!(queue.take(), None, "it stops at the first failure");
}

#[test]
fn parses_summary_line() {
    let totals = Totals {
        ran: 200,
        broken: 1,
        dropped: 3,
        events: 90,
        simulated_ms: 7,
    };
    assert_eq!(
        Totals::parse("ran 200 broken 1 dropped 3 events 90 simulated-ms 7"),
        Some(totals)
    );
    assert_eq!(Totals::parse("thread 'main' panicked"), None);
}

#[test]
fn sums_the_uses_of_exceptions_over_batches() {
    let mut uses = BTreeMap::new();
    let failure = "seed 7: NoLostUpdate";
    let first = format!("{failure}\nused 2 last resort: a\nused 0 exception: b");
    assert_eq!(take_uses(&first, &mut uses), failure);
    assert_eq!(take_uses("used 3 last resort: a", &mut uses), "");
    let expected = [("exception: b".into(), 0), ("last resort: a".into(), 5)];
    assert_eq!(uses, expected.into());
}
