//! The role of a node that forgets tombstones, once nobody has anything else of their keys. It
//! knows no disk and no network.
//!
//! A tombstone stands for versions that some replica, a hint or a message may still have: who
//! forgets it too early brings them back. So time alone is no reason to forget it (Cassandra's
//! `gc_grace_seconds` is, and CASSANDRA-11427 and many others tell what came of it). Here a
//! tombstone goes by proof, as Riak's reaper asks for all primaries:
//!
//! - it has not changed for a grace, which is longer than any message travels and than a hint lives that
//!   nothing is added to;
//! - every node of the layout says that it has nothing else of the key: each replica has this very
//!   cell on its disk, nobody keeps a hint of it and nobody coordinates a request for it;
//! - the same is so another grace later, or an hour if that is less: what a replica or a hint that was
//!   behind had sent before the first proof has arrived by then;
//! - then the replicas forget it, each only if its cell still is that cell.
//!
//! A replica that does not hear of it keeps the tombstone, and anti-entropy may bring it back to
//! the others: it is collected again later, and shows nobody a value. A tombstone over a row of the
//! loaded population stays for ever, since the row does. How long one has stood only memory tells: a
//! node that restarts counts anew.

use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::sorted::{LongMap, SortedMap, SortedSet};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Layout, Stage};
use crate::store::protocol::merkle;
use crate::store::protocol::message::{Collection, Event, Message, TimerId};
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::Tombstones;
use crate::time::Instant;

/// Tombstones that a node watches at most, in 32 bytes each; it finds the others when it has forgotten
/// some.
pub const TOMBSTONES_WATCHED_MAX: usize = 1 << 20;
/// Cells that a node looks at in one round, if they are small.
pub const CELLS_PER_ROUND: usize = 16_384;
/// Most tombstones in one question.
pub const TOMBSTONES_PER_QUESTION_MAX: usize = 1_024;
/// Most bytes of keys in one question, but for its last key's.
pub const BYTES_PER_QUESTION_MAX: u64 = 4 << 20;
/// From one round to the next, where the grace is long: a million cells take an hour.
pub const COLLECTION_INTERVAL: Duration = Duration::from_secs(60);
/// How long a message is on its way at most.
pub const MESSAGE_AGE_MAX: Duration = Duration::from_secs(60 * 60);
/// Rounds in a grace that is short.
const ROUNDS_PER_GRACE: u32 = 16;
/// Answers need some time.
const INTERVAL_LEAST: Duration = Duration::from_millis(10);

/// A key and its cell, which has no value.
type Tombstone = (Key, Siblings);
/// What tells a tombstone from all others: its token, and a digest of it.
type Digest = (Token, u64);

/// A node's part in the collection of tombstones.
#[derive(Clone, Debug, Default)]
pub(crate) struct Collector {
    /// Where the next round goes on.
    next: Token,
    /// Tombstones of keys whose primary this node is, by token and digest.
    watched: LongMap<Digest, Watched>,
    rounds: u32,
    questions: u64,
    /// The last question, until all have answered or the next round begins.
    asked: Option<Asked>,
}

#[derive(Clone, Copy, Debug)]
struct Watched {
    /// Since when it is what it is, or nobody has anything else.
    since: Instant,
    /// Whether nobody had anything else then.
    proved: bool,
    /// The last round that came across it.
    found_in: u32,
}

impl Watched {
    /// Whether it has stood long enough to be asked about.
    fn is_due(self, grace: Duration, now: Instant) -> bool {
        let waits = if self.proved {
            grace.min(MESSAGE_AGE_MAX)
        } else {
            grace
        };
        self.since + waits <= now
    }
}

#[derive(Clone, Debug)]
struct Asked {
    number: u64,
    stage: Stage,
    cells: Arc<[(Key, Siblings)]>,
    /// By place: who has not answered.
    waiting: Vec<SortedSet<NodeId>>,
    /// Whether others have stood long enough, too, and did not fit in.
    has_more: bool,
}

/// What the rest of the node lends it.
pub(crate) struct Field<'a> {
    /// Only when the node is live and no membership change is under way.
    pub(crate) layout: Option<&'a Layout>,
    pub(crate) grace: Duration,
}

impl Collector {
    /// When the next round is.
    pub(crate) fn set_timer(grace: Duration, out: &mut Outbox<'_>) {
        let interval = (grace / ROUNDS_PER_GRACE).clamp(INTERVAL_LEAST, COLLECTION_INTERVAL);
        out.set_timer_patiently(TimerId::Collection, interval);
    }

