use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::Fault;
use ringlab_sim::internal::lab::protocol::Control;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::setup::Setup;
use crate::worker::testing::open;

fn branched(entry: u64) -> Visit {
    let mut lab = open(Setup::new(3, 1, &[]).wait(500).0);
    lab.advance(Duration::ZERO);
    lab.control(Control::Seek(Instant::ZERO));
    lab.control(Fault::Crash(NodeId(1)));
    lab.advance(Duration::ZERO);
    let mut visit = Visit::new(SavedRun::of(&lab));
    (visit.entry, visit.run.link.view) = (entry, "cluster?tab=1".to_owned());
    assert!(visit.run.timeline.is_some());
    visit
}

fn lesson(entry: u64) -> Visit {
    let address = Address::parse("learn/quorums/2").unwrap();
    Visit {
        entry,
        ..Visit::new(named(address))
    }
}

#[test]
fn the_users_run_outlasts_many_lessons_and_a_reload() {
    let (mut visits, own) = (Visits::default(), branched(1));
    visits.leave(own.clone());
    for entry in 2..30 {
        visits.leave(lesson(entry));
    }
    let mut reloaded = Visits::restore(&visits.save(&lesson(30)));
    assert_eq!(reloaded.take(30).unwrap().run.link, lesson(30).run.link);
    assert!(reloaded.take(2).is_none());
    for run in [reloaded.find(PLAY), reloaded.take(1)].map(|it| it.unwrap().run) {
        assert_eq!(
            (&run.link, &run.timeline),
            (&own.run.link, &own.run.timeline)
        );
    }
}

#[test]
fn only_the_branches_of_another_release_count_as_lost() {
    let mut visits = Visits::default();
    visits.leave(branched(1));
    let text = visits.save(&lesson(2)).replace(RELEASE, "0.0.1/1 ");
    let mut updated = Visits::restore(&text);
    assert!(updated.take(1).is_none() && updated.take(2).is_none());
    assert_eq!(
        [1, 1, 2].map(|it| updated.has_lost(it)),
        [true, false, false]
    );
}
