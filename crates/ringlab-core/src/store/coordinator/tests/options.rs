//! Tests of per-request options, request validation and hedged reads.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;
use std::time::Duration;

use super::*;
use crate::store::model::quorum::QuorumConfigError;
use crate::store::model::settings::{ReadRepair, Strictness};

fn five_nodes() -> Layout {
    let ring = Arc::new(Ring::with_nodes(4, (0..5).map(spec)).unwrap());
    Layout::settled(1, ring, SETTINGS.quorum_config())
}

fn get() -> Command {
    let key = Key::new(b"key").unwrap();
    Command::Get { key }
}

/// A coordinator with its layout, settings and clock.
struct Fixture {
    layout: Layout,
    settings: Settings,
    coordinator: Coordinator,
    now: Instant,
}

impl Fixture {
    fn new(settings: Settings) -> Self {
        Self {
            layout: five_nodes(),
            settings,
            coordinator: Coordinator::default(),
            now: Instant::ZERO,
        }
    }

    fn run(
        &mut self,
        action: impl FnOnce(&mut Coordinator, ClusterView<'_>, &mut Outbox<'_>),
    ) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut zeros = || 0;
        let out = &mut Outbox::new(COORDINATOR, self.now, &mut zeros, &mut effects);
        let view = ClusterView {
            layout: &self.layout,
            may_have_missed_commit: false,
            settings: &self.settings,
            unix_millis: 0,
            health: &|_| Health::Up,
        };
        action(&mut self.coordinator, view, out);
        effects
    }

    fn begin(&mut self, number: u64, command: Command, options: Options) -> Vec<Effect> {
        let id = RequestId { number, leg: 0 };
        self.run(|coordinator, view, out| {
            coordinator.begin(
                id,
                id,
                Request::from(command).with_options(options),
                view,
                out,
            )
        })
    }

    fn reply(&mut self, number: u64, from: NodeId, reply: Reply) -> Vec<Effect> {
        let id = RequestId { number, leg: 0 };
        self.run(|coordinator, _, out| coordinator.handle_reply(from, id, reply, out))
    }

    /// Collects latency samples from reads whose replicas reply `step_micros` apart.
    fn warm_up(&mut self, step_micros: u64) {
        for number in 0..20 {
            self.now = Instant(number * 1_000_000);
            let recipients = recipients(&self.begin(number, get(), Options::default()));
            for (rank, node) in (1..).zip(recipients) {
                self.now = Instant(number * 1_000_000 + rank * step_micros);
                self.reply(number, node, Reply::Record(record()));
            }
        }
        assert_eq!(self.coordinator.len(), 0);
    }
}

fn recipients(effects: &[Effect]) -> Vec<NodeId> {
    sends(effects.to_vec())
        .into_iter()
        .map(|(to, _)| to)
        .collect()
}

#[test]
fn rejects_out_of_range_quorum_overrides() {
    let options = Options::default;
    let rows = [
        (
            Options {
                n: Some(0),
                ..options()
            },
            QuorumConfigError::N { asked: 0, most: 3 },
        ),
        (
            Options {
                n: Some(4),
                ..options()
            },
            QuorumConfigError::N { asked: 4, most: 3 },
        ),
        (
            Options {
                r: Some(0),
                ..options()
            },
            QuorumConfigError::R { asked: 0, most: 3 },
        ),
        (
            Options {
                r: Some(4),
                ..options()
            },
            QuorumConfigError::R { asked: 4, most: 3 },
        ),
        (
            Options {
                w: Some(0),
                ..options()
            },
            QuorumConfigError::W { asked: 0, most: 3 },
        ),
        (
            Options {
                n: Some(2),
                w: Some(3),
                ..options()
            },
            QuorumConfigError::W { asked: 3, most: 2 },
        ),
    ];
    for (options, error) in rows {
        for command in [get(), put()] {
            let effects = Fixture::new(SETTINGS).begin(1, command, options);
            let refused = Outcome::Refused(Refusal::Quorum(error));
            assert_eq!(answer(&effects), Some(&refused), "{options:?}");
            assert_eq!(recipients(&effects), []);
        }
    }
}

#[test]
fn honours_n_and_r_overrides() {
    for (n, r) in [(3, 1), (3, 3), (2, 2), (1, 1), (2, 1)] {
        let options = Options {
            n: Some(n),
            r: Some(r),
            ..Options::default()
        };
        let mut fixture = Fixture::new(SETTINGS);
        let replicas = recipients(&fixture.begin(1, get(), options));
        let list = fixture.layout.placement().replicas(get().key().token());
        assert_eq!(replicas, list[..n as usize]);
        for (counted, &node) in (1..).zip(&replicas) {
            let effects = fixture.reply(1, node, Reply::Record(record()));
            assert_eq!(answer(&effects).is_some(), counted == r, "{n} {r}");
        }
    }
}

#[test]
fn settings_change_does_not_affect_in_flight_request() {
    let mut fixture = Fixture::new(SETTINGS);
    let sloppy = Options {
        strictness: Some(Strictness::Sloppy),
        read_repair: Some(ReadRepair::Blocking),
        ..Options::default()
    };
    fixture.begin(1, get(), sloppy);
    fixture.settings.strictness = Strictness::Strict;
    fixture.settings.fallback_patience = Duration::from_secs(9);
    let id = RequestId { number: 1, leg: 0 };
    let effects =
        fixture.run(|coordinator, view, out| coordinator.handle_fallback_timeout(id, view, out));
    let next_timeout = effects.iter().find_map(|effect| match effect {
        Effect::SetTimer {
            id: Timer(TimerId::Fallback(_)),
            at,
        } => Some(*at),
        _ => None,
    });
    assert_eq!(
        next_timeout,
        Some(Instant::ZERO + SETTINGS.fallback_patience)
    );
    assert_eq!(
        recipients(&effects).len(),
        2,
        "expected both non-replicas as fallbacks"
    );
}