    /// A round: `look` shows some cells from a token on; what has stood for long is asked about.
    pub(crate) fn round(
        &mut self,
        field: &Field<'_>,
        look: impl FnOnce(Token) -> Option<Tombstones>,
        out: &mut Outbox<'_>,
    ) {
        Self::set_timer(field.grace, out);
        self.asked = None;
        let Some(layout) = field.layout else {
            return;
        };
        let from = self.next;
        let Some(Tombstones { cells, until }) = look(from) else {
            return;
        };
        self.next = until.map_or(Token(0), |last| Token(last.0.wrapping_add(1)));
        let own = out.id;
        let is_primary = |key: &Key| layout.reads().primary(key.token()) == Some(own);
        let found = cells.into_iter().filter(|(key, _)| is_primary(key));
        let found: Vec<_> = found.map(|cell| (digest_of(&cell), cell)).collect();
        self.watch((from, until.unwrap_or(Token(u64::MAX))), &found, out.now);
        let is_due = |digest: &Digest| {
            let watched = self.watched.get(digest);
            watched.is_some_and(|watched| watched.is_due(field.grace, out.now))
        };
        let due = found.into_iter().filter(|(digest, _)| is_due(digest));
        let due: Vec<Tombstone> = due.map(|(_, cell)| cell).collect();
        let cells = some_of(&due);
        let has_more = cells.len() < due.len();
        if has_more && let Some((key, _)) = cells.last() {
            // The others have their turn in the next round, whatever comes of these.
            self.next = Token(key.token().0.wrapping_add(1));
        }
        if !cells.is_empty() {
            self.ask(layout, (cells, has_more), out);
        }
    }

    /// A node has nothing else of some keys that it was asked about.
    pub(crate) fn nothing_else(
        &mut self,
        from: NodeId,
        (number, places): (u64, Vec<u32>),
        field: &Field<'_>,
        out: &mut Outbox<'_>,
    ) {
        let (Some(layout), Some(asked)) = (field.layout, &mut self.asked) else {
            return;
        };
        if asked.number != number || asked.stage != layout.stage() {
            return;
        }
        let mut proved = Vec::new();
        for place in places {
            let place = place as usize;
            let Some(waiting) = asked.waiting.get_mut(place) else {
                continue;
            };
            if waiting.remove(&from) && waiting.is_empty() {
                proved.push(asked.cells[place].clone());
            }
        }
        if asked.has_more && !proved.is_empty() {
            // Everyone has answered, with all that it can say. Where more is deleted than a question takes,
            // the next one follows at once.
            asked.has_more = false;
            out.set_timer(TimerId::Collection, out.now + INTERVAL_LEAST);
        }
        let mut to_forget = SortedMap::<NodeId, Vec<_>>::new();
        for tombstone in proved {
            let digest = digest_of(&tombstone);
            let Some(watched) = self.watched.get_mut(&digest) else {
                continue;
            };
            if !watched.proved {
                (watched.proved, watched.since) = (true, out.now);
                continue;
            }
            self.watched.remove(&digest);
            for &node in &*layout.placement().replicas(tombstone.0.token()) {
                to_forget.entry(node).or_default().push(tombstone.clone());
            }
        }
        let stage = layout.stage();
        for (node, cells) in to_forget {
            let cells = cells.into();
            out.send(
                node,
                Message::Collection(Collection::Forget { stage, cells }),
            );
        }
    }

    /// Takes note of the tombstones that were found from one token to another.
    fn watch(&mut self, (from, to): (Token, Token), found: &[(Digest, Tombstone)], now: Instant) {
        self.rounds = self.rounds.wrapping_add(1);
        let round = self.rounds;
        for (digest, _) in found {
            if let Some(watched) = self.watched.get_mut(digest) {
                watched.found_in = round;
            } else if self.watched.len() < TOMBSTONES_WATCHED_MAX {
                let watched = Watched {
                    since: now,
                    proved: false,
                    found_in: round,
                };
                self.watched.insert(*digest, watched);
            }
        }
        self.watched
            .retain(|&(token, _), watched| token < from || token > to || watched.found_in == round);
    }

    fn ask(
        &mut self,
        layout: &Layout,
        (cells, has_more): (Arc<[(Key, Siblings)]>, bool),
        out: &mut Outbox<'_>,
    ) {
        self.questions += 1;
        let (number, stage) = (self.questions, layout.stage());
        let nodes: SortedSet<NodeId> = layout.reads().nodes().map(|node| node.id).collect();
        for &node in &nodes {
            let ask = Collection::Ask {
                number,
                stage,
                cells: cells.clone(),
            };
            out.send(node, Message::Collection(ask));
        }
        out.observe(Event::CollectionBegan {
            keys: cells.len() as u64,
        });
        self.asked = Some(Asked {
            number,
            stage,
            waiting: vec![nodes; cells.len()],
            cells,
            has_more,
        });
    }
}

fn digest_of((key, cell): &Tombstone) -> Digest {
    (key.token(), merkle::of_cell(key, cell))
}

/// As many as one message takes.
fn some_of(cells: &[Tombstone]) -> Arc<[Tombstone]> {
    let mut bytes = 0;
    let fits = |(key, _): &&Tombstone| {
        let fits = bytes < BYTES_PER_QUESTION_MAX;
        bytes += key.bytes().len() as u64;
        fits
    };
    let cells = cells.iter().take(TOMBSTONES_PER_QUESTION_MAX);
    cells.take_while(fits).cloned().collect()
}

#[cfg(test)]
mod tests;
