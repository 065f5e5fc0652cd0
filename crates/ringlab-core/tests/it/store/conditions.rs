//! Conditional writes.

use std::time::Duration;

use ringlab_core::internal::protocol::Options;
use ringlab_core::store::model::settings::{Setting, Strictness};
use ringlab_core::store::{Condition, ETag, Outcome, Refusal, Request};

use super::cluster::{Cluster, key, put};

const FAILED: Outcome = Outcome::Refused(Refusal::ConditionFailed);
const UNSUPPORTED: Outcome = Outcome::Refused(Refusal::ConditionUnsupported);

fn stored(outcome: Outcome) -> ETag {
    let Outcome::Stored(answer) = outcome else {
        panic!("{outcome:?}");
    };
    answer.siblings.etag().unwrap()
}

fn put_if(value: &str, tag: ETag) -> Request {
    put("cart", value).with_condition(Condition::Matches(vec![tag]))
}

fn quorums(r: u32, w: u32) -> Options {
    Options {
        r: Some(r),
        w: Some(w),
        ..Options::default()
    }
}

#[test]
fn a_tag_works_once_even_if_the_same_bytes_are_written() {
    let mut cluster = Cluster::new(5);
    let create = put("cart", "tea").with_condition(Condition::Absent);
    let mut tag = stored(cluster.request(0, create.clone()));
    assert_eq!(tag.to_string().parse(), Ok(tag));
    assert_eq!(cluster.request(1, create), FAILED);
    for coordinator in 0..5 {
        let next = stored(cluster.request(coordinator, put_if("tea", tag)));
        assert_eq!(cluster.request(4 - coordinator, put_if("jam", tag)), FAILED);
        tag = next;
    }
    cluster.request(0, put("cart", "tea").replacing());
    assert_eq!(cluster.request(0, put_if("jam", tag)), FAILED);
    assert_eq!(cluster.values(0, "cart"), ["tea"]);
}

#[test]
fn a_deleted_or_expired_key_is_absent() {
    let mut cluster = Cluster::new(3);
    let delete = Request::delete(key("cart")).with_condition(Condition::Exists);
    let create = put("cart", "tea").with_condition(Condition::Absent);
    assert_eq!(cluster.request(0, delete.clone()), FAILED);
    stored(cluster.request(0, create.clone()));
    assert!(matches!(cluster.request(1, delete), Outcome::Stored(_)));
    let lease = stored(cluster.request(2, create.clone().with_ttl(Duration::from_secs(5))));
    cluster.run_for(Duration::from_secs(5));
    assert_eq!(cluster.request(0, put_if("jam", lease)), FAILED);
    stored(cluster.request(0, create));
}

#[test]
fn a_tag_stands_for_all_siblings() {
    let mut cluster = Cluster::new(3);
    let one = stored(cluster.request(0, put("cart", "tea")));
    let both = stored(cluster.request(0, put("cart", "jam")));
    assert_eq!(cluster.request(1, put_if("rye", one)), FAILED);
    stored(cluster.request(1, put_if("rye", both)));
    assert_eq!(cluster.values(2, "cart"), ["rye"]);
}

#[test]
fn the_check_finds_a_write_that_reached_only_one_replica() {
    for holder in 0..3 {
        let mut cluster = Cluster::new(3);
        let tag = stored(cluster.request(0, put("cart", "tea")));
        cluster.isolated.insert(holder);
        let alone = put("cart", "jam").replacing().with_options(quorums(1, 1));
        stored(cluster.request(holder, alone));
        cluster.isolated.clear();
        let coordinator = (holder + 1) % 3;
        assert_eq!(cluster.request(coordinator, put_if("rye", tag)), FAILED);
        cluster.isolated.insert(holder);
        assert_eq!(cluster.values(coordinator, "cart"), ["jam"]);
    }
}

#[test]
fn a_quorum_is_enough_while_a_replica_is_unreachable() {
    let mut cluster = Cluster::new(3);
    let mut tag = stored(cluster.request(0, put("cart", "tea")));
    for down in 0..3 {
        cluster.isolated = [down].into();
        let coordinator = (down + 1) % 3;
        let next = stored(cluster.request(coordinator, put_if("jam", tag)));
        assert_eq!(cluster.request(coordinator, put_if("rye", tag)), FAILED);
        tag = next;
    }
}

#[test]
fn quorums_that_need_not_overlap_are_refused() {
    let mut cluster = Cluster::new(3);
    let create = put("cart", "tea").with_condition(Condition::Absent);
    let sloppy = Options {
        strictness: Some(Strictness::Sloppy),
        ..Options::default()
    };
    let fewer = Options {
        n: Some(1),
        ..Options::default()
    };
    for options in [quorums(2, 1), quorums(1, 2), sloppy, fewer] {
        let request = create.clone().with_options(options);
        assert_eq!(cluster.request(0, request), UNSUPPORTED);
    }
    cluster.configure(Setting::W, 1);
    let request = create.clone().with_options(quorums(3, 3));
    assert_eq!(cluster.request(0, request), UNSUPPORTED);
    assert_eq!(cluster.values(0, "cart"), [""; 0]);
    stored(Cluster::new(1).request(0, create));
}

#[test]
fn a_request_cannot_lower_the_quorums() {
    let mut cluster = Cluster::new(3);
    cluster.isolated.insert(0);
    let create = put("cart", "tea").with_condition(Condition::Absent);
    let outcome = cluster.request(0, create.with_options(quorums(1, 3)));
    let Outcome::QuorumUnreachable {
        needed,
        may_be_stored,
        ..
    } = outcome
    else {
        panic!("{outcome:?}");
    };
    assert_eq!((needed, may_be_stored), (2, false));
}
