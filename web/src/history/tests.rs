//! Checks what the results say. `random` compares their figures with the nodes' disks.

mod random;

use std::sync::Arc;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    Command, DatasetSpec, Fault, KeySource, NewNode, Setting, Shape, fair_shares,
};
use ringlab_sim::internal::lab::protocol::{Control, TimedAction};

use super::{Change, Placement, Progress, ribbons};
use crate::setup::{first_visit, keep_copies};
use crate::tests::Page;
use crate::views::cluster::history::{latest, pending};

const NODE: NodeId = NodeId(1);

fn open(keys: u32) -> Page {
    let mut link = first_visit().0;
    link.workload.rate = 0;
    link.spec.keys = match keys {
        0 => KeySource::none(),
        _ => KeySource::Generated(DatasetSpec {
            shape: Shape::Sequential,
            keys,
            seed: 1,
        }),
    };
    Page::open(link)
}

fn add() -> Command {
    Command::Add(vec![NewNode::default()])
}

fn last(page: &Page) -> Change<'_> {
    Change::last(page.state.entries()).expect("an action")
}

/// Takes an action, and checks that its result has each of `phrases`.
#[track_caller]
fn says(page: &mut Page, control: impl Into<Control>, phrases: &[&str]) {
    page.send(control, 8_000);
    let summary = last(page).summary(last(page).progress(pending(&page.state)));
    let named = String::from_iter(
        summary
            .named
            .iter()
            .map(|it| format!("{} {}. ", it.keys.join(", "), it.predicate)),
    );
    let text = format!(
        "{}. {named}{} ({})",
        summary.headline, summary.sentence, summary.entry.1
    );
    println!("{text}");
    assert!(phrases.iter().all(|it| text.contains(it)), "{text}");
}

#[test]
fn each_kind_of_action_has_its_own_words() {
    let page = &mut open(300);
    says(
        page,
        Fault::Crash(NODE),
        &["keys unreadable", "until node1 is back"],
    );
    says(
        page,
        Command::Replace(vec![NODE]),
        &["keys lost", "no other node had a copy"],
    );
    says(page, Control::Undo { keep: 0 }, &["Crash node1"]);
    says(
        page,
        Fault::Restart(NODE),
        &["readable again", "none changes its owner"],
    );
    says(page, add(), &["keys moved", "Adding node5"]);
    says(
        page,
        add(),
        &["node6 got less than its fair share, by chance"],
    );
    says(
        page,
        Command::VirtualNodes(64),
        &["More even", "with 64 virtual nodes", "(moved)"],
    );
    says(page, keep_copies(3), &["600 copies made", "both go on"]);
    assert_eq!(page.state.frame.undoable.as_deref(), Some("Keep 3 copies"));
    says(
        page,
        add(),
        &[
            "copies moved",
            "changed the primary of",
            "took from all 6 nodes, because its virtual nodes are scattered",
        ],
    );
    says(
        page,
        Fault::Wipe(NODE),
        &[
            "keys short of copies",
            "restarted and refilled",
            "(short of copies)",
        ],
    );
    says(
        page,
        Fault::Restart(NODE),
        &["fully copied again", "the other replicas refilled"],
    );
}

#[test]
fn a_failure_gives_its_cause_and_a_remedy() {
    let page = &mut open(100);
    says(page, keep_copies(2), &["a read needs 1 and a write 2"]);
    says(
        page,
        Fault::Crash(NODE),
        &["keys unwritable", "both copies", "Keeping 3 copies"],
    );
    says(
        page,
        Fault::Crash(NodeId(3)),
        &["keys unreadable", "are unwritable", "5 copies on 5 nodes"],
    );
    says(page, Fault::Heal, &["readable again"]);
    says(
        page,
        Command::Set(vec![(Setting::N, 3), (Setting::W, 3)]),
        &["stops writes"],
    );
    says(page, Fault::Pause(NODE), &["all 3 copies", "R and W of 2"]);
    says(page, Fault::Heal, &["writable again"]);
}

