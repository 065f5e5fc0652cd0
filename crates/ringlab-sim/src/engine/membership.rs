//! Validates membership and quorum commands and plans the resulting layout change, including the
//! ids, names and zones of new nodes. Planning has no side effects.

use ringlab::ring::{NodeId, NodeName, NodeSpec, RingError, Weight, Zone};
use ringlab::sorted::{SortedMap, SortedSet};
use ringlab::store::model::settings::Setting;
use ringlab::store::protocol::layout::MembershipChange;

use super::COORDINATOR_NAME;
use crate::engine::protocol::{Command, Deed, NewNode, Refused, Situation, SituationError};
use crate::engine::spec::numbered_name;

/// A validated layout change and the spec that results from it.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) change: MembershipChange,
    /// Settings to submit instead of `change`: layout settings and any others in the same command.
    pub(super) values: Vec<(Setting, u64)>,
    pub(super) next: Situation,
    pub(super) deed: Deed,
}

/// Plans `command` against the current spec. Returns `None` if it is a no-op or is not a layout
/// command.
pub(super) fn plan(current: &Situation, command: &Command) -> Option<Result<Plan, Refused>> {
    let planned = match command {
        Command::Add(nodes) => add(current, nodes),
        Command::Remove(ids) => remove(current, ids),
        Command::Reweight(id, weight) => reweight(current, *id, *weight),
        Command::Rezone(id, zone) => rezone(current, *id, zone),
        Command::Replace(ids) => replace(current, ids),
        Command::Set(values) => change_quorum(current, values),
        _ => return None,
    };
    let planned = planned.and_then(validate);
    let is_noop = |plan: &Plan| plan.next == *current;
    (!planned.as_ref().is_ok_and(is_noop)).then_some(planned)
}

/// Returns whether any of these settings is stored in the layout.
pub(super) fn is_of_the_layout(values: &[(Setting, u64)]) -> bool {
    let mut values = values.iter();
    values.any(|(setting, _)| setting.is_of_the_layout())
}

/// Returns the undo action for a settings change.
pub(super) fn deed(values: &[(Setting, u64)]) -> Deed {
    match values {
        &[(setting, value)] => Deed::Set(setting, value),
        _ => Deed::Configure,
    }
}

/// Plans a change to N, R, W or the zone spread.
fn change_quorum(current: &Situation, values: &[(Setting, u64)]) -> Result<Plan, Refused> {
    let settings = current.settings.with(values).map_err(Refused::Setting)?;
    Ok(Plan {
        change: MembershipChange::default(),
        values: current.settings.changes_to(&settings),
        deed: deed(values),
        next: Situation {
            settings,
            ..current.clone()
        },
    })
}

fn validate(plan: Plan) -> Result<Plan, Refused> {
    match plan.next.check() {
        Ok(()) => Ok(plan),
        Err(SituationError::NameTwice(name)) => Err(Refused::Ring(RingError::NameTaken(name))),
        Err(error) => Err(Refused::Situation(error)),
    }
}

fn add(current: &Situation, nodes: &[NewNode]) -> Result<Plan, Refused> {
    let mut next = current.clone();
    let mut change = MembershipChange::default();
    for node in nodes {
        let spec = NodeSpec {
            id: NodeId(next.next_id),
            name: node.name.clone().unwrap_or_else(|| free_name(&next)),
            weight: node.weight,
            zone: node.zone.clone().unwrap_or_else(|| emptiest_zone(&next)),
        };
        if spec.name.as_str() == COORDINATOR_NAME {
            return Err(Refused::Ring(RingError::NameTaken(spec.name)));
        }
        next.next_id += 1;
        next.nodes.push(spec.clone());
        change.add.push(spec);
    }
    let name = match &*change.add {
        [only] => Some(only.name.clone()),
        _ => None,
    };
    Ok(Plan {
        deed: Deed::Add(change.add.len() as u32, name),
        change,
        values: Vec::new(),
        next,
    })
}

