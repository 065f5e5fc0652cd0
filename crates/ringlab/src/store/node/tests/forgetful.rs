//! A node that began again, and may have forgotten a change that it led and others know.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::VecDeque;

use super::laggards::{Said, VERSION, says};
use super::*;
use crate::ring::hash::Token;
use crate::sorted::SortedSet;
use crate::store::model::quorum::Sizes;
use crate::store::model::settings::Setting;
use crate::store::protocol::layout::{ChangeError, Lead};

pub(super) const NODES: u32 = 3;
/// Messages that a change of three nodes takes at most.
const MESSAGES_MAX: usize = 1_000;

/// What was said by whom to whom, and is on its way.
pub(super) type OnTheWay = VecDeque<(u32, u32, Membership)>;

/// Nodes of which the first began again.
pub(super) fn cluster() -> Vec<Node> {
    let mut nodes: Vec<_> = (0..NODES).map(|id| node(id, NODES)).collect();
    nodes[0].inquiry = Inquiry::Due;
    nodes
}

fn other_r(r: u32) -> Arc<MembershipChange> {
    let sizes = Sizes {
        r,
        ..SETTINGS.sizes()
    };
    Arc::new(MembershipChange {
        sizes: Some(sizes),
        ..MembershipChange::default()
    })
}

pub(super) fn without(node: u32) -> Arc<MembershipChange> {
    Arc::new(MembershipChange {
        remove: vec![NodeId(node)],
        ..MembershipChange::default()
    })
}

/// The second node passes an operator's wish on to the first.
pub(super) fn wanted(wish: Arc<MembershipChange>) -> OnTheWay {
    OnTheWay::from([(1, 0, Membership::Wanted(wish))])
}

/// Lets all that is said arrive, but for what is stopped; all of it, in order.
pub(super) fn talk(
    nodes: &mut [Node],
    mut way: OnTheWay,
    stops: impl Fn(u32, u32, &Membership) -> bool,
) -> OnTheWay {
    let mut all = OnTheWay::new();
    for _ in 0..MESSAGES_MAX {
        let Some((by, to, message)) = way.pop_front() else {
            return all;
        };
        all.push_back((by, to, message.clone()));
        if !stops(by, to, &message) {
            let arrives = from(by, Message::Membership(message));
            note(to, says(&mut nodes[to as usize], arrives), &mut way);
        }
    }
    panic!("they never come to an end: {way:?}");
}

pub(super) fn note(by: u32, said: Said, way: &mut OnTheWay) {
    way.extend(said.into_iter().map(|(to, message)| (by, to, message)));
}

/// Another R is announced to nobody but the second node, and the disk of the first forgets it.
fn forgotten() -> Vec<Node> {
    let mut nodes = cluster();
    let stops = |by, to, said: &Membership| {
        by != 0 && to == 0 && matches!(said, Membership::TakenUp(_)) || to == 2 && !is_inquiry(said)
    };
    talk(&mut nodes, wanted(other_r(3)), stops);
    assert!(nodes[1].layout().and_then(Layout::change).is_some());
    nodes[0] = cluster().swap_remove(0);
    nodes
}

const fn is_inquiry(said: &Membership) -> bool {
    matches!(said, Membership::Inquire { .. } | Membership::Known { .. })
}

fn refusals(said: &OnTheWay) -> Vec<ChangeError> {
    let refused = said.iter().filter_map(|said| match said {
        (0, 1, Membership::Refused(reason)) => Some(reason.clone()),
        _ => None,
    });
    refused.collect()
}

fn r_of(node: &Node) -> (u64, u32) {
    let layout = node.layout().unwrap();
    (layout.stage().version, layout.placement().sizes.r)
}

