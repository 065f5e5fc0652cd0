//! Tests of the engine state reducer.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::ring::NodeId;
use ringlab_sim::dataset::loading::{Loading, Stage};
use ringlab_sim::engine::protocol::{Refusal, Refused, Setting};

use super::*;

fn snapshot(number: u64, nodes: u64, table: Option<NodeTable>) -> News {
    News::Snapshot(Box::new(Snapshot {
        number,
        revisions: Revisions {
            nodes,
            ..Revisions::default()
        },
        nodes: table,
        ..Snapshot::default()
    }))
}

/// Returns a snapshot with one queued change.
fn waiting(situation: Option<Arc<Situation>>) -> News {
    News::Snapshot(Box::new(Snapshot {
        number: 6,
        waiting: 1,
        situation,
        ..Snapshot::default()
    }))
}

fn after(news: Vec<News>) -> Rc<Held> {
    news.into_iter()
        .fold(Rc::new(Held::default()), Reducible::reduce)
}

#[test]
fn keeps_section_with_unchanged_revision() {
    let held = after(vec![
        snapshot(1, 4, Some(NodeTable::default())),
        snapshot(2, 4, None),
    ]);
    assert_eq!((held.number, held.seen().nodes), (2, 4));
    assert!(held.nodes.get().is_some());
}

#[test]
fn drops_section_when_new_revision_is_empty() {
    let held = after(vec![
        snapshot(1, 4, Some(NodeTable::default())),
        snapshot(2, 5, None),
    ]);
    assert!(held.nodes.get().is_none());
}

#[test]
fn sections_of_different_clusters_differ() {
    let first = after(vec![
        News::Opened,
        snapshot(1, 1, Some(NodeTable::default())),
    ]);
    let second = Rc::clone(&first).reduce(News::Opened);
    assert_eq!(
        second.seen(),
        Revisions::default(),
        "opening a cluster resets all revisions"
    );
    let second = second.reduce(snapshot(1, 1, Some(NodeTable::default())));
    assert!(first.nodes != second.nodes);
}

#[test]
fn edit_or_command_clears_refusal() {
    let weight = |node| Subject::Weight(NodeId(node));
    let refused = Snapshot {
        refusals: vec![Refusal {
            subject: weight(2),
            reason: Refused::TooManyWaiting,
        }],
        ..Snapshot::default()
    };
    let held = after(vec![
        News::Snapshot(Box::new(refused)),
        snapshot(2, 0, None),
        News::Edited(weight(3)),
    ]);
    let why = held.refusals.why(&weight(2)).unwrap();
    assert_eq!(why, crate::ui::text::reason(&Refused::TooManyWaiting));
    assert_eq!(held.refusals.why(&weight(3)), None);
    assert_eq!(held.refusals.why(&Subject::Zone(NodeId(2))), None);
    for news in [News::Edited(weight(2)), News::Sent(Command::Settle, 3)] {
        let held = Rc::clone(&held).reduce(news);
        assert_eq!(held.refusals, Refusals::default());
    }
}

#[test]
fn unrelated_edit_returns_same_state() {
    let held = after(vec![snapshot(1, 0, None)]);
    let edited = Rc::clone(&held).reduce(News::Edited(Subject::Setting(Setting::N)));
    assert!(Rc::ptr_eq(&held, &edited));
}

#[test]
fn counts_only_sent_commands() {
    let before = after(vec![
        snapshot(1, 0, None),
        News::Edited(Subject::Setting(Setting::N)),
    ]);
    assert_eq!(before.sent, Sent::default());
    let sent = Rc::clone(&before).reduce(News::Sent(Command::Settle, 1));
    assert!(sent.sent != before.sent);
    let opened = Rc::clone(&sent).reduce(News::Opened);
    assert_eq!(opened.sent, sent.sent, "opening is not a command");
}

#[test]
fn counts_loads_with_identical_outcomes() {
    let ended = || News::Loaded(Report::Cancelled);
    let held = after(vec![ended(), News::Opened, ended()]);
    assert_eq!(held.loadings, 2);
}