fn remove(current: &Situation, ids: &[NodeId]) -> Result<Plan, Refused> {
    let mut next = current.clone();
    let mut last = None;
    for id in ids {
        let index = index_of(&next, *id)?;
        last = Some(next.nodes.remove(index).name);
    }
    let has_weight = |node: &NodeSpec| node.weight != Weight::ZERO;
    match last {
        Some(name) if !next.nodes.iter().any(has_weight) => Err(Refused::LastNode(name)),
        last => Ok(Plan {
            change: MembershipChange {
                remove: ids.to_vec(),
                ..MembershipChange::default()
            },
            values: Vec::new(),
            next,
            deed: Deed::Remove(ids.len() as u32, last.filter(|_| ids.len() == 1)),
        }),
    }
}

/// Plans a replacement for each lost node. It inherits the name, weight and zone, and therefore the
/// tokens, so no other data moves.
fn replace(current: &Situation, ids: &[NodeId]) -> Result<Plan, Refused> {
    let mut next = current.clone();
    let mut last_name = None;
    let mut change = MembershipChange::default();
    for id in ids {
        let index = index_of(&next, *id)?;
        let lost = next.nodes.remove(index);
        last_name = Some(lost.name.clone());
        let replacement = NodeSpec {
            id: NodeId(next.next_id),
            ..lost
        };
        next.next_id += 1;
        next.nodes.push(replacement.clone());
        change.add.push(replacement);
        change.lost.push(*id);
    }
    Ok(Plan {
        change,
        values: Vec::new(),
        next,
        deed: Deed::Replace(ids.len() as u32, last_name.filter(|_| ids.len() == 1)),
    })
}

fn reweight(current: &Situation, id: NodeId, weight: Weight) -> Result<Plan, Refused> {
    let mut next = current.clone();
    let index = index_of(&next, id)?;
    let name = next.nodes[index].name.clone();
    next.nodes[index].weight = weight;
    if next.check() == Err(SituationError::NoStorage) {
        return Err(Refused::LastNode(name));
    }
    let change = MembershipChange {
        reweight: vec![(id, weight)],
        ..MembershipChange::default()
    };
    Ok(Plan {
        change,
        values: Vec::new(),
        next,
        deed: Deed::Reweight(name),
    })
}

fn rezone(current: &Situation, id: NodeId, zone: &Zone) -> Result<Plan, Refused> {
    let mut next = current.clone();
    let index = index_of(&next, id)?;
    next.nodes[index].zone = zone.clone();
    let action = Deed::Rezone(next.nodes[index].name.clone());
    let rezone = vec![(id, zone.clone())];
    Ok(Plan {
        change: MembershipChange {
            rezone,
            ..MembershipChange::default()
        },
        values: Vec::new(),
        next,
        deed: action,
    })
}

/// Returns the nodes that are neither in `next` nor replaced by a node of the same name.
pub(super) fn gone(nodes: &[NodeSpec], next: &[NodeSpec]) -> Vec<NodeSpec> {
    let is_same =
        |node: &NodeSpec, other: &NodeSpec| other.id == node.id || other.name == node.name;
    let has_left = |node: &&NodeSpec| !next.iter().any(|other| is_same(node, other));
    nodes.iter().filter(has_left).cloned().collect()
}

fn index_of(spec: &Situation, id: NodeId) -> Result<usize, Refused> {
    let index = spec.nodes.iter().position(|node| node.id == id);
    index.ok_or(Refused::Ring(RingError::UnknownNode(id)))
}

/// Returns the first unused name `node-K`, counting up from the next node id.
fn free_name(spec: &Situation) -> NodeName {
    let taken: SortedSet<&NodeName> = spec.nodes.iter().map(|node| &node.name).collect();
    (spec.next_id..)
        .map(numbered_name)
        .find(|name| !taken.contains(name))
        .expect("finitely many names are taken")
}

/// Returns the zone with the fewest nodes, breaking ties by name.
fn emptiest_zone(spec: &Situation) -> Zone {
    let mut nodes = SortedMap::<&Zone, u32>::new();
    for node in &spec.nodes {
        *nodes.entry(&node.zone).or_default() += 1;
    }
    let emptiest = nodes.into_iter().min_by_key(|(_, nodes)| *nodes);
    emptiest.map_or(Zone::default(), |(zone, _)| zone.clone())
}
