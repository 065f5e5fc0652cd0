//! Validates membership and quorum commands and plans the resulting layout change, including the
//! ids, names and zones of new nodes. Planning has no side effects.

use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::ring::{NodeId, NodeName, NodeSpec, RingError, Weight, Zone};
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::MembershipChange;

use super::COORDINATOR_NAME;
use crate::engine::protocol::{ClusterSpec, Command, CommandError, NewNode, SpecError, UndoAction};
use crate::spec::numbered_name;

/// A validated layout change and the spec that results from it.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) change: MembershipChange,
    /// Settings to submit instead of `change`: layout settings and any others in the same command.
    pub(super) values: Vec<(Setting, u64)>,
    pub(super) next: ClusterSpec,
    pub(super) action: UndoAction,
}

/// Plans `command` against the current spec. Returns `None` if it is a no-op or is not a layout
/// command.
pub(super) fn plan(current: &ClusterSpec, command: &Command) -> Option<Result<Plan, CommandError>> {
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
pub(super) fn has_layout_setting(values: &[(Setting, u64)]) -> bool {
    let mut values = values.iter();
    values.any(|(setting, _)| setting.is_layout_setting())
}

/// Returns the undo action for a settings change.
pub(super) fn undo_action(values: &[(Setting, u64)]) -> UndoAction {
    match values {
        &[(setting, value)] => UndoAction::Set(setting, value),
        _ => UndoAction::Configure,
    }
}

/// Plans a change to N, R, W or the zone spread.
fn change_quorum(current: &ClusterSpec, values: &[(Setting, u64)]) -> Result<Plan, CommandError> {
    let settings = current
        .settings
        .with(values)
        .map_err(CommandError::Setting)?;
    Ok(Plan {
        change: MembershipChange::default(),
        values: current.settings.changes_to(&settings),
        action: undo_action(values),
        next: ClusterSpec {
            settings,
            ..current.clone()
        },
    })
}

fn validate(plan: Plan) -> Result<Plan, CommandError> {
    match plan.next.check() {
        Ok(()) => Ok(plan),
        Err(SpecError::NameTwice(name)) => Err(CommandError::Ring(RingError::NameTaken(name))),
        Err(error) => Err(CommandError::Situation(error)),
    }
}

fn add(current: &ClusterSpec, nodes: &[NewNode]) -> Result<Plan, CommandError> {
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
            return Err(CommandError::Ring(RingError::NameTaken(spec.name)));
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
        action: UndoAction::Add(change.add.len() as u32, name),
        change,
        values: Vec::new(),
        next,
    })
}

fn remove(current: &ClusterSpec, ids: &[NodeId]) -> Result<Plan, CommandError> {
    let mut next = current.clone();
    let mut last = None;
    for id in ids {
        let index = index_of(&next, *id)?;
        last = Some(next.nodes.remove(index).name);
    }
    let has_weight = |node: &NodeSpec| node.weight != Weight::ZERO;
    match last {
        Some(name) if !next.nodes.iter().any(has_weight) => Err(CommandError::LastNode(name)),
        last => Ok(Plan {
            change: MembershipChange {
                remove: ids.to_vec(),
                ..MembershipChange::default()
            },
            values: Vec::new(),
            next,
            action: UndoAction::Remove(ids.len() as u32, last.filter(|_| ids.len() == 1)),
        }),
    }
}

/// Plans a replacement for each lost node. It inherits the name, weight and zone, and therefore the
/// tokens, so no other data moves.
fn replace(current: &ClusterSpec, ids: &[NodeId]) -> Result<Plan, CommandError> {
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
        action: UndoAction::Replace(ids.len() as u32, last_name.filter(|_| ids.len() == 1)),
    })
}

fn reweight(current: &ClusterSpec, id: NodeId, weight: Weight) -> Result<Plan, CommandError> {
    let mut next = current.clone();
    let index = index_of(&next, id)?;
    let name = next.nodes[index].name.clone();
    next.nodes[index].weight = weight;
    if next.check() == Err(SpecError::NoStorage) {
        return Err(CommandError::LastNode(name));
    }
    let change = MembershipChange {
        reweight: vec![(id, weight)],
        ..MembershipChange::default()
    };
    Ok(Plan {
        change,
        values: Vec::new(),
        next,
        action: UndoAction::Reweight(name),
    })
}

fn rezone(current: &ClusterSpec, id: NodeId, zone: &Zone) -> Result<Plan, CommandError> {
    let mut next = current.clone();
    let index = index_of(&next, id)?;
    next.nodes[index].zone = zone.clone();
    let action = UndoAction::Rezone(next.nodes[index].name.clone());
    let rezone = vec![(id, zone.clone())];
    Ok(Plan {
        change: MembershipChange {
            rezone,
            ..MembershipChange::default()
        },
        values: Vec::new(),
        next,
        action,
    })
}

/// Returns the nodes that are neither in `next` nor replaced by a node of the same name.
pub(super) fn departed_nodes(nodes: &[NodeSpec], next: &[NodeSpec]) -> Vec<NodeSpec> {
    let is_same =
        |node: &NodeSpec, other: &NodeSpec| other.id == node.id || other.name == node.name;
    let has_left = |node: &&NodeSpec| !next.iter().any(|other| is_same(node, other));
    nodes.iter().filter(has_left).cloned().collect()
}

fn index_of(spec: &ClusterSpec, id: NodeId) -> Result<usize, CommandError> {
    let index = spec.nodes.iter().position(|node| node.id == id);
    index.ok_or(CommandError::Ring(RingError::UnknownNode(id)))
}

/// Returns the first unused name `node-K`, counting up from the next node id.
fn free_name(spec: &ClusterSpec) -> NodeName {
    let taken: SortedSet<&NodeName> = spec.nodes.iter().map(|node| &node.name).collect();
    (spec.next_id..)
        .map(numbered_name)
        .find(|name| !taken.contains(name))
        .expect("finitely many names are taken")
}

/// Returns the zone with the fewest nodes, breaking ties by name.
fn emptiest_zone(spec: &ClusterSpec) -> Zone {
    let mut nodes = SortedMap::<&Zone, u32>::new();
    for node in &spec.nodes {
        *nodes.entry(&node.zone).or_default() += 1;
    }
    let emptiest = nodes.into_iter().min_by_key(|(_, nodes)| *nodes);
    emptiest.map_or(Zone::default(), |(zone, _)| zone.clone())
}
