//! Tests of message delays in a healthy network.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

mod faults;

#[test]
fn delays_follow_configured_distribution() {
    let link = Link::from(NetworkOptions::DATA_CENTRE);
    let mut rng = SimRng::new(1);
    let delays: Vec<_> = (0..100_000).map(|_| link.delay(0, &mut rng)).collect();
    let (quick, slow): (Vec<_>, Vec<_>) = delays.into_iter().partition(|delay| *delay <= 750);
    assert_eq!(quick.iter().min(), Some(&250));
    assert_eq!(quick.iter().max(), Some(&750));
    assert!(
        (400..600).contains(&slow.len()),
        "{} of 100,000 were slow",
        slow.len()
    );
    assert!(slow.iter().all(|delay| *delay >= 5_250));
}

#[test]
fn delay_grows_with_size() {
    let network = NetworkOptions {
        slow_one_in: u32::MAX,
        ..NetworkOptions::DATA_CENTRE
    };
    let delay = Link::from(network).delay(1_250_000, &mut SimRng::new(1));
    assert!((1_250..=1_750).contains(&delay), "{delay}");
}