#[test]
fn edit_is_pending_until_applied_or_refused() {
    let (subject, weight) = (Subject::Weight(NodeId(2)), "3".parse().unwrap());
    let sent = News::Sent(Command::Reweight(NodeId(2), weight), 5);
    let answer = |number, waiting| {
        News::Snapshot(Box::new(Snapshot {
            number,
            waiting,
            ..Snapshot::default()
        }))
    };
    let asked = after(vec![sent, answer(4, 0), answer(5, 2)]);
    assert_eq!(asked.wanted.of(&subject).as_deref(), Some("3"));
    assert_eq!(asked.wanted.of(&Subject::Zone(NodeId(2))), None);
    let ended = Rc::clone(&asked).reduce(answer(6, 0));
    assert_eq!(ended.wanted, Wanted::default());
    let mut situation = Situation::fresh(1);
    situation.nodes[1].weight = weight;
    let begun = News::Snapshot(Box::new(Snapshot {
        number: 6,
        waiting: 1,
        situation: Some(Arc::new(situation)),
        ..Snapshot::default()
    }));
    let begun = Rc::clone(&asked).reduce(begun);
    assert_eq!(begun.wanted, Wanted::default());
    let refused = News::Snapshot(Box::new(Snapshot {
        number: 6,
        waiting: 1,
        refusals: vec![Refusal {
            subject,
            reason: Refused::TooManyWaiting,
        }],
        ..Snapshot::default()
    }));
    assert_eq!(asked.reduce(refused).wanted, Wanted::default());
}

#[test]
fn removal_is_pending_until_node_leaves_spec() {
    let subject = Subject::Removal(vec![NodeId(2)]);
    let sent = News::Sent(Command::Remove(vec![NodeId(2)]), 5);
    let mut situation = Situation::fresh(1);
    let asked = after(vec![sent, waiting(Some(Arc::new(situation.clone())))]);
    assert!(asked.wanted.of(&subject).is_some());
    situation.nodes.retain(|node| node.id != NodeId(2));
    let begun = asked.reduce(waiting(Some(Arc::new(situation))));
    assert_eq!(begun.wanted, Wanted::default());
}

#[test]
fn command_or_load_clears_failure_report() {
    let failed = after(vec![News::Loaded(Report::Cancelled)]);
    assert!(failed.report.is_some());
    let loading = Loading {
        stage: Stage::Reading,
        done: 0,
        total: None,
        rows: 0,
        bad_rows: 0,
    };
    let loading = News::Loading(LoadingState {
        label: String::new(),
        loading,
    });
    for news in [News::Sent(Command::Settle, 1), loading] {
        assert!(Rc::clone(&failed).reduce(news).report.is_none());
    }
}

#[test]
fn virtual_node_count_is_pending_until_reply() {
    let asked = after(vec![
        News::Sent(Command::VirtualNodes(99), 5),
        snapshot(4, 0, None),
    ]);
    let shown = asked.wanted.of(&Subject::VirtualNodes);
    assert_eq!(shown.as_deref(), Some("99"));
    assert_eq!(asked.reduce(waiting(None)).wanted, Wanted::default());
}

#[test]
fn layout_setting_is_pending_until_applied() {
    let subject = Subject::Setting(Setting::N);
    let sent = News::Sent(Command::Set(vec![(Setting::N, 5)]), 5);
    let asked = after(vec![sent, waiting(None)]);
    assert_eq!(asked.wanted.of(&subject).as_deref(), Some("5"));
    let mut situation = Situation::fresh(1);
    situation.settings = situation.settings.with(&[(Setting::N, 5)]).unwrap();
    let begun = asked.reduce(waiting(Some(Arc::new(situation))));
    assert_eq!(begun.wanted, Wanted::default());
}

#[test]
fn keeps_comparison_until_next_import() {
    let counted = || News::Comparing(Comparing::Counted(Rc::new(Comparison::default())));
    let counting = Comparing::Counting { done: 1, total: 2 };
    let held = after(vec![
        News::Topology(TopologyRead::Nothing),
        counted(),
        News::Comparing(counting.clone()),
        News::Opened,
    ]);
    assert_eq!((held.reads, &held.comparing), (1, &counting));
    assert!(held.comparison.is_some());
    let why = Comparing::Refused("too many".into());
    assert_eq!(held.clone().reduce(News::Comparing(why)).comparison, None);
    let held = held.reduce(News::Topology(TopologyRead::Nothing));
    assert_eq!((held.reads, &held.comparison), (2, &None));
    assert_eq!(held.comparing, Comparing::Nothing);
}
