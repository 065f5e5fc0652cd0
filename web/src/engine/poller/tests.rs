//! Tests of when polls may wait.

use std::time::Duration;

use super::*;

fn advance_at(poller: &mut Poller, now_ms: f64) -> Duration {
    let poll = poller.poll(now_ms).expect("no poll is in flight");
    poller.receive(&Frame::default());
    poll.advance
}

#[test]
fn a_still_screen_keeps_time_with_few_polls_until_the_user_acts() {
    let mut poller = Poller::default();
    advance_at(&mut poller, 0.0);
    assert!(!poller.is_still());
    advance_at(&mut poller, 2_000.0);
    assert!(poller.is_still());
    assert_eq!(advance_at(&mut poller, 2_400.0).as_millis(), 400);

    poller.push(Command::Undo.into());
    assert!(!poller.is_still());
    assert_eq!(advance_at(&mut poller, 2_700.0), Duration::ZERO);
    assert!(!poller.is_still());
}
