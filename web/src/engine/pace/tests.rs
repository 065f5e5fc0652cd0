//! Tests of playback speed.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn playing(speed: f64) -> Playback {
    Playback {
        paused: false,
        speed,
    }
}

fn transferring(remaining_ms: u64) -> Pacer {
    let mut pacer = Pacer::default();
    pacer.observe(Some((1, Duration::from_millis(remaining_ms))));
    pacer
}

#[test]
fn time_follows_speed_and_stops_when_paused() {
    let mut pacer = Pacer::default();
    assert_eq!(pacer.tick(16.0, playing(10.0)).as_millis(), 160);
    let paused = Playback {
        paused: true,
        speed: 1.0,
    };
    assert_eq!(pacer.tick(16.0, paused), Duration::ZERO);
}

#[test]
fn time_spent_in_a_hidden_tab_is_not_caught_up() {
    assert_eq!(
        Pacer::default().tick(60_000.0, playing(1.0)).as_millis(),
        100
    );
}

#[test]
fn only_a_quick_change_at_normal_speed_is_slowed() {
    assert_eq!(transferring(30).tick(100.0, playing(1.0)).as_millis(), 1);
    assert_eq!(
        transferring(60_000).tick(100.0, playing(1.0)).as_millis(),
        100
    );
    assert_eq!(
        transferring(30).tick(100.0, playing(10.0)).as_millis(),
        1_000
    );
}

#[test]
fn slow_motion_ends_even_if_the_change_does_not() {
    let mut pacer = transferring(1);
    for _ in 0..30 {
        pacer.tick(100.0, playing(1.0));
    }
    assert_eq!(pacer.tick(100.0, playing(1.0)).as_millis(), 100);
}

#[test]
fn speedometer_reports_only_a_shortfall() {
    let mut meter = Speedometer::default();
    let mut observe =
        |wall_s: f64, seconds: u64| meter.observe(wall_s * 1e3, Instant(seconds * 1_000_000), 60.0);
    assert_eq!([observe(0.0, 0), observe(2.0, 118)], [None, None]);
    assert_eq!([observe(4.0, 158), observe(4.5, 168)], [Some(20.0); 2]);
    assert_eq!(observe(600.0, 170), None, "the tab was hidden");
}
