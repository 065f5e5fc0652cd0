//! Tests of conversions between simulated and local time.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn default_clock_is_exact() {
    let clock = Clock::default();
    for micros in [0, 1, 1_000_000, u64::MAX] {
        assert_eq!(clock.read(Instant(micros)), Instant(micros));
        assert_eq!(clock.to_simulated_time(Instant(micros)), Instant(micros));
    }
}

#[test]
fn deadline_conversion_inverts_read() {
    for (jump, drift) in [(0, 250_000), (5_000_000, -400_000), (-3_000_000, 0), (7, 1)] {
        let now = Instant(10_000_000);
        let mut clock = Clock::default();
        clock.jump(now, jump);
        clock.set_drift(now, drift);
        for ahead in [1, 999, 1_000_000, 123_456_789] {
            let local = clock.read(now) + Duration::from_micros(ahead);
            let due = clock.to_simulated_time(local);
            assert!(clock.read(due) >= local, "{jump} {drift} {ahead}");
            assert!(
                clock.read(Instant(due.0 - 1)) < local,
                "{jump} {drift} {ahead}"
            );
        }
    }
}

#[test]
fn past_deadline_is_due_immediately() {
    let now = Instant(10_000_000);
    let mut clock = Clock::default();
    clock.jump(now, 5_000_000);
    assert_eq!(clock.to_simulated_time(Instant(12_000_000)), now);
}

#[test]
fn strobe_alternates() {
    let mut clock = Clock::default();
    clock.set_strobe(Some(Strobe {
        every: SECOND,
        by: 9 * SECOND,
    }));
    assert_eq!(clock.read(Instant(500_000)), Instant(500_000));
    assert_eq!(clock.read(Instant(1_500_000)), Instant(10_500_000));
    assert_eq!(clock.read(Instant(2_500_000)), Instant(2_500_000));
    clock.set_strobe(None);
    assert_eq!(clock.read(Instant(1_500_000)), Instant(1_500_000));
}
