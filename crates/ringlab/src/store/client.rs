//! The entry point of an end user: picks a coordinator, carries contexts, answers once. It knows
//! no ring, no replicas and no network; its driver carries out its effects like a node's.
//!
//! A put or delete of a key that the client holds no context of reads first: it means to replace
//! what is there. Writers who do not know of each other still leave siblings.
//!
//! What is asked again, if [`Retries`] say so: reads, and writes that were refused, of which nothing
//! is stored. A write whose outcome is unknown is never asked again: the cluster could not tell that
//! it is the same, and it would stand beside itself, or replace what another writer wrote since. The
//! end user is told (see [`Outcome::certainty`]), reads, and decides. So asking again makes no
//! siblings and loses no update.
//!
//! A request that nobody answers ends, too: its driver says when the patience is over that goes with
//! it. A read is then asked again like one that failed; of a write nobody knows.
//!
//! A client reads what it wrote: an answer that lacks what it has written or read of the key is not
//! taken while it may ask again. Contexts that were cut, and deletions that are forgotten, look the
//! same; then the last answer is taken as it is. And it knows nothing of a key any more once its write
//! stands beside another one, or had no room there.
//!
//! [`Retries`]: crate::store::client::Retries
//! [`Outcome::certainty`]: crate::store::protocol::message::Outcome::certainty

/// What a client has read of each key.
mod contexts;
/// Whether and when it asks again.
mod retries;

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::VersionVector;
use crate::store::protocol::message::{Command, Options, Outcome, Random, Refusal, RequestId};

pub use self::contexts::CONTEXTS_MAX;
use self::contexts::Contexts;
use self::retries::Budget;
pub use self::retries::{RETRIES_SAVED_MAX, Retries, WISHES_PER_RETRY};

/// Requests of a client that may be in flight; it refuses more.
pub const REQUESTS_MAX: usize = 4_096;
/// A wish that has had so many legs is asked no more.
const LEGS_MAX: u8 = 200;
/// How long a client waits for an answer at first: longer than a coordinator waits for replicas.
pub const PATIENCE: Duration = Duration::from_secs(3);
/// Coordinators that a client tries when one is not in the cluster any more.
pub const ATTEMPTS_MAX: u32 = 3;

/// What an end user asks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wish {
    /// Read.
    Get(Key),
    /// Store.
    Put(Key, Value),
    /// Store a tombstone.
    Delete(Key),
}

/// What should happen next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEffect {
    /// Hand a request to a coordinator. When its patience is over and no reply came,
    /// [`Client::reply`] is [`Outcome::NoAnswer`].
    Request {
        /// Who coordinates.
        to: NodeId,
        /// The name of this leg.
        id: RequestId,
        /// What is asked.
        command: Command,
        /// What it wants otherwise than the cluster.
        options: Options,
        /// How long to wait for a reply.
        patience: Duration,
    },
    /// [`Client::waited`] is wanted after a while.
    Wait {
        /// Which wish is asked again then.
        number: u64,
        /// How long.
        span: Duration,
    },
    /// The end user's answer.
    Answer {
        /// Which wish.
        number: u64,
        /// How it ended.
        outcome: Outcome,
    },
}

/// A client.
///
/// ```
/// use ringlab::store::client::{Client, ClientEffect, Wish};
/// use ringlab::store::protocol::message::{Outcome, Refusal};
/// use ringlab::store::model::pair::Key;
/// let (mut client, mut effects) = (Client::default(), Vec::new());
/// client.ask(&mut || 7, 1, Wish::Get(Key::new(b"left-pad")?), &mut effects);
/// // It knows nobody whom it could ask.
/// let outcome = Outcome::Refused(Refusal::NotInCluster);
/// assert_eq!(effects, [ClientEffect::Answer { number: 1, outcome }]);
/// # Ok::<(), ringlab::keyspace::KeyError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    coordinators: Vec<NodeId>,
    contexts: Contexts,
    in_flight: SortedMap<u64, InFlight>,
    retries: Retries,
    budget: Budget,
    patience: Duration,
    options: Options,
}

