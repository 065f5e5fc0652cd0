//! Tests that each fault affects the selected links and no others.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::NodeId;

use super::super::*;

const A: Endpoint = Endpoint::Node(NodeId(1));
const B: Endpoint = Endpoint::Node(NodeId(2));
const MESSAGES: usize = 10_000;
const NOW: Instant = Instant(7_000);

/// Sends `MESSAGES` messages over `link` with one fault active, and returns their arrivals.
fn send_all(fault: NetworkFault, link: (Endpoint, Endpoint)) -> Vec<Arrivals> {
    let mut network = Network::new(NetworkOptions::STEADY);
    network.add_fault(1, fault);
    let mut rng = SimRng::new(1);
    let sends = (0..MESSAGES).map(|_| network.arrivals(link, 0, NOW, &mut rng));
    sends.collect()
}

fn copies(arrivals: &[Arrivals]) -> usize {
    arrivals.iter().flatten().flatten().count()
}

fn baseline() -> Arrivals {
    [Some(NOW + NetworkOptions::STEADY.delay_least), None]
}

#[test]
fn random_faults_match_their_rate() {
    let (ways, one_in) = (LinkSelector::From(A, B), 4);
    for (fault, expected) in [
        (NetworkFault::Loses { ways, one_in }, MESSAGES * 3 / 4),
        (NetworkFault::Corrupts { ways, one_in }, MESSAGES * 3 / 4),
        (NetworkFault::Doubles { ways, one_in }, MESSAGES * 5 / 4),
    ] {
        let delivered = copies(&send_all(fault.clone(), (A, B)));
        assert!(
            delivered.abs_diff(expected) < MESSAGES / 50,
            "{fault:?}: {delivered}"
        );
        assert!(
            send_all(fault, (B, A))
                .iter()
                .all(|&arrivals| arrivals == baseline())
        );
    }
}

#[test]
fn cut_is_directional() {
    let cut = NetworkFault::Cuts([(NodeId(1), NodeId(2))].into());
    assert_eq!(copies(&send_all(cut.clone(), (A, B))), 0);
    assert_eq!(copies(&send_all(cut.clone(), (B, A))), MESSAGES);
    assert_eq!(copies(&send_all(cut, (Endpoint::Clients, B))), MESSAGES);
}

#[test]
fn clogged_and_slow_links_add_latency() {
    let ways = LinkSelector::Of(B);
    let until = Instant(3_007_000);
    let clogged = send_all(NetworkFault::Clogs { ways, until }, (A, B));
    assert!(
        clogged
            .iter()
            .all(|&[first, _]| first == Some(until + Duration::from_millis(1)))
    );
    let slow = send_all(
        NetworkFault::Slows { ways, times: 10 },
        (B, Endpoint::Clients),
    );
    assert!(
        slow.iter()
            .all(|&[first, _]| first == Some(NOW + Duration::from_millis(10)))
    );
}

#[test]
fn random_delays_are_bounded() {
    let (ways, extra) = (LinkSelector::All, Duration::from_millis(50));
    let late = send_all(
        NetworkFault::Delays {
            ways,
            one_in: 3,
            extra,
        },
        (A, B),
    );
    let delayed = late
        .iter()
        .filter(|&&arrivals| arrivals > baseline())
        .count();
    assert!(delayed.abs_diff(MESSAGES / 3) < MESSAGES / 50, "{delayed}");
    assert!(
        late.iter()
            .flatten()
            .flatten()
            .all(|&at| at <= NOW + extra + NetworkOptions::STEADY.delay_least)
    );
}

#[test]
fn heal_removes_faults() {
    let mut network = Network::new(NetworkOptions::STEADY);
    network.add_fault(
        1,
        NetworkFault::Loses {
            ways: LinkSelector::All,
            one_in: 1,
        },
    );
    let mut rng = SimRng::new(1);
    let mut send = |network: &mut Network| network.arrivals((A, B), 0, NOW, &mut rng);
    assert_eq!(send(&mut network), [None, None]);
    network.heal();
    assert_eq!(send(&mut network), baseline());
    assert_eq!(network.fault_counts().lost, 1);
}
