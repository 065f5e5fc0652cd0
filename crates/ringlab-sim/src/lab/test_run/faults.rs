//! Draws the faults of a test run from its seed.
//!
//! Faults start while calls are in flight, because a fault between calls would go unnoticed. Each
//! seed has its own latency and fault rates, so that calm and hostile runs both occur.

use std::time::Duration;

use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use crate::engine::Engine;
use crate::engine::protocol::Fault;
use crate::lab::protocol::{Action, ClientFault, Disconnect, Transit};
use crate::world::random::SimRng;

const LATENCY_MICROS_MIN: u32 = 200;
/// The choices of a seed for the most latency between a client and the server, one way.
const LATENCY_MICROS: [u32; 3] = [2_000, 10_000, 40_000];
/// The choices of a seed for how many calls there are to each fault of a kind.
const CALLS_PER_FAULT: [u32; 3] = [5, 15, 50];
const CLIENT_DELAY_MICROS_MAX: u32 = 250_000;
/// The longest that a node is paused, and twice the longest that its messages are delayed. Requests
/// still meet the default deadline.
const NODE_DELAY: Duration = Duration::from_millis(200);
const OUTAGE_MAX: Duration = Duration::from_secs(3);
/// Outages come in bursts of up to this many. Without a calm between bursts, each retry of a request
/// could start another outage, and no number of retries would be enough.
const BURST_MAX: u32 = 4;
const CALM: Duration = Duration::from_secs(3);
/// About the time that the cluster spends on a request.
const SERVICE_MICROS: u32 = 4_000;
const LOSS_PERCENT: [u32; 3] = [5, 15, 40];

/// A kind of fault that strikes at random while requests are in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FaultKind {
    /// Late requests and responses, and slow or paused nodes. No request fails.
    Delay,
    /// Lost messages between nodes.
    Loss,
    /// Nodes that are cut off from the others.
    Partition,
    /// A node that crashes and restarts from its disk.
    Crash,
    /// A client's connection that is refused, or breaks before or after the server has the request.
    Disconnect,
    /// A client that crashes while it runs [a task of its own](crate::Client::spawn). Other clients are spared.
    #[serde(rename = "clientCrash")]
    ClientCrash,
}

impl FaultKind {
    /// Every kind.
    pub const ALL: [Self; 6] = [
        Self::Delay,
        Self::Loss,
        Self::Partition,
        Self::Crash,
        Self::Disconnect,
        Self::ClientCrash,
    ];
}

#[derive(Debug)]
pub(super) struct FaultSchedule {
    rng: SimRng,
    kinds: Vec<FaultKind>,
    latency_micros: u32,
    calls_per_fault: u32,
    /// The outages that the current burst may still have.
    burst_left: u32,
    calm_until: Instant,
    /// The starts and ends of faults. A kind has entries as long as its fault lasts.
    planned: SortedMap<(Instant, FaultKind), Action>,
}

impl FaultSchedule {
    pub(super) fn new(seed: u64, mut kinds: Vec<FaultKind>) -> Self {
        // The cluster and the background traffic use `seed` and `!seed`.
        let mut rng = SimRng::new(seed.rotate_left(32) ^ 1);
        sorted::sort(&mut kinds);
        kinds.dedup();
        Self {
            latency_micros: choose(&LATENCY_MICROS, &mut rng),
            calls_per_fault: choose(&CALLS_PER_FAULT, &mut rng),
            burst_left: 1 + rng.up_to(BURST_MAX - 1),
            calm_until: Instant::ZERO,
            rng,
            kinds,
            planned: SortedMap::new(),
        }
    }

    /// Decides the transit of a call that is sent now, and plans the faults that it meets. `client` is
    /// its sender, if that may crash.
    pub(super) fn plan_call(&mut self, client: Option<&str>, engine: &Engine) -> Transit {
        let now = engine.now();
        let mut transit = Transit {
            request_micros: self.latency(),
            response_micros: self.latency(),
            disconnect: None,
        };
        let arrival = now + Duration::from_micros(transit.request_micros.into());
        for kind in self.kinds.clone() {
            if kind == FaultKind::ClientCrash && client.is_none() || !self.strikes() {
                continue;
            }
            if kind == FaultKind::Disconnect {
                let kinds = [
                    Disconnect::Refused,
                    Disconnect::RequestLost,
                    Disconnect::ResponseLost,
                ];
                transit.disconnect = Some(choose(&kinds, &mut self.rng));
            } else if self.planned.keys().any(|&(_, active)| active == kind) {
                continue;
            } else if kind == FaultKind::Delay {
                self.plan_fault(kind, arrival, engine);
            } else if now >= self.calm_until {
                match client.filter(|_| kind == FaultKind::ClientCrash) {
                    Some(client) => self.plan_crash(client, transit, now),
                    None => self.plan_fault(kind, arrival, engine),
                }
                self.count_outage();
            }
        }
        transit
    }