#[derive(Clone, Debug)]
struct InFlight {
    wish: Wish,
    options: Options,
    /// Even ones read, odd ones write; each time that it is asked has its own.
    leg: u8,
    attempts: u32,
    retries: u32,
    waits: bool,
}

impl Default for Client {
    fn default() -> Self {
        Self {
            coordinators: Vec::new(),
            contexts: Contexts::default(),
            in_flight: SortedMap::new(),
            retries: Retries::NONE,
            budget: Budget::default(),
            patience: PATIENCE,
            options: Options::default(),
        }
    }
}

impl Client {
    /// Which nodes it may ask.
    ///
    /// ```
    /// use ringlab::store::client::{Client, ClientEffect, Wish};
    /// use ringlab::store::model::pair::Key;
    /// use ringlab::ring::NodeId;
    /// let (mut client, mut effects) = (Client::default(), Vec::new());
    /// client.set_coordinators([NodeId(4)]);
    /// client.ask(&mut || 7, 1, Wish::Get(Key::new(b"cart")?), &mut effects);
    /// assert!(matches!(effects[..], [ClientEffect::Request { to: NodeId(4), .. }]));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn set_coordinators(&mut self, coordinators: impl IntoIterator<Item = NodeId>) {
        self.coordinators = coordinators.into_iter().collect();
    }

    /// From now on it asks again like this; at first not at all.
    ///
    /// ```
    /// use ringlab::store::client::{Client, ClientEffect, Retries, Wish};
    /// use ringlab::store::protocol::message::{Outcome, RequestId};
    /// use ringlab::store::model::pair::Key;
    /// use ringlab::ring::NodeId;
    /// let (mut client, mut effects) = (Client::default(), Vec::new());
    /// client.set_coordinators([NodeId(4)]);
    /// client.set_retries(Retries::USUAL);
    /// client.ask(&mut || 7, 1, Wish::Get(Key::new(b"cart")?), &mut effects);
    /// client.reply(&mut || 7, RequestId { number: 1, leg: 0 }, Outcome::NoAnswer, &mut effects);
    /// assert!(matches!(effects[1], ClientEffect::Wait { number: 1, .. }));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub const fn set_retries(&mut self, retries: Retries) {
        self.retries = retries;
    }

    /// From now on it waits so long for an answer; longer than coordinators wait for replicas, or
    /// what they would have told is not known.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// use std::time::Duration;
    /// client.set_patience(Duration::from_secs(9));
    /// client.ask(&mut || 7, 1, Wish::Get(cart), &mut effects);
    /// let [ClientEffect::Request { patience, .. }] = effects[..] else { panic!() };
    /// assert_eq!(patience, Duration::from_secs(9));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub const fn set_patience(&mut self, patience: Duration) {
        self.patience = patience;
    }

    /// What it asks from now on wants this otherwise than the cluster; at first nothing. A write that reads
    /// first goes by the R of reads, too.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// use ringlab::store::protocol::message::Options;
    /// let one = Options { r: Some(1), ..Options::default() };
    /// client.set_options(one);
    /// client.ask(&mut || 7, 1, Wish::Get(cart), &mut effects);
    /// assert!(matches!(effects[..], [ClientEffect::Request { options, .. }] if options == one));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub const fn set_options(&mut self, options: Options) {
        self.options = options;
    }

    /// An end user's wish. Nodes know it by `number`: new for each, of all clients and their restarts.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// client.ask(&mut || 7, 1, Wish::Delete(cart), &mut effects);
    /// // It has not read what it is to delete: it asks for that first.
    /// let [ClientEffect::Request { ref command, .. }] = effects[..] else { panic!() };
    /// assert_eq!(command.kind(), ringlab::store::protocol::message::RequestKind::Get);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn ask(
        &mut self,
        rng: &mut dyn Random,
        number: u64,
        wish: Wish,
        out: &mut Vec<ClientEffect>,
    ) {
        let refused = if self.in_flight.contains_key(&number) {
            Some(Refusal::RepeatedId)
        } else if self.in_flight.len() >= REQUESTS_MAX {
            Some(Refusal::Overloaded)
        } else {
            None
        };
        if let Some(refusal) = refused {
            let outcome = Outcome::Refused(refusal);
            return out.push(ClientEffect::Answer { number, outcome });
        }
        // A get is one leg; so is a write with a context, which then is the second.
        let reads = matches!(wish, Wish::Get(_)) || self.contexts.of(wish.key()).is_none();
        let in_flight = InFlight {
            wish,
            options: self.options,
            leg: u8::from(!reads),
            attempts: 0,
            retries: 0,
            waits: false,
        };
        self.budget.earn();
        self.in_flight.insert(number, in_flight);
        self.send(rng, number, out);
    }

    /// A coordinator's reply, or that there is none.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// client.ask(&mut || 7, 1, Wish::Get(cart), &mut effects);
    /// let id = RequestId { number: 1, leg: 0 };
    /// client.reply(&mut || 7, id, Outcome::NoAnswer, &mut effects);
    /// assert_eq!(effects[1], ClientEffect::Answer { number: 1, outcome: Outcome::NoAnswer });
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn reply(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: Outcome,
        out: &mut Vec<ClientEffect>,
    ) {
        let number = id.number;
        let Some(in_flight) = self.in_flight.get_mut(&number) else {
            return;
        };
        if in_flight.leg != id.leg {
            return;
        }
        let again = outcome == Outcome::Refused(Refusal::NotInCluster);
        if again && in_flight.attempts < ATTEMPTS_MAX {
            in_flight.leg += 2;
            return self.send(rng, number, out);
        }
        if self.asks_again(rng, id, &outcome, out) {
            return;
        }
        let Some(in_flight) = self.in_flight.get(&number) else {
            return;
        };
        let key = in_flight.wish.key().clone();
        let goes_on = !matches!(in_flight.wish, Wish::Get(_)) && is_read(id.leg);
        match &outcome {
            Outcome::Values(answer) => {
                self.contexts.was_shown(key, &answer.siblings);
                if goes_on && let Some(in_flight) = self.in_flight.get_mut(&number) {
                    (in_flight.leg, in_flight.attempts) = (id.leg + 1, 0);
                    return self.send(rng, number, out);
                }
            }
            Outcome::Stored(answer) => self.contexts.wrote(key, &answer.siblings),
            // What it has read is not what is there: the next write reads it first, and replaces it.
            Outcome::Refused(Refusal::TooManySiblings { .. }) => self.contexts.forget(&key),
            Outcome::QuorumUnreachable { .. } | Outcome::Refused(_) | Outcome::NoAnswer => {}
        }
        self.in_flight.remove(&number);
        out.push(ClientEffect::Answer { number, outcome });
    }

    /// Whether a wish of this number has no answer yet.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// client.ask(&mut || 7, 1, Wish::Get(cart), &mut effects);
    /// assert!(client.awaits(1) && !client.awaits(2));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn awaits(&self, number: u64) -> bool {
        self.in_flight.contains_key(&number)
    }

    /// The wait for a retry is over.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// client.set_retries(ringlab::store::client::Retries::USUAL);
    /// client.ask(&mut || 7, 1, Wish::Get(cart), &mut effects);
    /// client.reply(&mut || 7, RequestId { number: 1, leg: 0 }, Outcome::NoAnswer, &mut effects);
    /// client.waited(&mut || 7, 1, &mut effects);
    /// assert!(matches!(effects[2], ClientEffect::Request { id, .. } if id.number == 1));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn waited(&mut self, rng: &mut dyn Random, number: u64, out: &mut Vec<ClientEffect>) {
        if let Some(in_flight) = self.in_flight.get_mut(&number)
            && std::mem::take(&mut in_flight.waits)
        {
            self.send(rng, number, out);
        }
    }

    /// Requests in flight.
    ///
    /// ```
    /// # use ringlab::store::client::{Client, ClientEffect, Wish};
    /// # use ringlab::store::protocol::message::{Outcome, RequestId};
    /// # use ringlab::store::model::pair::Key;
    /// # use ringlab::ring::NodeId;
    /// # let (mut client, mut effects) = (Client::default(), Vec::new());
    /// # client.set_coordinators([NodeId(4)]);
    /// # let cart = Key::new(b"cart")?;
    /// client.ask(&mut || 7, 1, Wish::Get(cart), &mut effects);
    /// assert_eq!(client.in_flight(), 1);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.in_flight.len()
    }

    /// Whether a wish is asked again: it may be, and there is a retry left for it.
    fn asks_again(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: &Outcome,
        out: &mut Vec<ClientEffect>,
    ) -> bool {
        let number = id.number;
        let retries = self.retries;
        let Some(in_flight) = self.in_flight.get(&number) else {
            return false;
        };
        let is_worth_it = match outcome {
            Outcome::Values(answer) => self.is_ahead_of(in_flight.wish.key(), answer),
            Outcome::QuorumUnreachable { .. } | Outcome::NoAnswer => is_read(id.leg),
            Outcome::Refused(refusal) => refusal.may_pass(),
            Outcome::Stored(_) => false,
        };
        let is_left = in_flight.retries < retries.per_wish_max && id.leg < LEGS_MAX;
        if !is_worth_it || !is_left || !self.budget.spend() {
            return false;
        }
        let Some(in_flight) = self.in_flight.get_mut(&number) else {
            return false;
        };
        let span = retries.wait(in_flight.retries, rng);
        in_flight.retries += 1;
        in_flight.leg += 2;
        in_flight.waits = true;
        out.push(ClientEffect::Wait { number, span });
        true
    }

    fn send(&mut self, rng: &mut dyn Random, number: u64, out: &mut Vec<ClientEffect>) {
        let Some(in_flight) = self.in_flight.get_mut(&number) else {
            return;
        };
        in_flight.attempts += 1;
        // A context that was forgotten meanwhile is read again.
        let is_blind = !is_read(in_flight.leg) && self.contexts.of(in_flight.wish.key()).is_none();
        in_flight.leg += u8::from(is_blind);
        let many = self.coordinators.len() as u64;
        if many == 0 {
            self.in_flight.remove(&number);
            let outcome = Outcome::Refused(Refusal::NotInCluster);
            return out.push(ClientEffect::Answer { number, outcome });
        }
        let to = self.coordinators[(rng.next_u64() % many) as usize];
        let leg = in_flight.leg;
        let command = match (&in_flight.wish, leg) {
            (wish, leg) if is_read(leg) => Command::Get {
                key: wish.key().clone(),
            },
            (wish, _) => wish.as_write(self.contexts.of(wish.key())),
        };
        let id = RequestId { number, leg };
        out.push(ClientEffect::Request {
            to,
            id,
            command,
            options: in_flight.options,
            patience: self.patience,
        });
    }
}

const fn is_read(leg: u8) -> bool {
    leg.is_multiple_of(2)
}

impl Wish {
    /// The key it is about.
    ///
    /// ```
    /// use ringlab::store::client::Wish;
    /// use ringlab::store::model::pair::Key;
    /// assert_eq!(Wish::Delete(Key::new(b"cart")?).key().bytes(), b"cart");
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub const fn key(&self) -> &Key {
        match self {
            Self::Get(key) | Self::Put(key, _) | Self::Delete(key) => key,
        }
    }

    fn as_write(&self, context: Option<&VersionVector>) -> Command {
        let context = context.cloned().unwrap_or_default();
        match self {
            Self::Put(key, value) => Command::Put {
                key: key.clone(),
                context,
                value: value.clone(),
            },
            Self::Get(key) | Self::Delete(key) => Command::Delete {
                key: key.clone(),
                context,
            },
        }
    }
}

#[cfg(test)]
mod tests;