#[test]
fn a_change_that_waits_or_copies_nothing_says_why() {
    let page = &mut open(100);
    says(
        page,
        Command::Reweight(NODE, "1.1".parse().unwrap()),
        &["No keys moved", "whole virtual nodes"],
    );
    says(
        page,
        Command::Rezone(NODE, "z".parse().unwrap()),
        &["zones matter only"],
    );
    says(page, keep_copies(4), &["300 copies made"]);
    says(page, keep_copies(5), &["No copies made", "need 5 nodes"]);
    says(
        page,
        Command::VirtualNodes(2),
        &["Just as even", "Every node holds every key"],
    );
    says(
        page,
        Command::Remove(vec![NodeId(4)]),
        &["100 copies deleted", "already has every key"],
    );
    page.send(Fault::Crash(NODE), 0);
    says(
        page,
        add(),
        &["100 copies to make", "is waiting", "(waiting)"],
    );
    says(&mut open(0), add(), &["there are no keys"]);
}

#[test]
fn the_survivors_supply_the_share_of_a_dead_node() {
    for (fault, command, phrase) in [
        (
            Fault::Wipe(NODE),
            Command::Remove(vec![NODE]),
            "node1 was empty, so",
        ),
        (
            Fault::Crash(NODE),
            Command::Remove(vec![NODE]),
            "node1 was down, so",
        ),
        (
            Fault::Crash(NODE),
            Command::Replace(vec![NODE]),
            "The old node1 was down, so",
        ),
    ] {
        let page = &mut open(300);
        page.send(keep_copies(3), 1_000);
        page.send(fault, 0);
        says(
            page,
            command,
            &["copies made", phrase, "came from the surviving replicas"],
        );
        let change = last(page);
        let given = change.after.held.ring.flows.iter();
        assert!(
            given
                .map(|it| change.describe(it))
                .all(|it| it.starts_with("node1’s share →"))
        );
        let sent: u64 = change.supplied().iter().map(|it| it.keys).sum();
        assert_eq!(sent, 2 * change.copies_from_dead());
    }
}

#[test]
fn a_refill_has_a_ribbon_from_each_giver() {
    for (copies, givers) in [(2, "node3 and node4"), (3, "node2, node3 and node4")] {
        let page = &mut open(300);
        page.send(keep_copies(copies), 1_000);
        page.send(Fault::Wipe(NODE), 0);
        says(page, Fault::Restart(NODE), &[&format!("{givers} refilled")]);
        let (change, held) = (last(page), page.rows()[0].held.keys);
        let sent: u64 = change.supplied().iter().map(|it| it.keys).sum();
        assert_eq!(sent, u64::from(copies - 1) * held);

        let mut ribbons = ribbons::of(change, Placement::Ring);
        ribbons.retain(|ribbon| ribbon.right.members.start == 0);
        assert!(
            ribbons
                .into_iter()
                .map(|it| it.flow)
                .eq(change.supplied().into_iter().map(Some))
        );
    }
}

#[test]
fn a_node_that_was_only_waited_for_hands_its_own_copies_over() {
    let page = &mut open_words();
    page.send(keep_copies(2), 1_000);
    page.send(Fault::Crash(NODE), 0);
    says(page, add(), &["will move from node1 to node5"]);
}

#[test]
fn only_virtual_nodes_are_blamed_for_taking_from_everyone() {
    let page = &mut open(300);
    page.send(keep_copies(3), 1_000);
    page.send(add(), 1_000);
    assert!(
        !last(page)
            .summary(Progress::Done)
            .sentence
            .contains("virtual")
    );
    page.send(keep_copies(1), 1_000);
    page.send(Command::VirtualNodes(64), 0);
    says(
        page,
        add(),
        &["node6 took from all 5 nodes, because its virtual nodes are scattered."],
    );
    says(
        page,
        Command::Remove(vec![NODE]),
        &["node1 gave to all 5 nodes, because"],
    );
}

