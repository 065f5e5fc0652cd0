//! A request in flight, whatever it is: what both kinds are asked alike, and how they are answered.

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::quorum::{Fallback, Quorum, State};
use crate::store::model::settings::Merge;
use crate::store::model::version::Dot;
use crate::store::protocol::layout::Stage;
use crate::store::protocol::message::{Answer, Event, Outcome, RequestId, TimerId};
use crate::store::protocol::outbox::Outbox;
use crate::time::Instant;

use super::candidates::fallbacks_up;
use super::get::Get;
use super::put::Put;
use super::terms::Terms;
use super::{Reply, View};

#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub(super) stage: Stage,
    pub(super) terms: Terms,
    pub(super) began: Instant,
    pub(super) answered: bool,
    /// Fallbacks may be asked.
    pub(super) is_sloppy: bool,
    pub(super) request: Request,
}

#[derive(Clone, Debug)]
pub(super) enum Request {
    Get(Get),
    /// A delete is a put of a tombstone.
    Put(Put),
}

impl InFlight {
    /// Answers when the count is decided; whether nobody is left to reply then.
    pub(super) fn progress(&mut self, id: RequestId, out: &mut Outbox<'_>) -> bool {
        match self.request.state() {
            State::Pending => {}
            State::Reached => self.answer_reached(id, out),
            // Fallbacks may still be asked.
            State::Impossible if self.is_sloppy => {}
            State::Impossible => self.answer_unreachable(id, out),
        }
        self.answered && self.request.is_complete()
    }

    pub(super) fn answer_reached(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        if self.answered {
            return;
        }
        out.observe(Event::QuorumReached { request: id });
        let outcome = match &self.request {
            Request::Get(get) => Outcome::Values(self.merged(id, get.answer(), out)),
            Request::Put(put) => Outcome::Stored(put.answer()),
        };
        self.answer(id, outcome, out);
    }

    /// What of an answer's versions the client is shown. Its context has the others all the same: what
    /// it writes next will replace them.
    fn merged(&self, id: RequestId, mut answer: Answer, out: &mut Outbox<'_>) -> Answer {
        if self.terms.merge == Merge::LastWriterWins {
            let shown = answer.siblings.last_alone();
            let all = answer.siblings.versions().iter().map(|version| version.dot);
            let is_shown = |dot: Dot| shown.versions().iter().any(|version| version.dot == dot);
            let versions: Vec<Dot> = all.filter(|&dot| !is_shown(dot)).collect();
            if !versions.is_empty() {
                out.observe(Event::Dropped {
                    request: id,
                    versions,
                });
            }
            answer.siblings = shown;
        }
        answer
    }

    /// Replicas have just been asked: they have so long to answer before fallbacks are.
    pub(super) fn be_patient(&self, id: RequestId, out: &mut Outbox<'_>) {
        if self.is_sloppy {
            out.set_timer(TimerId::Patience(id), out.now + self.terms.patience);
        }
    }

    /// Asks the replicas that a read has not asked yet; whether there were any.
    pub(super) fn ask_held_back(&mut self, id: RequestId, out: &mut Outbox<'_>) -> bool {
        let stage = self.stage;
        match &mut self.request {
            Request::Get(get) if !self.answered => get.ask_held_back(id, stage, out),
            _ => false,
        }
    }

    pub(super) fn answer_unreachable(&mut self, id: RequestId, out: &mut Outbox<'_>) {
        let quorum = self.request.deciding();
        let outcome = Outcome::QuorumUnreachable {
            needed: quorum.needed(),
            answered: quorum.counted(),
            replicas: quorum.for_it().collect(),
            fallbacks: quorum.fallbacks_for_it().collect(),
        };
        self.answer(id, outcome, out);
    }

    pub(super) fn answer(&mut self, id: RequestId, outcome: Outcome, out: &mut Outbox<'_>) {
        if self.answered {
            return;
        }
        self.answered = true;
        out.observe(Event::Answered {
            request: id,
            answer: outcome.in_short(),
        });
        out.reply(id, outcome);
    }

    /// Asks another fallback for each place without an answer. Whether there was anyone, or there
    /// may still be answers.
    pub(super) fn ask_more(&mut self, id: RequestId, view: View<'_>, out: &mut Outbox<'_>) -> bool {
        let stage = self.stage;
        let mut places: Vec<NodeId> = self.request.quorum().open_places().collect();
        if matches!(&self.request, Request::Put(put) if !put.is_named()) {
            // There is nothing to store yet.
            return self.request.state() == State::Pending;
        }
        if self.answered {
            // Of each copy one in a replica's place is enough.
            places.retain(|&place| !self.request.quorum().has_fallback(place));
        }
        let mut candidates = fallbacks_up(view, self.request.key());
        let mut asked = Vec::new();
        for place in places {
            let quorum = self.request.quorum();
            let Some(node) = candidates.find(|&node| !quorum.has_voter(node)) else {
                break;
            };
            let fallback = Fallback { node, place };
            match &mut self.request {
                Request::Get(get) => get.ask_fallback(id, stage, fallback, out),
                Request::Put(put) => put.ask_fallback(id, stage, fallback, out),
            }
            asked.push(fallback);
        }
        let any = !asked.is_empty();
        if any {
            out.observe(Event::FallbacksAsked {
                request: id,
                fallbacks: asked,
            });
        }
        any || self.request.state() == State::Pending
    }
}

impl Request {
    /// Takes a reply; whether it was awaited.
    pub(super) fn add(
        &mut self,
        id: RequestId,
        stage: Stage,
        reply: (NodeId, Reply),
        out: &mut Outbox<'_>,
    ) -> bool {
        match self {
            Self::Get(get) => get.add(id, stage, reply, out),
            Self::Put(put) => put.add(id, stage, reply, out),
        }
    }

    pub(super) fn state(&self) -> State {
        self.deciding().state()
    }

    /// What decides when to answer.
    pub(super) fn deciding(&self) -> &Quorum {
        match self {
            Self::Get(get) => get.deciding(),
            Self::Put(put) => put.quorum(),
        }
    }

    pub(super) const fn quorum(&self) -> &Quorum {
        match self {
            Self::Get(get) => get.quorum(),
            Self::Put(put) => put.quorum(),
        }
    }

    pub(super) const fn key(&self) -> &Key {
        match self {
            Self::Get(get) => get.key(),
            Self::Put(put) => put.key(),
        }
    }

    /// Who was asked to name the version, and has not.
    pub(super) fn awaited_namer(&self) -> Option<NodeId> {
        match self {
            Self::Get(_) => None,
            Self::Put(put) => put.awaited_namer(),
        }
    }

    /// Whether replicas are yet to be asked.
    pub(super) const fn holds_back(&self) -> bool {
        match self {
            Self::Get(get) => get.holds_back(),
            Self::Put(put) => !put.is_named(),
        }
    }

    /// Whether nobody is left to reply.
    pub(super) fn is_complete(&self) -> bool {
        match self {
            Self::Get(get) => get.is_complete(),
            Self::Put(put) => put.quorum().all_voted(),
        }
    }

    pub(super) fn behind(&self) -> Vec<NodeId> {
        match self {
            Self::Get(get) => get.behind(),
            Self::Put(put) => put.behind(),
        }
    }
}
