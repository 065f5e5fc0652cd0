use proptest::prelude::*;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::holds;
use crate::ring::NodeId;
use crate::store::model::pair::Value;
use crate::store::model::version::{Actor, Dot};

/// Returns `record` after a write by `node` that has read all of it.
fn write(record: &Siblings, node: u32, failures: Option<u32>, raises_fence: bool) -> Siblings {
    let mut context = record.context();
    context.fencing = failures.map(|failures| Fencing {
        token: FencingToken { epoch: 1, failures },
        raises_fence,
        replaced_all: raises_fence,
        keeps_token: true,
        expires: node.is_multiple_of(2),
    });
    let node = NodeId(node);
    let actor = Actor { node, since: 1 };
    let mut record = record.clone();
    record.write(Dot { actor, counter: 1 }, context, Value::new(b"v").ok());
    record
}

fn joined(one: &Siblings, other: &Siblings) -> Siblings {
    let mut joined = one.clone();
    joined.join(other);
    joined
}

#[test]
fn a_failed_write_stays_dropped_after_the_later_one_is_superseded() {
    let failed = write(&Siblings::default(), 1, Some(0), true);
    let later = write(&Siblings::default(), 2, Some(1), true);
    let with_context = write(&later, 3, Some(1), false);
    let without_token = write(&later, 3, None, false);
    for record in [later, with_context, without_token] {
        assert_eq!(joined(&failed, &record), record);
        assert_eq!(joined(&record, &failed), record);
    }
}

#[test]
fn only_a_replacing_write_with_a_higher_token_drops_a_sibling() {
    for (first, second, raises_fence) in [(Some(0), 1, false), (Some(1), 1, true), (None, 1, true)]
    {
        let first = write(&Siblings::default(), 1, first, true);
        let second = write(&Siblings::default(), 2, Some(second), raises_fence);
        assert_eq!(joined(&first, &second).values().count(), 2);
    }
}

#[test]
fn a_version_that_a_write_drops_does_not_count_as_its_sibling() {
    let failed = write(&Siblings::default(), 1, Some(0), true);
    let next = write(&Siblings::default(), 2, Some(1), false);
    let mut context = next.versions[0].context.clone();
    assert_eq!(failed.unread(&context).count(), 1);
    context.fencing.as_mut().unwrap().raises_fence = true;
    assert_eq!(failed.unread(&context).count(), 0);
}

#[test]
fn a_renewal_is_not_dropped_for_a_write_that_its_seal_may_drop() {
    let old = write(&Siblings::default(), 1, Some(0), true);
    let failed = write(&old, 2, Some(0), true);
    let Version {
        dot,
        context,
        value,
    } = write(&old, 4, Some(1), false).versions[0].clone();
    let (mut renewed, mut renewal) = (old.clone(), old.renewal_context());
    renewal.fencing = context.fencing;
    renewed.write(dot, renewal, value.map(|value| value.expiring_at(10)));

    let mut both = joined(&failed, &renewed);
    assert!(!both.drop_expired(0));
    let token = both.unsealed_renewal().unwrap();
    let seal = |keeps_older| Seal { token, keeps_older };
    renewed.seal(seal(false));
    assert_eq!(joined(&both, &renewed), renewed);
    both.seal(seal(true));
    assert_eq!(joined(&both, &renewed).as_of(0).etag(), failed.etag());
}

#[test]
fn a_read_keeps_a_failed_write_from_the_seal_of_a_renewal_that_was_replaced() {
    let token = |failures| FencingToken { epoch: 1, failures };
    let failed = write(&Siblings::default(), 1, Some(0), false);
    let renewed = write(&Siblings::default(), 2, Some(1), false);
    let mut sealed = renewed.clone();
    sealed.raise_fence(token(1));
    for successor in [Some(2), None] {
        let mut read = joined(&failed, &write(&renewed, 3, successor, false));
        assert_ne!(joined(&read, &sealed).etag(), read.etag());
        assert_eq!(read.possible_seal(token(0)), None, "no write has failed");
        let reported = read.etag();
        read.seal(Seal {
            token: read.possible_seal(token(2)).unwrap(),
            keeps_older: true,
        });
        assert_eq!(joined(&read, &sealed).etag(), reported);
        assert_eq!(read.possible_seal(token(2)), None);
    }
}

#[test]
fn merging_is_a_join_and_records_survive_encoding() {
    let steps = prop::collection::vec(any::<(u8, u8, bool, bool)>(), 1..8);
    holds("version::fencing", 200, steps, |steps| {
        let mut records = vec![Siblings::default()];
        let mut failures = 0;
        for (node, (one, other, follows_failure, raises_fence)) in (0..).zip(steps) {
            let pick = |index| &records[usize::from(index) % records.len()];
            let read = joined(pick(one), pick(other));
            failures += u32::from(follows_failure);
            records.push(write(&read, node, Some(failures), raises_fence));
        }
        for a in &records {
            for b in &records {
                let both = joined(a, b);
                prop_assert_eq!(&both, &joined(b, a));
                for c in &records {
                    prop_assert_eq!(joined(&both, c), joined(a, &joined(b, c)));
                }
                let mut bytes = Vec::new();
                both.encode(&mut bytes);
                prop_assert_eq!(Siblings::decode(&bytes), Ok(both));
            }
        }
        Ok(())
    });
}
