//! Write options and limits.

use ringlab_core::internal::protocol::Options;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::{AdminCommand, Outcome, Refusal, Request};

use super::cluster::{Cluster, key, put};

#[test]
fn a_replacing_write_supersedes_what_a_read_finds() {
    let mut cluster = Cluster::new(5);
    for coordinator in 0..5 {
        cluster.request(0, put("cart", "tea"));
        cluster.request(1, put("cart", "jam"));
        assert_eq!(cluster.values(2, "cart"), ["jam", "tea"]);
        cluster.request(coordinator, put("cart", "rye").replacing());
        assert_eq!(cluster.values(2, "cart"), ["rye"]);
        cluster.request(coordinator, Request::delete(key("cart")).replacing());
        assert_eq!(cluster.values(2, "cart"), [""; 0]);
    }
}

#[test]
fn a_replacing_write_may_be_stored_only_once_its_read_has_succeeded() {
    for (r, is_uncertain) in [(3, false), (2, true)] {
        let mut cluster = Cluster::new(3);
        cluster.isolated.insert(2);
        let options = Options {
            r: Some(r),
            w: Some(3),
            ..Options::default()
        };
        let outcome = cluster.request(0, put("cart", "tea").replacing().with_options(options));
        assert!(
            matches!(outcome, Outcome::QuorumUnreachable { may_be_stored, .. } if may_be_stored == is_uncertain),
            "{outcome:?}"
        );
        assert_eq!(cluster.values(0, "cart").len(), usize::from(is_uncertain));
    }
}

#[test]
fn siblings_are_limited_in_bytes_but_can_always_be_resolved() {
    let mut cluster = Cluster::new(3);
    let limit = AdminCommand::Configure([(Setting::SiblingBytesMax, 6)].into());
    assert_eq!(cluster.admin(0, limit), Ok(()));
    cluster.request(0, put("cart", "tea"));
    cluster.request(0, put("cart", "jam"));
    let refusal = Refusal::SiblingsTooLarge { bytes: 7, limit: 6 };
    assert_eq!(
        cluster.request(0, put("cart", "x")),
        Outcome::Refused(refusal)
    );
    cluster.request(0, put("cart", "tea and jam").replacing());
    assert_eq!(cluster.values(1, "cart"), ["tea and jam"]);
}

#[test]
fn a_coordinator_replicates_before_its_own_sync_but_does_not_count_itself() {
    for (w, is_stored) in [(2, true), (3, false)] {
        let mut cluster = Cluster::new(3);
        cluster.stalled.insert(0);
        let options = Options {
            w: Some(w),
            ..Options::default()
        };
        let outcome = cluster.request(0, put("cart", "tea").with_options(options));
        assert_eq!(
            matches!(outcome, Outcome::Stored(_)),
            is_stored,
            "{outcome:?}"
        );
    }
}

#[test]
fn a_dot_that_its_issuer_lost_in_a_crash_is_not_reused() {
    let mut cluster = Cluster::new(3);
    cluster.stalled.insert(0);
    cluster.write(0, put("cart", "tea"));
    cluster.stalled.clear();
    cluster.restart(0);
    assert_eq!(cluster.copies(0, "cart"), 0);
    cluster.request(0, put("cart", "jam"));
    assert_eq!(cluster.values(1, "cart"), ["jam", "tea"]);
}