    /// Returns when the next fault starts or ends.
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.planned.first_key_value().map(|(&(at, _), _)| at)
    }

    pub(super) fn pop_due(&mut self, now: Instant) -> Option<Action> {
        let (&(at, _), _) = self.planned.first_key_value()?;
        if at > now {
            return None;
        }
        self.planned.pop_first().map(|(_, action)| action)
    }

    /// Plans no more faults, and forgets the planned ones. Returns whether there were any.
    pub(super) fn stop(&mut self) -> bool {
        self.kinds.clear();
        !std::mem::take(&mut self.planned).is_empty()
    }

    /// Decides what a crash of a client does to its requests.
    pub(super) fn client_crash(&mut self) -> ClientFault {
        let loses_requests = self.rng.up_to(1) == 0;
        ClientFault::Crash { loses_requests }
    }

    /// Plans a crash between the sending of a call and about the time of its response.
    fn plan_crash(&mut self, client: &str, transit: Transit, now: Instant) {
        let round_trip = transit.request_micros + SERVICE_MICROS + transit.response_micros;
        let at = now + Duration::from_micros(self.rng.up_to(round_trip).into());
        let crash = Action::Client(client.to_owned(), self.client_crash());
        self.planned.insert((at, FaultKind::ClientCrash), crash);
    }

    fn count_outage(&mut self) {
        self.burst_left -= 1;
        if self.burst_left == 0 {
            let last_end = self.planned.last_key_value().map(|(&(at, _), _)| at);
            self.calm_until = last_end.unwrap_or_default() + CALM;
            self.burst_left = 1 + self.rng.up_to(BURST_MAX - 1);
        }
    }

    fn strikes(&mut self) -> bool {
        self.rng.up_to(self.calls_per_fault - 1) == 0
    }

    fn latency(&mut self) -> u32 {
        let is_late = self.kinds.contains(&FaultKind::Delay) && self.strikes();
        let most = if is_late {
            CLIENT_DELAY_MICROS_MAX
        } else {
            self.latency_micros
        };
        LATENCY_MICROS_MIN + self.rng.up_to(most)
    }

    /// Plans a fault that starts within the few milliseconds that the cluster spends on a request.
    fn plan_fault(&mut self, kind: FaultKind, arrival: Instant, engine: &Engine) {
        let nodes = Vec::from_iter(engine.nodes().map(|node| node.id));
        let node = choose(&nodes, &mut self.rng);
        let (start, end, longest): (Action, Action, _) = match kind {
            FaultKind::Delay if self.rng.up_to(1) == 0 => (
                Fault::Pause(node).into(),
                Fault::Resume(node).into(),
                NODE_DELAY,
            ),
            FaultKind::Delay => {
                let ms = 1 + self.rng.up_to(NODE_DELAY.as_millis() as u32 / 2 - 1);
                (Action::Slow(node, ms), Action::Slow(node, 0), NODE_DELAY)
            }
            FaultKind::Loss => {
                let percent = choose(&LOSS_PERCENT, &mut self.rng);
                (
                    Action::PacketLoss(percent),
                    Action::PacketLoss(0),
                    OUTAGE_MAX,
                )
            }
            FaultKind::Partition => {
                let mut isolated = vec![node, choose(&nodes, &mut self.rng)];
                isolated.dedup();
                (
                    Fault::Partition(isolated).into(),
                    Fault::Partition(Vec::new()).into(),
                    OUTAGE_MAX,
                )
            }
            FaultKind::Crash => (
                Fault::Crash(node).into(),
                Fault::Restart(node).into(),
                OUTAGE_MAX,
            ),
            FaultKind::Disconnect | FaultKind::ClientCrash => return,
        };
        let starts = arrival + Duration::from_micros(self.rng.up_to(SERVICE_MICROS).into());
        let ends = starts + Duration::from_micros(1 + u64::from(self.rng.micros_up_to(longest)));
        self.planned.insert((starts, kind), start);
        self.planned.insert((ends, kind), end);
    }
}

fn choose<T: Copy>(choices: &[T], rng: &mut SimRng) -> T {
    choices[rng.up_to(choices.len() as u32 - 1) as usize]
}
