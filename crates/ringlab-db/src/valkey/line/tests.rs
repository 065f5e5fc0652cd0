use futures_util::FutureExt;

use super::*;

const ID: LineId = (Copies::All, None);

fn may_go(ticket: &Ticket<'_>) -> bool {
    ticket.wait_for_turn().now_or_never().is_some()
}

#[test]
fn held_writes_go_in_the_order_of_arrival_whichever_was_held_first() {
    let lines = Lines::default();
    let [mut first, mut second] = [(); 2].map(|()| lines.arrive(ID));
    assert!(may_go(&first) && may_go(&second));
    second.hold();
    first.hold();
    let third = lines.arrive(ID);
    assert_eq!([&first, &second, &third].map(may_go), [true, false, false]);
    assert!(may_go(&lines.arrive((Copies::Replicas(0), None))));

    // The first attempt may be refused again, so the others wait for its result.
    first.note_sent();
    assert!(!may_go(&second));
    first.note_success();
    assert_eq!([&second, &third].map(may_go), [true, false]);
    second.note_sent();
    assert!(may_go(&third));
}

#[test]
fn a_write_that_is_refused_again_gets_its_place_back() {
    let lines = Lines::default();
    let mut first = lines.arrive(ID);
    first.hold();
    let [mut second, third] = [(); 2].map(|()| lines.arrive(ID));
    first.note_success();
    second.note_sent();
    second.hold();
    second.note_sent();
    assert_eq!([&second, &third].map(may_go), [true, false]);
}

#[test]
fn a_line_ends_with_its_last_write() {
    let lines = Lines::default();
    let mut first = lines.arrive(ID);
    first.hold();
    let second = lines.arrive(ID);
    drop(first);
    assert!(may_go(&second));
    drop(second);
    assert!(!lines.arrive(ID).is_in_line());
}
