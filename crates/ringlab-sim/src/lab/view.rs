//! Builds frames. Nothing here affects the history.

mod health;
mod history;
mod merkle;
pub(super) mod moment;
mod node;
mod sample;

use std::rc::Rc;

use ringlab_core::internal::sorted;
use ringlab_core::ring::movement::primary_moves;
use ringlab_core::ring::{NodeId, Ring, TokenRange};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

use self::health::HealthCache;
use self::history::SentHistory;
use self::merkle::MerkleCache;
use self::sample::SampleCache;
use super::protocol::{
    Action, BranchId, Frame, HeldMessage, Impairments, KeyReplicas, KeyWindow, Moment, Ownership,
    ReplicaVersions, RunSummary, Series, SettingState, UserRequest, Watch,
};
use super::run::{Recording, Run, command_label, to_message};
use super::timeline::{Branch, Timeline};
use crate::engine::protocol::Revisions;
use crate::engine::{COORDINATOR, Engine};
use crate::world::cluster::Node;

const WINDOW_KEYS_MAX: usize = 64;
const FRAME_REQUESTS_MAX: usize = 8;
const FRAME_ACTIONS_MAX: usize = 64;

/// What earlier frames contained, and results that are too slow to compute for every frame.
#[derive(Debug, Default)]
pub(super) struct View {
    series: SentSeries,
    overlay: SentSeries,
    history: SentHistory,
    health: HealthCache,
    merkle: MerkleCache,
    sample: SampleCache,
    window: Option<KeyWindow>,
    user_keys: Vec<KeyReplicas>,
    /// The moments that the caller already has.
    moments: Option<Rc<Vec<Moment>>>,
}

/// The series that the caller already has.
#[derive(Debug, Default)]
struct SentSeries(Option<(BranchId, Recording)>);

impl View {
    pub(super) fn frame(
        &mut self,
        timeline: &mut Timeline,
        seen: Revisions,
        watch: &Watch,
    ) -> Frame {
        let snapshot = timeline.run.engine.snapshot(seen);
        let (requests, messages) = timeline.run.activity.take_samples();
        // Every cached result depends on the spec, which a caller that starts afresh also lacks.
        if snapshot.situation.is_some() {
            let previous = std::mem::take(self);
            if seen != Revisions::default() {
                self.history = previous.history;
            }
        }
        let (run, engine) = (&timeline.run, &timeline.run.engine);
        let mut branches: Vec<_> = timeline
            .branches()
            .map(|branch| branch.info.clone())
            .collect();
        sorted::sort_by_key(&mut branches, |branch| branch.id);
        let overlay = timeline
            .branches()
            .find(|branch| Some(branch.info.id) == watch.overlay);
        let mut node = watch.node.and_then(|node| node::details(run, node));
        if let Some(details) = node.as_mut().filter(|_| watch.merkle) {
            details.merkle = self.merkle.differences(engine, details.node);
        }
        let followed = watch.sample.then(|| run.copies.followed(engine)).flatten();
        let (sample, key_states) = if watch.sample {
            self.sample.update(
                run,
                &snapshot,
                self.health.assess(engine),
                followed.as_ref(),
            )
        } else {
            self.sample = SampleCache::default();
            (None, Vec::new())
        };
        if !watch.sample {
            self.user_keys.clear();
        } else if sample.is_some() || snapshot.nodes.is_some() || snapshot.trace.is_some() {
            self.user_keys = user_keys(run);
        }
        let moments = watch.sample.then(|| run.moments.clone());
        let sent = std::mem::replace(&mut self.moments, moments.clone());
        let moments = moments.filter(|it| sent.is_none_or(|sent| !Rc::ptr_eq(&sent, it)));
        Frame {
            end: timeline.branch().info.end,
            branch: timeline.branch().info.id,
            branches,
            seeking: None,
            workload: run.workload(),
            impairments: impairments(run),
            health: self.health.summarize(run),
            blockers: health::blockers(run, snapshot.transfer.as_ref()),
            requests,
            messages,
            served: members(engine)
                .map(|node| (node, run.activity.served_by(node)))
                .collect(),
            ownership: snapshot.ring.is_some().then(|| ownership(engine.rings())),
            series: self.series.update(Some(timeline.branch())),
            overlay: self.overlay.update(overlay),
            sequence: run.tracer.sequence().cloned(),
            node,
            key: watch
                .key
                .as_ref()
                .and_then(|key| Some(run.copies.of(&Key::new(key).ok()?, engine))),
            window: watch.window.map(|range| self.window(engine, range)),
            errors: Vec::new(),
            wrong_read: run.wrong_read.as_deref().cloned(),
            sample,
            key_states,
            settings: settings(engine),
            hints: hints(engine),
            test: run.application.report(watch.operation),
            last_action: run.last_action,
            user_keys: self.user_keys.clone(),
            queued: engine
                .queued()
                .map(|command| command_label(command, engine))
                .collect(),
            merged: engine.merged().to_vec(),
            loaded_keys: engine.keyspace().len().into(),
            actions: run.actions,
            user_requests: requests_since(
                run.users.requests.len().saturating_sub(FRAME_REQUESTS_MAX),
                run,
            ),
            held: held_messages(engine),
            followed,
            followed_before: run.copies.before.clone(),
            detection: run.detection,
            failed_requests: run.failures,
            recent_writes: run.recent_writes,
            history: self.history.update(run),
            past_change: self.history.past_change(run, watch.past_change),
            trees: watch
                .trees
                .and_then(|node| self.merkle.comparison(run, node)),
            gossip: watch.gossip.and_then(|node| run.gossip.trace(engine, node)),
            writes: if watch.sample {
                run.copies.writes()
            } else {
                Vec::new()
            },
            recent_actions: if watch.actions {
                recent_actions(timeline)
            } else {
                Vec::new()
            },
            undoable: None,
            blocked_by: None,
            redoable: None,
            queued_virtual_nodes: None,
            hot_key: run.hot_key().map(|key| {
                let replicas = engine.layout().placement().replicas(key.token());
                (key.bytes().to_vec(), replicas.to_vec())
            }),
            notices: Vec::new(),
            unloaded: None,
            inspected: engine
                .inspected_token()
                .filter(|_| watch.sample)
                .and_then(|token| sample::at_token(run, token, self.health.assess(engine))),
            moments: moments.map(Rc::unwrap_or_clone),
            stored: run.copies.stored.clone(),
            snapshot,
        }
    }

