//! The role of a node for the requests it was asked: whom to ask, how many replies are enough,
//! what the answer is. It stores nothing; of the layout it reads lists.
//!
//! A request in flight is a small struct that answers four questions: add a reply; is it enough;
//! what is the answer; what is left to repair (after riak_kv's `riak_kv_get_core`).

mod candidates;
mod get;
mod in_flight;
mod latencies;
mod put;
mod terms;

use crate::ring::NodeId;
use crate::sorted::{LongMap, SortedMap, SortedSet, sort};
use crate::store::model::health::Health;
use crate::store::model::pair::Key;
use crate::store::model::quorum::Quorum;
use crate::store::model::settings::Settings;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Layout, Stage};
use crate::store::protocol::message::{
    Answered, Command, Event, NewVersion, Options, Outcome, Refusal, RequestId, TimerId,
};
use crate::store::protocol::outbox::Outbox;

pub use self::candidates::FALLBACKS_MAX;
pub(crate) use self::candidates::fallbacks;

use self::candidates::{is_hopeless, namers};
use self::get::Get;
use self::in_flight::{InFlight, Request};
use self::latencies::Latencies;
use self::put::{Namer, Put};
use self::terms::Terms;

/// Requests that a coordinator may have in flight; it refuses more.
pub const REQUESTS_IN_FLIGHT_MAX: usize = 16_384;
/// Nodes whose life a coordinator remembers, and of as many that they are silent; what it forgets it finds
/// out again.
pub const LIVES_MAX: usize = 4_096;

/// What a request goes by from its beginning to its end.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) layout: &'a Layout,
    pub(crate) settings: &'a Settings,
    /// How nodes are believed to be.
    pub(crate) health: &'a dyn Fn(NodeId) -> Health,
}

/// The requests that a node coordinates.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coordinator {
    /// Boxed, for each of them is moved when others come and go.
    in_flight: LongMap<RequestId, Box<InFlight>>,
    /// How many of each stage: the oldest one says what the node may acknowledge.
    stages: SortedMap<Stage, u64>,
    /// How long replicas took of late.
    latencies: Latencies,
    /// Which life replicas are in, as far as they had to say so; of others it is the first.
    lives: SortedMap<NodeId, u64>,
    /// Who was to name a version and did not answer in time, until it stores something again: of a node that
    /// stopped, or whose disk hangs, nobody else may know yet.
    silent: SortedSet<NodeId>,
}

/// What a replica says.
#[derive(Clone, Debug)]
pub(crate) enum Reply {
    /// Its cell.
    Cell(Siblings),
    /// It has stored what it was sent.
    Stored,
    /// No.
    Declined,
    /// No, and nobody else may: what is asked cannot be.
    Refused(Refusal),
}

impl Coordinator {
    pub(crate) fn begin(
        &mut self,
        id: RequestId,
        (command, options): (Command, Options),
        view: View<'_>,
        out: &mut Outbox<'_>,
    ) {
        out.observe(Event::RequestBegan {
            request: id,
            kind: command.kind(),
            token: command.key().token(),
        });
        let refusal = self.refusal(id, &command, view);
        let terms = refusal.map_or_else(|| Terms::of(options, view), Err);
        let (terms, quorum) = match terms.and_then(|terms| with_quorum(terms, &command, view)) {
            Ok(both) => both,
            Err(refusal) => return refuse(id, refusal, out),
        };
        let stage = view.layout.stage();
        let is_sloppy = terms.is_sloppy();
        let request = self.request(id, command, (terms, quorum), view, out);
        let in_flight = InFlight {
            stage,
            terms,
            began: out.now,
            answered: false,
            is_sloppy,
            request,
        };
        in_flight.be_patient(id, out);
        self.in_flight.insert(id, Box::new(in_flight));
        *self.stages.entry(stage).or_default() += 1;
        out.set_timer(TimerId::Request(id), out.now + terms.deadline);
        self.progress(id, out);
    }

    fn request(
        &self,
        id: RequestId,
        command: Command,
        (terms, quorum): (Terms, Quorum),
        view: View<'_>,
        out: &mut Outbox<'_>,
    ) -> Request {
        let stage = view.layout.stage();
        let (key, context, value) = match command {
            Command::Get { key } => {
                let held_back = self.held_back(id, terms, &quorum, out);
                let how = (quorum, terms.read_repair, held_back);
                return Request::Get(Get::begin(id, stage, key, how, out));
            }
            Command::Put {
                key,
                context,
                value,
            } => (key, context, Some(value)),
            Command::Delete { key, context } => (key, context, None),
        };
        let rank = |node| (self.silent.contains(&node), node != out.id);
        let namers = namers(&quorum, view, (&key, terms.is_sloppy()), rank);
        let in_lives = |(node, place)| Namer {
            node,
            place,
            life: self.lives.get(&node).copied().unwrap_or_default(),
        };
        let namers = namers.into_iter().map(in_lives).collect();
        let write = NewVersion {
            context,
            value,
            merge: terms.merge,
            clock_pairs: view.settings.clock_pairs,
            siblings_max: view.settings.siblings_max,
        };
        Request::Put(Put::begin(id, stage, key, write, (quorum, namers), out))
    }

