//! A directory opens only as the node, cluster and format that it records.

use std::fs;

use ringlab_core::internal::node::Identity;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::node::{Node, StartError, StartOptions};

use crate::directories::{Directories, Files, files, fixture};

/// Returns why the directory of node 1 is refused, and checks that it is unchanged.
fn refusal(dirs: &mut Directories, edit: impl FnOnce(&mut StartOptions)) -> StartError {
    dirs.stop(1);
    let (before, mut options) = (files(dirs.path(1)), dirs.options(1));
    edit(&mut options);
    let error = Node::recover(&options, Settings::DEFAULT, dirs.disk(1)).unwrap_err();
    assert_eq!(files(dirs.path(1)), before);
    error
}

#[test]
fn other_node_or_cluster_is_refused() {
    let mut dirs = Directories::create(2, &[]);
    dirs.put(1, "cart", "tea");
    let (expected, found) = (NodeId(2), NodeId(1));
    let error = refusal(&mut dirs, |options| options.node = expected);
    assert_eq!(error, StartError::WrongNode { expected, found });
    let (expected, found) = (ClusterId(8), ClusterId(7));
    let error = refusal(&mut dirs, |options| options.cluster = expected);
    assert_eq!(error, StartError::WrongCluster { expected, found });
}

#[test]
fn newer_format_or_corrupt_identity_is_refused() {
    let mut dirs = Directories::create(1, &[]);
    for (text, expected) in [
        ("ringlab-format 7\nunknown", StartError::NewerFormat(7)),
        ("ringlab-format 2\nnode 1\nclu", StartError::InvalidIdentity),
        ("", StartError::InvalidIdentity),
    ] {
        fs::write(dirs.path(1).join("identity"), text).unwrap();
        assert_eq!(refusal(&mut dirs, |_| {}), expected);
    }
}

#[test]
fn any_changed_byte_of_the_identity_is_corruption() {
    let mut dirs = Directories::create(1, &[]);
    let path = dirs.path(1).join("identity");
    let intact = fs::read(&path).unwrap();
    for index in 0..intact.len() {
        let mut changed = intact.clone();
        changed[index] ^= 1;
        fs::write(&path, changed).unwrap();
        assert_eq!(refusal(&mut dirs, |_| {}), StartError::InvalidIdentity);
    }
}

#[test]
fn used_directory_is_not_formatted() {
    let mut dirs = Directories::create(1, &[]);
    dirs.restart(1);
    let (layout, settings) = (dirs.node(1).layout().unwrap().clone(), Settings::DEFAULT);
    let foreign = Files::from([("node".into(), b"#!/bin/sh".into())]);
    for used in [files(dirs.path(1)), fixture("1719b52/node-1"), foreign] {
        dirs.restore(1, &used);
        let created = Node::create(&dirs.options(1), settings, layout.clone(), dirs.disk(1));
        assert!(matches!(created, Err(StartError::AlreadyUsed(_))));
        assert_eq!(files(dirs.path(1)), used);
    }
}

#[test]
fn v1_directories_are_adopted_only_by_their_owners() {
    let mut dirs = Directories::empty();
    for id in 1..=3 {
        dirs.restore(id, &fixture(&format!("1719b52/node-{id}")));
    }
    for expected in [2, 3, 9].map(NodeId) {
        let found = NodeId(1);
        let error = refusal(&mut dirs, |options| options.node = expected);
        assert_eq!(error, StartError::WrongNode { expected, found });
    }
    (1..=3).for_each(|id| dirs.restart(id));
    dirs.settle();
    assert!((1..=3).all(|id| dirs.node(id).hints() == 0));
    assert_eq!(dirs.get(3, "cart").unwrap(), "coffee,tea");
    dirs.stop(1);
    let identity = Identity::read(&dirs.disk(1).disk).unwrap().unwrap();
    assert_eq!(identity.cluster, Some(ClusterId(7)));
}
