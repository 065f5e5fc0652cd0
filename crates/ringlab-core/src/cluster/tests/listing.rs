//! A listing gives what a server's plan would make of the same nodes.

use proptest::prelude::*;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::programs::{Program, programs};
use super::three;
use crate::kv::{Code, Entry, ListOptions, Page, Result};
use crate::property::holds;
use crate::ring::NodeId;
use crate::store::api::{IndexRequest, OrderedPlan};
use crate::store::storage::Wait;
use crate::{Cluster, Node};

/// Reads a page as a server does whose peers are the nodes from `first_peer` on.
fn planned_page(cluster: &Cluster, options: ListOptions, first_peer: u32) -> Result<Page> {
    let ask = |id: NodeId, request: IndexRequest| {
        let node = cluster.driver.nodes().get(&id)?;
        match id.0 < first_peer {
            true => request.read(node, Wait::Allowed).unwrap(),
            false => request.read_for_peer(node).unwrap().map(Into::into),
        }
    };
    let mut listing = options.into_listing()?;
    loop {
        let plan = OrderedPlan::new(listing.scan(), cluster.version, &cluster.placement)?;
        let page = plan.run(cluster.presentation(), ask)?;
        if !listing.add(page) {
            return Ok(listing.into());
        }
    }
}

fn all_pages(
    mut options: ListOptions,
    read: impl Fn(ListOptions) -> Result<Page>,
) -> Result<Vec<Entry>, Code> {
    let mut entries = Vec::new();
    loop {
        let page = read(options.clone()).map_err(|error| error.code())?;
        entries.extend(page.entries);
        match page.cursor {
            Some(cursor) => options = options.cursor(cursor),
            None => return Ok(entries),
        }
    }
}

fn compare(cluster: &Cluster, options: &ListOptions) -> Result<(), TestCaseError> {
    let listed = all_pages(options.clone(), |options| cluster.list_page(options));
    for first_peer in [1, u32::MAX] {
        let planned = all_pages(options.clone(), |it| planned_page(cluster, it, first_peer));
        prop_assert_eq!(&listed, &planned, "{:?}", options);
    }
    Ok(())
}

fn compare_after_each_call(program: Program) -> Result<(), TestCaseError> {
    let all = ListOptions::new;
    let listings = [
        all(),
        all().limit(1).r(1),
        all().limit(2).reverse(),
        all().start([1]).end([4]).r(3),
    ];
    let mut session = program.start();
    // A clone that lives on makes the cluster keep its changes to the index apart.
    let mut _clone = None;
    for (index, call) in program.calls.iter().enumerate() {
        session.call(call);
        compare(&session.cluster, &listings[index % listings.len()])?;
        if index % 20 == 10 {
            _clone = Some(session.cluster.clone());
        }
    }
    Ok(())
}

#[test]
fn a_few_programs_list_the_same_entries() {
    holds(
        "cluster::tests::listing",
        8,
        programs(),
        compare_after_each_call,
    );
}

#[test]
#[ignore = "long campaign"]
fn many_programs_list_the_same_entries() {
    holds(
        "cluster::tests::listing",
        1_000,
        programs(),
        compare_after_each_call,
    );
}

#[test]
fn a_node_without_weight_hides_no_keys() {
    for n in 1..=3 {
        let builder = three().node(Node::named("idle").weight(0.0)).node("e");
        let mut cluster = builder
            .setting("n", n)
            .setting("r", 1)
            .setting("w", n)
            .build()
            .unwrap();
        for key in 0..60 {
            cluster.put([key], "").unwrap();
        }
        assert_eq!(cluster.list("").unwrap().len(), 60);
        compare(&cluster, &ListOptions::new().reverse().limit(7)).unwrap();
    }
}

#[test]
fn a_page_of_large_values_ends_early() {
    let mut cluster = three().build().unwrap();
    for key in 0..5 {
        cluster.put([key], vec![0; 400_000]).unwrap();
    }
    let page = cluster.list_page(ListOptions::new()).unwrap();
    assert!(page.entries.len() == 3 && page.cursor.is_some());
}