#[test]
fn rejects_oversized_value() {
    let mut settings = SETTINGS;
    settings.value_bytes_max = 4;
    let effects = Fixture::new(settings).begin(1, put(), Options::default());
    let refusal = Refusal::ValueTooLarge { bytes: 5, limit: 4 };
    assert_eq!(answer(&effects), Some(&Outcome::Refused(refusal)));
    settings.value_bytes_max = 5;
    let effects = Fixture::new(settings).begin(1, put(), Options::default());
    assert_eq!(answer(&effects), None);
}

#[test]
fn sibling_limit_on_issuer_fails_write() {
    let mut fixture = Fixture::new(SETTINGS);
    let issuer = recipients(&fixture.begin(1, put(), Options::default()))[0];
    let refusal = Refusal::TooManySiblings {
        siblings: 4,
        limit: 3,
    };
    let from_non_issuer = fixture.reply(1, COORDINATOR, Reply::Refused(refusal));
    assert_eq!(answer(&from_non_issuer), None);
    let effects = fixture.reply(1, issuer, Reply::Refused(refusal));
    assert_eq!(answer(&effects), Some(&Outcome::Refused(refusal)));
    assert_eq!(fixture.coordinator.len(), 0);
}

fn hedging() -> Fixture {
    let mut settings = SETTINGS;
    settings.hedge_percentile = 50;
    let mut fixture = Fixture::new(settings);
    fixture.warm_up(1_000);
    fixture
}

fn hedged(effects: &[Effect]) -> bool {
    let hedged = |effect: &Effect| matches!(effect, Effect::Observe(Event::Hedged { .. }));
    effects.iter().any(hedged)
}

#[test]
fn hedged_read_contacts_fastest_replicas_first() {
    let mut fixture = hedging();
    fixture.now = Instant(100_000_000);
    let effects = fixture.begin(50, get(), Options::default());
    let list = fixture.layout.placement().replicas(get().key().token());
    assert_eq!(
        recipients(&effects),
        list[..2],
        "expected the two fastest replicas"
    );
    let timer = effects.iter().find_map(|effect| match effect {
        Effect::SetTimer {
            id: Timer(TimerId::Hedge(_)),
            at,
        } => Some(*at),
        _ => None,
    });
    assert_eq!(
        timer,
        Some(fixture.now + Duration::from_millis(2)),
        "expected the median latency"
    );
    fixture.reply(50, list[0], Reply::Record(record()));
    let id = RequestId { number: 50, leg: 0 };
    let late = fixture.run(|coordinator, _, out| coordinator.handle_hedge_timeout(id, out));
    assert!(hedged(&late) && recipients(&late) == list[2..]);
    let effects = fixture.reply(50, list[2], Reply::Record(record()));
    assert!(matches!(answer(&effects), Some(Outcome::Values(_))));
    fixture.reply(50, list[1], Reply::Record(record()));
    assert_eq!(fixture.coordinator.len(), 0);
}

#[test]
fn fast_read_does_not_hedge() {
    for repair in [ReadRepair::Background, ReadRepair::Blocking] {
        let mut fixture = hedging();
        fixture.settings.read_repair = repair;
        let recipients = recipients(&fixture.begin(50, get(), Options::default()));
        assert_eq!(recipients.len(), 2);
        fixture.reply(50, recipients[0], Reply::Record(record()));
        let mut effects = fixture.reply(50, recipients[1], Reply::Record(Siblings::default()));
        if repair == ReadRepair::Blocking {
            assert_eq!(answer(&effects), None, "one replica is not repaired yet");
            effects = fixture.reply(50, recipients[1], Reply::Stored);
        }
        assert!(matches!(answer(&effects), Some(Outcome::Values(_))));
        let repaired = Event::Finished {
            request: RequestId { number: 50, leg: 0 },
            behind: match repair {
                ReadRepair::Background => vec![recipients[1]],
                ReadRepair::Blocking => vec![],
            },
        };
        let finished = |effect: &Effect| matches!(effect, Effect::Observe(e) if *e == repaired);
        assert!(effects.iter().any(finished), "{effects:?}");
        assert_eq!(fixture.coordinator.len(), 0);
    }
}

#[test]
fn decline_triggers_immediate_hedge() {
    let mut fixture = hedging();
    let first = recipients(&fixture.begin(50, get(), Options::default()));
    let effects = fixture.reply(50, first[0], Reply::Declined);
    assert!(hedged(&effects));
    let all: BTreeSet<NodeId> = first.into_iter().chain(recipients(&effects)).collect();
    assert_eq!(all.len(), 3);
}

#[test]
fn no_hedging_without_samples_or_spare_replicas() {
    let mut settings = SETTINGS;
    settings.hedge_percentile = 50;
    let mut cold = Fixture::new(settings);
    assert_eq!(
        recipients(&cold.begin(1, get(), Options::default())).len(),
        3
    );
    let all = Options {
        r: Some(3),
        ..Options::default()
    };
    assert_eq!(recipients(&hedging().begin(50, get(), all)).len(), 3);
}