#[test]
fn it_asks_everyone_once_before_it_plans() {
    let mut nodes = cluster();
    let said = talk(&mut nodes, wanted(other_r(3)), |_, _, _| false);
    let place = |what: fn(&Membership) -> bool| said.iter().position(|(_, _, said)| what(said));
    let announced = place(|said| matches!(said, Membership::Announce(_))).unwrap();
    let asked = said.range(..announced);
    let known = asked.filter(|(_, _, said)| matches!(said, Membership::Known { .. }));
    assert_eq!(known.count(), 2, "{said:?}");
    assert!(nodes.iter().all(|node| r_of(node) == (VERSION, 3)));
    let said = talk(&mut nodes, wanted(other_r(1)), |_, _, _| false);
    assert!(!said.iter().any(|(_, _, said)| is_inquiry(said)));
    assert!(nodes.iter().all(|node| r_of(node) == (VERSION + 1, 1)));
}

#[test]
fn who_has_forgotten_a_change_that_others_know_plans_no_other() {
    let mut nodes = forgotten();
    let said = talk(&mut nodes, wanted(without(2)), |_, _, _| false);
    let (version, known_by) = (VERSION, NodeId(1));
    assert_eq!(refusals(&said), [ChangeError::Behind { version, known_by }]);
    assert_eq!(r_of(&nodes[0]), (VERSION - 1, SETTINGS.r));
    // The way out: another one leads on.
    let mut way = OnTheWay::new();
    let lead_on = Input::TakeOver([].into());
    note(1, says(&mut nodes[1], lead_on), &mut way);
    talk(&mut nodes, way, |_, _, _| false);
    assert!(nodes.iter().all(|node| r_of(node) == (VERSION, SETTINGS.r)));
}

#[test]
fn who_has_forgotten_a_layout_is_told_it() {
    let mut nodes = cluster();
    talk(&mut nodes, wanted(other_r(3)), |_, _, _| false);
    nodes[0] = cluster().swap_remove(0);
    let said = talk(&mut nodes, wanted(without(2)), |_, _, _| false);
    assert!(nodes[..2].iter().all(|node| r_of(node) == (VERSION + 1, 3)));
    let mut announced = said.iter().filter_map(|(_, _, said)| match said {
        Membership::Announce(change) => Some(change.version),
        _ => None,
    });
    assert!(announced.all(|version| version == VERSION + 1), "{said:?}");
}

#[test]
fn one_number_that_is_wished_for_leaves_what_was_forgotten_of_the_others() {
    let mut nodes = cluster();
    talk(&mut nodes, wanted(other_r(3)), |_, _, _| false);
    nodes[0] = cluster().swap_remove(0);
    let before = nodes[0].settings().request_deadline;
    let deadline = before.as_millis() as u64 + 1;
    let wish = [(Setting::W, 3), (Setting::RequestDeadline, deadline)];
    let mut way = OnTheWay::new();
    note(
        0,
        says(&mut nodes[0], Input::Settings(wish.into())),
        &mut way,
    );
    assert_eq!(
        nodes[0].settings().request_deadline,
        before,
        "all of it waits"
    );
    let said = talk(&mut nodes, way, |_, _, _| false);
    let planned = said.iter().filter_map(|(_, _, said)| match said {
        Membership::Announce(change) => Some((change.version, change.after.sizes)),
        _ => None,
    });
    let sizes = Sizes {
        r: 3,
        w: 3,
        ..SETTINGS.sizes()
    };
    let planned: Vec<_> = planned.collect();
    assert!(!planned.is_empty(), "{:?}", nodes[0].inquiry);
    assert!(
        planned
            .iter()
            .all(|planned| *planned == (VERSION + 1, sizes)),
        "{planned:?}"
    );
    assert!(nodes[0].settings().request_deadline > before);
}

#[test]
fn a_wish_that_waits_can_be_taken_back() {
    let mut nodes = cluster();
    talk(&mut nodes, wanted(other_r(3)), |_, to, _| to == 2);
    let mut way = OnTheWay::new();
    note(0, says(&mut nodes[0], Input::Withdraw([].into())), &mut way);
    assert_eq!(refusals(&way), [ChangeError::TakenBack]);
    assert!(says(&mut nodes[0], Input::Timer(TimerId::Inquiry)).is_empty());
}

