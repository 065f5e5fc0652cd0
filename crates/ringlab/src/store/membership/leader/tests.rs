//! What a leader makes of what others tell that follow it.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::Ring;
use crate::store::model::settings::Settings;
use crate::store::protocol::layout::{MembershipChange, Placement};
use crate::time::Instant;

const LEADER: NodeId = NodeId(0);

fn change() -> Arc<Change> {
    let spec = |id: u32| NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Default::default(),
        zone: Default::default(),
    };
    let ring = Ring::with_nodes(8, (0..4).map(spec)).unwrap().into();
    let sizes = Settings::DEFAULT.sizes();
    let wanted = MembershipChange {
        remove: vec![NodeId(3)],
        ..MembershipChange::default()
    };
    Change::plan(2, LEADER, Placement { ring, sizes }, &wanted)
        .unwrap()
        .into()
}

/// It takes over, and each node took this step last.
fn goes_on(steps: [Step; 4]) -> Doing {
    let (change, mut effects, mut zeros) = (change(), Vec::new(), || 0);
    let out = &mut Outbox::new(LEADER, Instant::ZERO, &mut zeros, &mut effects);
    let lead = Lead {
        term: 1,
        leader: LEADER,
        lost: SortedSet::new(),
    };
    let mut leader = Leader::take_over(change.clone(), &lead, out);
    for (node, step) in (0..).map(NodeId).zip(steps) {
        leader.followed(node, (&change, 1), Some(step), out);
    }
    leader.doing
}

/// Who went back did so without those that had committed, who were lost then.
#[test]
fn what_some_have_withdrawn_is_not_committed_any_more() {
    use Step::{Announced, Committed, Withdrawn};
    assert_eq!(goes_on([Announced; 4]), Doing::Withdraw);
    assert_eq!(
        goes_on([Announced, Committed, Announced, Announced]),
        Doing::Commit
    );
    assert_eq!(
        goes_on([Announced, Withdrawn, Committed, Withdrawn]),
        Doing::Withdraw
    );
}
