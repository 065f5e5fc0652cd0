//! The predicates that the model checker evaluates in each reachable state.

use ringlab_core::store::model::version::{Dot, Siblings};

use super::state::{Read, System, Write};

/// Checks Q1: unless a fallback was involved, a completed read returns every write acknowledged
/// before it began, or a successor of that write.
pub(crate) fn is_regular(system: &System) -> bool {
    let reads = system.reads().filter(|read| !read.was_sloppy);
    reads
        .flat_map(|read| missed_by(system, read))
        .all(|write| write.was_sloppy)
}

/// Returns whether a read missed a write acknowledged before it began.
pub(crate) fn has_stale_read(system: &System) -> bool {
    let mut missed = system.reads().flat_map(|read| missed_by(system, read));
    missed.next().is_some()
}

/// Returns whether a read returned a write that was reported as failed.
pub(crate) fn reads_failed_write(system: &System) -> bool {
    let failed = system.writes().filter(|write| write.has_failed);
    let mut failed = failed.filter_map(|write| write.dot);
    let returned = |dot| {
        let mut reads = system.reads().filter_map(|read| read.returned.as_ref());
        reads.any(|returned| returned.contains(&dot))
    };
    failed.any(returned)
}

/// Iterates over the writes that a completed read should have returned but did not.
fn missed_by<'a>(system: &'a System, read: &'a Read) -> impl Iterator<Item = &'a Write> {
    let returned = read.returned.as_deref();
    system.writes().filter(move |write| {
        let dot = write.dot.filter(|dot| read.acknowledged.contains(dot));
        dot.is_some_and(|dot| returned.is_some_and(|returned| !is_covered(system, dot, returned)))
    })
}

/// Returns whether `returned` contains `dot` or one of its transitive successors.
fn is_covered(system: &System, dot: Dot, returned: &[Dot]) -> bool {
    returned.contains(&dot) || successors(system, dot).any(|dot| is_covered(system, dot, returned))
}

/// Checks that every acknowledged write, or a successor, is stored on `w` nodes.
pub(crate) fn acknowledged_is_stored(system: &System, w: u32) -> bool {
    acknowledged(system).all(|dot| {
        let has = |record: &Siblings| record.knows(dot);
        system.records().filter(has).count() as u32 >= w
    })
}

/// Checks that merging all replicas yields every acknowledged write or a successor.
pub(crate) fn no_lost_update(system: &System) -> bool {
    let mut merged = Siblings::default();
    for record in system.records() {
        merged.join(&record);
    }
    let stored: Vec<Dot> = merged
        .versions()
        .iter()
        .map(|version| version.dot)
        .collect();
    acknowledged(system).all(|dot| is_covered(system, dot, &stored))
}

fn acknowledged(system: &System) -> impl Iterator<Item = Dot> {
    let writes = system.writes().filter(|write| write.is_acknowledged);
    writes.filter_map(|write| write.dot)
}

/// Iterates over the writes whose client had read `dot`.
fn successors(system: &System, dot: Dot) -> impl Iterator<Item = Dot> {
    let follows = move |write: &&Write| write.read.contains(&dot);
    system
        .writes()
        .filter(follows)
        .filter_map(|write| write.dot)
}