#[test]
fn who_does_not_answer_is_asked_again_and_then_the_wish_is_refused() {
    let mut nodes = cluster();
    let is_deaf = |_, to: u32, _: &Membership| to == 2;
    talk(&mut nodes, wanted(other_r(3)), is_deaf);
    let said = talk(&mut nodes, wanted(other_r(1)), is_deaf);
    assert_eq!(refusals(&said), [ChangeError::AnotherWaits]);
    let lost = Arc::new(MembershipChange {
        lost: vec![NodeId(2)],
        ..MembershipChange::default()
    });
    let said = talk(&mut nodes.clone(), wanted(lost), is_deaf);
    assert_eq!(refusals(&said), [ChangeError::TakenBack]);
    assert!(
        said.iter()
            .any(|(_, _, said)| matches!(said, Membership::Announce(_)))
    );
    let said = says(&mut nodes[0], Input::Timer(TimerId::Inquiry));
    assert!(matches!(said[..], [(2, Membership::Inquire { .. })]));
    let mut way = OnTheWay::new();
    note(
        0,
        says(&mut nodes[0], Input::Timer(TimerId::Inquiry)),
        &mut way,
    );
    assert_eq!(refusals(&way), [ChangeError::Unheard(NodeId(2))]);
    talk(&mut nodes, wanted(other_r(3)), |_, _, _| false);
    assert!(nodes.iter().all(|node| r_of(node) == (VERSION, 3)));
}

#[test]
fn the_lost_are_not_asked_and_answers_to_an_earlier_life_do_not_count() {
    let mut nodes = cluster();
    let lost = Arc::new(MembershipChange {
        lost: vec![NodeId(2)],
        ..MembershipChange::default()
    });
    let said = says(&mut nodes[0], Input::Admin(lost));
    let [(1, Membership::Inquire { life, .. })] = said[..] else {
        panic!("it asks who is left: {said:?}");
    };
    let stage = nodes[1].layout().map(Layout::stage);
    let known = |life| from(1, Message::Membership(Membership::Known { life, stage }));
    assert!(says(&mut nodes[0], known(life + 1)).is_empty());
    let said = says(&mut nodes[0], known(life));
    assert!(
        matches!(said[..], [(1, Membership::Announce(_))]),
        "{said:?}"
    );
}

#[test]
fn who_has_forgotten_that_it_leads_on_hears_it_from_its_followers() {
    let mut nodes = cluster();
    let is_lost =
        |by, to, said: &Membership| by != 0 && to == 0 && matches!(said, Membership::TakenUp(_));
    talk(&mut nodes, wanted(other_r(3)), is_lost);
    let mut way = OnTheWay::new();
    let lead_on = Input::TakeOver([].into());
    note(1, says(&mut nodes[1], lead_on), &mut way);
    talk(&mut nodes, way, |_, to, _| to == 0);
    let lead = nodes[2].layout().and_then(Layout::lead).unwrap();
    assert_eq!((lead.term, lead.leader), (1, NodeId(1)));
    nodes[1] = cluster().swap_remove(1);
    let mut way = OnTheWay::new();
    let asks_again = Input::Timer(TimerId::Step);
    note(0, says(&mut nodes[0], asks_again), &mut way);
    talk(&mut nodes, way, |_, _, _| false);
    assert!(nodes.iter().all(|node| r_of(node) == (VERSION, SETTINGS.r)));
}

#[test]
fn of_two_changes_to_one_version_the_second_is_not_taken() {
    let mut nodes = forgotten();
    let before = nodes[0].layout().unwrap().placement().clone();
    let other = Change::plan(VERSION, NodeId(0), before, &without(2)).unwrap();
    let announce = Membership::Announce(Arc::new(other));
    let said = talk(&mut nodes, [(0, 1, announce)].into(), |_, _, _| false);
    assert_eq!(said.len(), 1, "nobody says a word to it: {said:?}");
}