    /// Of a read's replicas those that are asked only if the fastest take long.
    fn held_back(
        &self,
        id: RequestId,
        terms: Terms,
        quorum: &Quorum,
        out: &mut Outbox<'_>,
    ) -> Vec<NodeId> {
        let late = self.latencies.percentile(terms.hedge_percentile);
        let (true, Some(late)) = (terms.holds_back(quorum), late) else {
            return Vec::new();
        };
        out.set_timer(TimerId::Hedge(id), out.now + late);
        let mut nodes: Vec<NodeId> = quorum.voters().collect();
        self.latencies.fastest_first(&mut nodes);
        nodes.split_off(quorum.needed() as usize)
    }

    /// The replicas that a read asked first take long: the others are asked, too.
    pub(crate) fn hedge(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        if let Some(in_flight) = self.in_flight.get_mut(&id)
            && in_flight.ask_held_back(id, out)
        {
            in_flight.be_patient(id, out);
        }
    }

    /// A replica's reply. One to a request that is over is of no use any more.
    pub(crate) fn reply(
        &mut self,
        from: NodeId,
        id: RequestId,
        reply: Reply,
        out: &mut Outbox<'_>,
    ) {
        if matches!(reply, Reply::Stored) {
            self.silent.remove(&from);
        }
        if let Reply::Refused(refusal) = reply {
            return self.refused(from, id, refusal, out);
        }
        let Some(in_flight) = self.in_flight.get_mut(&id) else {
            return;
        };
        let yes = !matches!(reply, Reply::Declined);
        let is_read = matches!(
            (&reply, &in_flight.request),
            (Reply::Cell(_), Request::Get(_))
        );
        if is_read && in_flight.terms.hedge_percentile > 0 {
            self.latencies.add(from, out.now.since(in_flight.began));
        }
        let stage = in_flight.stage;
        let held_back = in_flight.request.holds_back();
        let is_counted = in_flight.request.add(id, stage, (from, reply), out);
        if held_back && !in_flight.request.holds_back() {
            in_flight.be_patient(id, out);
        }
        if is_counted && in_flight.answered {
            out.observe(Event::RepliedLate { request: id, from });
        } else if is_counted && yes {
            let quorum = in_flight.request.quorum();
            out.observe(Event::Replied {
                request: id,
                from,
                counted: quorum.counted(),
                needed: quorum.needed(),
            });
        }
        if in_flight.progress(id, out) {
            self.finish(id, out);
        }
    }

    /// Replicas have been waited for long enough: fallbacks are asked in the places of those that
    /// do not answer, one more for each at a time.
    pub(crate) fn patience(&mut self, id: RequestId, view: View<'_>, out: &mut Outbox<'_>) {
        self.doubt_namer_of(id);
        let Some(in_flight) = self.in_flight.get_mut(&id) else {
            return;
        };
        // A write that is answered still wants all its copies; a read does not.
        if in_flight.answered && matches!(in_flight.request, Request::Get(_)) {
            return;
        }
        if in_flight.ask_held_back(id, out) || in_flight.ask_more(id, view, out) {
            in_flight.be_patient(id, out);
        } else {
            in_flight.is_sloppy = false;
            self.progress(id, out);
        }
    }

    /// The deadline of a request passed.
    pub(crate) fn deadline(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        self.doubt_namer_of(id);
        if let Some(in_flight) = self.in_flight.get_mut(&id) {
            in_flight.answer_unreachable(id, out);
            self.finish(id, out);
        }
    }

    /// Others are asked to name versions before a node that has not named this one in time. Nobody else is
    /// asked to name this one: it would have two names.
    fn doubt_namer_of(&mut self, id: RequestId) {
        let in_flight = self.in_flight.get(&id);
        let Some(namer) = in_flight.and_then(|in_flight| in_flight.request.awaited_namer()) else {
            return;
        };
        if self.silent.len() >= LIVES_MAX {
            self.silent.pop_first();
        }
        self.silent.insert(namer);
    }

    /// Whether no request that began before `stage` is in flight.
    pub(crate) fn is_past(&self, stage: Stage) -> bool {
        self.stages
            .keys()
            .next()
            .is_none_or(|&oldest| oldest >= stage)
    }