    fn window(&mut self, engine: &Engine, range: TokenRange) -> KeyWindow {
        self.window.take_if(|window| window.range != range);
        let window = self.window.get_or_insert_with(|| KeyWindow {
            range,
            total_keys: engine.load_in(range).keys,
            keys: engine.keys_in(range, WINDOW_KEYS_MAX),
        });
        window.clone()
    }
}

impl SentSeries {
    /// Returns the branch's series, unless the previous call returned the same.
    fn update(&mut self, branch: Option<&Branch>) -> Option<Series> {
        let sent = self.0.take();
        let Branch {
            info, recording, ..
        } = branch?;
        self.0 = Some((info.id, recording.clone()));
        let is_known = sent.is_some_and(|(id, sent)| id == info.id && sent.is_same(recording));
        (!is_known).then(|| recording.to_series(info.id))
    }
}

pub(super) fn summary(run: &Run) -> RunSummary {
    let values = |record: Option<&Siblings>| {
        let values = record.into_iter().flat_map(Siblings::values);
        values.map(|value| value.bytes().to_vec()).collect()
    };
    let read = run.users.siblings.as_ref();
    RunSummary {
        failed_requests: run.failures,
        recent_writes: run.recent_writes,
        stale_reads: run.users.stale_reads,
        siblings: values(read.map(|(_, record)| record)),
        successors: values(read.and_then(|(key, _)| run.engine.acknowledged(key))),
        peak: run.engine.peak(),
        health: HealthCache::default().summarize(run),
        actions: run.actions,
        requests: requests_since(0, run),
        followed: run.copies.followed(&run.engine),
        shares: run.engine.shares(),
    }
}

fn recent_actions(timeline: &Timeline) -> Vec<Action> {
    let applied = timeline.run.actions as usize;
    let actions = timeline
        .branch()
        .actions()
        .iter()
        .take(applied)
        .skip(applied.saturating_sub(FRAME_ACTIONS_MAX));
    actions.map(|timed| timed.action.clone()).collect()
}

fn requests_since(first: usize, run: &Run) -> Vec<UserRequest> {
    run.users.requests.range(first..).cloned().collect()
}

fn held_messages(engine: &Engine) -> Vec<HeldMessage> {
    let messages = engine
        .cluster()
        .held_messages()
        .map(|(id, request, packet)| {
            let message = to_message(&packet, engine);
            HeldMessage {
                id,
                request: request.number,
                from: message.from,
                to: message.to,
                is_reply: message.is_reply,
                label: message.label,
            }
        });
    messages.collect()
}

fn user_keys(run: &Run) -> Vec<KeyReplicas> {
    let has_value = |key: &KeyReplicas| key.replicas.iter().any(ReplicaVersions::has_value);
    let keys = run.users.keys.iter();
    keys.map(|key| run.copies.of(key, &run.engine))
        .filter(has_value)
        .collect()
}

fn hints(engine: &Engine) -> Vec<(NodeId, u64)> {
    let holders = engine.hint_holders();
    holders
        .map(|node| (node.id(), node.hints() as u64))
        .collect()
}

fn ownership((before, ring): (Option<&Ring>, &Ring)) -> Ownership {
    let moves = before
        .into_iter()
        .flat_map(|before| primary_moves(before, ring));
    Ownership {
        points: ring.points().collect(),
        changed: moves
            .map(|moved| (moved.range, moved.from, moved.to))
            .collect(),
    }
}

fn settings(engine: &Engine) -> Vec<SettingState> {
    let requested = engine.settings();
    let states = engine.settings_in_use().iter().map(|entry| SettingState {
        requested: requested.get(entry.setting),
        value: entry.value,
        since: entry.since,
    });
    states.collect()
}

fn impairments(run: &Run) -> Impairments {
    let mut network = run.degradation.clone();
    network.retain_nodes(|node| run.engine.cluster().node(node).is_some());
    Impairments {
        loss_percent: network.loss_percent,
        delay_ms: network.delay_ms,
        slow: network.slow.iter().map(|(&node, &ms)| (node, ms)).collect(),
        cuts: network.cuts.iter().copied().collect(),
    }
}

/// Iterates over all nodes but the coordinator, in id order.
fn members(engine: &Engine) -> impl Iterator<Item = NodeId> {
    engine
        .cluster()
        .nodes()
        .map(Node::id)
        .filter(|&id| id != COORDINATOR)
}