/// Its announcement came late, and nobody else had taken it up.
#[test]
fn a_change_whose_leader_is_lost_is_given_up_for_the_next_one_to_that_version() {
    for is_withdrawn in [false, true] {
        let mut nodes = forgotten();
        let before = nodes[2].layout().unwrap().placement().clone();
        if is_withdrawn {
            let given_up = nodes[1].layout().unwrap();
            let lead = given_up.lead().unwrap().clone();
            let withdrawn = Membership::Withdraw(given_up.change().unwrap().clone(), lead);
            says(&mut nodes[1], from(0, Message::Membership(withdrawn)));
            let step = nodes[1].layout().unwrap().stage().step;
            assert_eq!(step, Step::Withdrawn);
        }
        let lost = MembershipChange {
            lost: vec![NodeId(0)],
            ..MembershipChange::default()
        };
        let next = Arc::new(Change::plan(VERSION, NodeId(2), before, &lost).unwrap());
        let lead = Lead {
            term: 1,
            leader: NodeId(2),
            lost: SortedSet::new(),
        };
        let hears = |said| {
            let said = says(&mut nodes[1].clone(), from(2, Message::Membership(said)));
            said.into_iter().map(|(_, said)| said).collect::<Vec<_>>()
        };
        let said = hears(Membership::Announce(next.clone()));
        let [Membership::TakenUp(taken_up)] = &said[..] else {
            panic!("it takes up the next one: {said:?}");
        };
        assert!(taken_up.is_same(&next));
        // Its announcement may be lost, and the next one no more wanted, or led by another.
        let said = hears(Membership::Withdraw(next.clone(), lead.clone()));
        let withdrawn = |said: &Membership| matches!(said, Membership::Taken(stage) if stage.step == Step::Withdrawn);
        assert!(said.iter().any(withdrawn), "{said:?}");
        let said = hears(Membership::Lead(next.clone(), lead));
        assert!(
            matches!(said[..], [Membership::Follows { step: None, .. }]),
            "{said:?}"
        );
    }
}

#[test]
fn who_leads_on_what_its_leader_has_forgotten_is_followed_by_nobody_in_the_next_change() {
    let mut nodes = forgotten();
    let before = nodes[0].layout().unwrap().placement().clone();
    let next = Arc::new(Change::plan(VERSION, NodeId(0), before, &other_r(1)).unwrap());
    says(
        &mut nodes[2],
        from(0, Message::Membership(Membership::Announce(next))),
    );
    let mut way = OnTheWay::new();
    let lead_on = Input::TakeOver([].into());
    note(1, says(&mut nodes[1], lead_on), &mut way);
    let said = talk(&mut nodes, way, |_, to, _| to == 0);
    let follows = |(by, _, said): &(u32, u32, Membership)| {
        *by == 2 && matches!(said, Membership::Follows { .. })
    };
    assert!(!said.iter().any(follows), "{said:?}");
    let lead = nodes[2].layout().and_then(Layout::lead).unwrap();
    assert_eq!((lead.term, lead.leader), (0, NodeId(0)));
}

#[test]
fn who_took_up_what_its_leader_has_forgotten_does_not_count_for_the_next_change() {
    let mut nodes = cluster();
    let is_announced =
        |_, to: u32, said: &Membership| to != 0 && matches!(said, Membership::Announce(_));
    let mut late = talk(&mut nodes, wanted(other_r(3)), is_announced);
    late.retain(|(by, to, said)| *to == 2 && is_announced(*by, *to, said));
    assert_eq!(late.len(), 1, "{late:?}");
    nodes[0] = cluster().swap_remove(0);
    // What was said in the earlier life comes first.
    let is_third = |by, to, said: &Membership| to == 2 && is_announced(by, to, said);
    talk(&mut nodes, wanted(other_r(1)), is_third);
    talk(&mut nodes, late, |_, _, _| false);
    let mut way = OnTheWay::new();
    let asks_again = Input::Timer(TimerId::Step);
    note(0, says(&mut nodes[0], asks_again), &mut way);
    talk(&mut nodes, way, |_, _, _| false);
    let step_of = |node: &Node| node.layout().unwrap().stage().step;
    assert!(nodes.iter().all(|node| step_of(node) == Step::Announced));
    // The way out: it is withdrawn without that node, which hears how it ended.
    let mut way = OnTheWay::new();
    let withdraw = Input::Withdraw([NodeId(2)].into());
    note(0, says(&mut nodes[0], withdraw), &mut way);
    talk(&mut nodes, way, |_, _, _| false);
    let settled = nodes[1].layout().unwrap();
    let in_force = Membership::InForce {
        version: settled.stage().version,
        placement: settled.placement().clone(),
        led_by: settled.ended_by(),
    };
    talk(&mut nodes, [(1, 2, in_force)].into(), |_, _, _| false);
    assert!(nodes.iter().all(|node| step_of(node) == Step::Released));
    assert!(nodes.iter().all(|node| r_of(node) == (VERSION, SETTINGS.r)));
}