#[test]
fn a_few_keys_move_by_name() {
    let (page, mut keys) = (&mut open(0), KeyspaceBuilder::new(3));
    for key in ["lychee", "apple", "guava"] {
        keys.push(key.as_bytes(), 1, None).unwrap();
    }
    page.lab.load(KeySource::Sample, Arc::new(keys.finish()));
    says(page, add(), &["guava, lychee moved from node4 to node5."]);
    says(page, add(), &["no key hashes into"]);
}

fn open_words() -> Page {
    let mut link = first_visit().0;
    link.workload.rate = 0;
    link.spec.keys = KeySource::words();
    Page::open(link)
}

#[test]
fn with_few_keys_the_ring_decides_the_balance() {
    for copies in 1..=3 {
        let page = &mut open_words();
        page.send(keep_copies(copies), 1_000);
        says(
            page,
            Command::VirtualNodes(128),
            &["More even", "share of the ring", "only 12 keys"],
        );
    }
}

#[test]
fn the_result_follows_a_join_that_a_restart_lets_go_on() {
    let page = &mut open_words();
    page.send(Fault::Crash(NODE), 0);
    says(page, add(), &["guava, lychee will move", "is waiting"]);
    page.send(Fault::Restart(NODE), 8_000);
    assert_eq!(
        latest(page.state.entries(), &page.state).unwrap().label(),
        "Add node5"
    );
    page.send(Fault::Crash(NODE), 0);
    page.send(Fault::Restart(NODE), 8_000);
    assert_eq!(
        latest(page.state.entries(), &page.state).unwrap().label(),
        "Restart node1"
    );
}

#[test]
fn each_loss_names_its_own_keys() {
    let page = &mut open_words();
    says(
        page,
        Fault::Wipe(NodeId(3)),
        &["lost. apple, plum are gone."],
    );
    says(
        page,
        Fault::Wipe(NodeId(2)),
        &["lost. date, kiwi are gone."],
    );
    assert_eq!(page.state.sample.get().unwrap().lost_names.len(), 4);
}

#[test]
fn a_result_counts_the_names_that_it_has_no_room_for() {
    let page = &mut open(24);
    page.send(keep_copies(3), 1_000);
    assert!(!last(page).drops_copies());
    page.send(add(), 1_000);
    assert!(last(page).drops_copies());
    let summary = last(page).summary(Progress::Done);
    let [brief] = &summary.named_briefly()[..] else {
        panic!("{summary:?}")
    };
    assert!(brief.more > 0);
    assert_eq!(
        brief.keys.len() + brief.more,
        last(page).after.held.named.len()
    );
}

#[test]
fn virtual_nodes_rescue_no_keys_but_a_released_link_still_replays_that() {
    for fault in [
        Fault::Crash(NODE),
        Fault::Pause(NODE),
        Fault::Partition(vec![NODE]),
    ] {
        let mut page = open(100);
        page.send(fault, 0);
        page.send(Command::VirtualNodes(2), 0);
        assert!(page.state.error.as_ref().unwrap().contains("node1"));
        assert_eq!(page.lab.spec().settings.virtual_nodes, 1);

        let mut link = page.lab.link();
        link.actions
            .push(TimedAction::new(link.at, Command::VirtualNodes(2)));
        assert_eq!(Page::open(link).lab.spec().settings.virtual_nodes, 2);
    }
}

#[test]
fn no_fair_share_exceeds_one_copy_of_every_key() {
    let shares = fair_shares(&[100.0, 10.0, 3.0, 1.0, 0.0], 3);
    assert!(
        shares
            .iter()
            .map(|it| (it * 12.0).round())
            .eq([4.0, 4.0, 3.0, 1.0, 0.0])
    );
}