    /// What began in a change that its node gives up began before the one that it takes up.
    pub(crate) fn give_up(&mut self, stage: Stage, before: Stage) {
        let given_up = self.stages.remove(&stage).unwrap_or_default();
        if given_up > 0 {
            *self.stages.entry(before).or_default() += given_up;
        }
        for in_flight in self.in_flight.values_mut() {
            if in_flight.stage == stage {
                in_flight.stage = before;
            }
        }
    }

    /// The keys that requests in flight are for, in order. O(n log n) for n requests.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let requests = self.in_flight.values();
        let mut keys: Vec<Key> = requests.map(|it| it.request.key().clone()).collect();
        sort(&mut keys);
        keys
    }

    /// Requests in flight.
    pub(crate) fn len(&self) -> usize {
        self.in_flight.len()
    }

    /// A replica began another life since it was last heard of: it is asked again, once for each.
    /// What it says last is believed: the life after a wiped disk is a number by chance, and may be
    /// lower.
    pub(crate) fn in_life(
        &mut self,
        node: NodeId,
        (id, life): (RequestId, u64),
        out: &mut Outbox<'_>,
    ) {
        if self.lives.len() >= LIVES_MAX && !self.lives.contains_key(&node) {
            // Ids are never given twice: the lowest is the likeliest to have left long ago.
            self.lives.pop_first();
        }
        self.lives.insert(node, life);
        if let Some(in_flight) = self.in_flight.get_mut(&id)
            && let Request::Put(put) = &mut in_flight.request
        {
            put.ask_in_life(id, in_flight.stage, (node, life), out);
        }
    }

    /// The replica that was to name a version says why there can be none: nothing is stored.
    fn refused(&mut self, from: NodeId, id: RequestId, refusal: Refusal, out: &mut Outbox<'_>) {
        let in_flight = self.in_flight.get_mut(&id);
        let is_meant =
            |in_flight: &&mut Box<InFlight>| in_flight.request.awaited_namer() == Some(from);
        let Some(in_flight) = in_flight.filter(is_meant) else {
            return;
        };
        in_flight.answer(id, Outcome::Refused(refusal), out);
        self.finish(id, out);
    }

    fn refusal(&self, id: RequestId, command: &Command, view: View<'_>) -> Option<Refusal> {
        if self.in_flight.contains_key(&id) {
            Some(Refusal::RepeatedId)
        } else if self.in_flight.len() >= REQUESTS_IN_FLIGHT_MAX {
            Some(Refusal::Overloaded)
        } else {
            too_large(command, view.settings)
        }
    }

    /// Answers when the count is decided, ends when nobody is left to reply.
    fn progress(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        let in_flight = self.in_flight.get_mut(&id);
        if in_flight.is_some_and(|in_flight| in_flight.progress(id, out)) {
            self.finish(id, out);
        }
    }

    fn finish(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        let Some(in_flight) = self.in_flight.remove(&id) else {
            return;
        };
        if let Some(count) = self.stages.get_mut(&in_flight.stage) {
            *count -= 1;
            if *count == 0 {
                self.stages.remove(&in_flight.stage);
            }
        }
        out.cancel_timer(TimerId::Request(id));
        if in_flight.terms.is_sloppy() {
            out.cancel_timer(TimerId::Patience(id));
        }
        if in_flight.terms.hedge_percentile > 0 {
            out.cancel_timer(TimerId::Hedge(id));
        }
        let behind = in_flight.request.behind();
        out.observe(Event::Finished {
            request: id,
            behind: behind.clone(),
        });
        if let Request::Get(get) = &in_flight.request {
            get.repair(id, in_flight.stage, behind, out);
        }
    }
}

/// The quorum of a request; a refusal when nodes that are down leave it no hope.
fn with_quorum(
    terms: Terms,
    command: &Command,
    view: View<'_>,
) -> Result<(Terms, Quorum), Refusal> {
    let quorum = match command {
        Command::Get { key } => terms.read_quorum(view, key),
        Command::Put { key, .. } | Command::Delete { key, .. } => terms.write_quorum(view, key),
    };
    if !terms.is_sloppy() && is_hopeless(&quorum, view) {
        return Err(Refusal::TooFewReplicasUp);
    }
    Ok((terms, quorum))
}

fn too_large(command: &Command, settings: &Settings) -> Option<Refusal> {
    let Command::Put { value, .. } = command else {
        return None;
    };
    let (bytes, limit) = (value.bytes().len() as u64, settings.value_bytes_max);
    (bytes > limit).then_some(Refusal::ValueTooLarge { bytes, limit })
}

pub(crate) fn refuse(id: RequestId, refusal: Refusal, out: &mut Outbox<'_>) {
    let answer = Answered::Refused(refusal);
    out.observe(Event::Answered {
        request: id,
        answer,
    });
    out.reply(id, Outcome::Refused(refusal));
}

#[cfg(test)]
mod tests;