/// A node that finds damage is another actor from then on, but what it keeps for others it goes on to name
/// as before: a dot given twice there would stand for two writes.
#[test]
fn a_hint_has_no_dot_twice_when_damage_is_found_between() {
    let mut node = node(1, 5);
    let key = key_of(1, 5, false);
    let names = |node: &mut Node, number, read: &Siblings| {
        let mut message = write(key.clone(), 1);
        let Message::Write {
            request,
            write,
            place,
            life,
            ..
        } = &mut message
        else {
            unreachable!("it is a write");
        };
        (request.number, *place) = (number, Some(NodeId(0)));
        *life = node.replica.life();
        Arc::make_mut(write).context = read.context();
        handle(node, from(2, message));
        let said = handle(node, Input::Sync);
        let [(_, Message::Written { siblings, .. })] = sends(&said)[..] else {
            panic!("{said:?}");
        };
        siblings.clone()
    };
    let first = names(&mut node, 1, &Siblings::default());
    let first = names(&mut node, 2, &first);
    let mut effects = Vec::new();
    let mut zeros = || 0;
    let mut out = Outbox::new(NodeId(1), Instant::ZERO, &mut zeros, &mut effects);
    let everything = RangeSet::from(TokenRange::whole(Token(0)));
    node.replica.has_forgotten_copies(&everything, &mut out);
    let second = names(&mut node, 3, &first);
    assert_ne!(first.versions()[0].dot, second.versions()[0].dot);
    let mut bytes = Vec::new();
    second.encode(&mut bytes);
    assert_eq!(Siblings::decode(&bytes), Ok(second));
}

/// Its leader's disk has lost how a change ended, and it begins with it again: who said yes would leave it
/// alone with that.
#[test]
fn a_change_that_is_over_is_not_taken_up_again() {
    let mut node = node(1, 3);
    let layout = node.layout().unwrap();
    let (version, before) = (layout.stage().version, layout.placement().clone());
    let wanted = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    let change = Change::plan(version, NodeId(0), before, &wanted).unwrap();
    let announce = Membership::Announce(Arc::new(change));
    let effects = handle(&mut node, from(0, Message::Membership(announce)));
    assert!(matches!(
        sends(&effects)[..],
        [(&NodeId(0), Message::Membership(Membership::InForce { .. }))]
    ));
}

/// Its disk is empty, and what it takes goes when it hears of the change by which that becomes its own:
/// whoever wrote it may count on this copy.
#[test]
fn what_a_wiped_node_took_of_a_change_that_it_had_not_heard_of_it_fetches() {
    let before = node(1, 5).layout().unwrap().placement().clone();
    let change = Arc::new(Change::plan(VERSION, NodeId(0), before, &without(4)).unwrap());
    let gains = &change.gains[&NodeId(1)];
    let gained = (0..).map(key).find(|key| gains.contains(key.token()));
    let gained = gained.unwrap();
    for took in [false, true] {
        let mut node = Node::joining(NodeId(1), SETTINGS);
        if took {
            let step = Step::Announced;
            let version = VERSION;
            let copy = Message::Replicate {
                request: RequestId::default(),
                stage: Stage { version, step },
                key: gained.clone(),
                siblings: Siblings::loaded(Value::new(b"1").unwrap()),
                place: None,
            };
            let said = says(&mut node, from(2, copy));
            assert!(said.is_empty(), "it does not decline: {said:?}");
        }
        let announce = Membership::Announce(change.clone());
        says(&mut node, from(0, Message::Membership(announce)));
        assert_eq!(node.replica.damaged().contains(gained.token()), took);
    }
}
