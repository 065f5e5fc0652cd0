//! Opens and creates links, and saves the runs for the tab.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::{Arc, Weak};

use ringlab_core::keyspace::Keyspace;
use ringlab_sim::internal::dataset::packed::{pack, unpack};
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::{FILE_BYTES_MAX, FILE_EXTENSION, Link, LinkError};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::File;

use super::course::{for_student, named};
use super::plan;
use super::planner::ToPlanner;
use super::service::Service;
use super::state::WorkerState;
use super::visits::{Visit, Visits};
use crate::curriculum::address::Address;
use crate::linked::LinkedView;
use crate::setup::{NEW, first_visit};
use crate::wire::keys::own_keys;
use crate::wire::link::{
    Kept, LinkChannel, LinkReply, LinkRequest, Saved, SharedPlan, Shown, Source,
};

#[derive(Default)]
pub(super) struct Links {
    /// The keys that the tab was last given to keep.
    kept: RefCell<Weak<Keyspace>>,
}

impl Links {
    /// Returns the user's keys for the tab to keep, if they are new: their packed form, a space and their name.
    fn new_keys(&self, worker: &WorkerState) -> Option<String> {
        let source = worker.with_lab(|lab| lab.engine().key_source().clone())?;
        let ((label, _), keys) = own_keys(&source).zip(worker.keys())?;
        let is_new = self.kept.replace(Arc::downgrade(&keys)).as_ptr() != Arc::as_ptr(&keys);
        is_new.then(|| pack(&keys).map_or_default(|packed| format!("{packed} {label}")))
    }
}

/// Encodes a link without what only this tab should know about its screen.
fn encode(
    mut link: Link,
    Shown { view, paused }: Shown,
    keys: Option<String>,
) -> Result<String, String> {
    let mut view = LinkedView::parse(&view);
    view.selection.remove_private();
    (link.view, link.paused, link.keys) = (view.to_string(), paused, keys);
    link.key_identity.take_if(|_| link.keys.is_some());
    link.to_fragment().map_err(|error| error.to_string())
}

/// Gives the worker the keys that the tab kept, if `link` needs keys that the worker lacks.
fn restore_keys(worker: &WorkerState, kept: &str, link: &Link) -> Option<()> {
    own_keys(&link.spec.keys).filter(|_| worker.cached_keys(link).is_none())?;
    let (packed, label) = kept.split_once(' ')?;
    let keyspace = unpack(packed)?;
    let (label, keys) = (label.to_owned(), keyspace.total().keys);
    worker.cache_keys(KeySource::Own { label, keys }, Arc::new(keyspace));
    Some(())
}

impl Service for Links {
    type Channel = LinkChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: LinkRequest) {
        match request {
            LinkRequest::Open {
                fragment,
                entry,
                leaving,
                student,
                kept,
            } => {
                if let Some(runs) = &kept.runs {
                    worker.visits.replace(Visits::restore(runs));
                }
                if let Some(shown) = leaving {
                    worker.shown.borrow_mut().1 = shown;
                    worker.leave();
                }
                worker.shown.borrow_mut().0 = entry;
                if let Err(error) = open_entry(worker, entry, &fragment, student, kept) {
                    reject(worker, error.to_string());
                }
            }
            LinkRequest::Save { generation, .. } if !worker.is_showing(generation) => {}
            LinkRequest::Save {
                number,
                entry,
                shown,
                ..
            } => {
                worker.shown.replace((entry, shown.clone()));
                if let Some(visit) = worker.visit() {
                    Self::reply(&LinkReply::Saved(Saved {
                        number,
                        entry,
                        runs: worker.visits.borrow().save(&visit),
                        keys: self.new_keys(worker),
                        fragment: encode(visit.run.link, shown, visit.linked_keys),
                    }));
                }
            }
            LinkRequest::EncodePlan(plan) => {
                if let Some(spec) = worker.spec() {
                    worker.planner.send(ToPlanner::Encode { plan, spec }, None);
                }
            }
            LinkRequest::Share {
                has_keys,
                shown,
                plan,
            } => {
                let keys = worker.keys().filter(|_| has_keys).and_then(|it| pack(&it));
                let run = worker.link().map(|link| encode(link, shown, keys));
                match (run, plan.zip(worker.spec())) {
                    (Some(Ok(run)), Some((plan, spec))) => worker
                        .planner
                        .send(ToPlanner::Share { plan, spec, run }, None),
                    (Some(fragment), _) => Self::reply(&LinkReply::Shared(fragment)),
                    (None, _) => {}
                }
            }
        }
    }
}

/// Opens the run that the tab last showed in a history entry, or else that of the entry's `fragment`.
fn open_entry(
    worker: &Rc<WorkerState>,
    entry: u64,
    fragment: &str,
    student: String,
    kept: Kept,
) -> Result<(), LinkError> {
    let mut visits = worker.visits.borrow_mut();
    let (left, is_timeline_lost) = (visits.take(entry), visits.has_lost(entry));
    let found = visits.find(fragment);
    drop(visits);
    worker.starts_over.set(left.is_none() && fragment == NEW);
    let (mut visit, source, plan) = match (left, found) {
        // The address may lag behind the visit, or still be that of a link that was refused.
        (Some(visit), _) => {
            let plan = plan::link::decode(fragment).ok().and_then(|(plan, _)| plan);
            (visit, Source::Visit, plan)
        }
        (None, Some(visit)) => (visit, Source::Link, None),
        (None, None) if fragment.is_empty() => {
            worker.load_and_open(Visit::new(first_visit().0));
            return Ok(());
        }
        (None, None) => {
            let (link, plan) = decode(fragment)?;
            (Visit::new(link), Source::Link, plan)
        }
    };
    // The time may be later than actions that only the timeline holds.
    if let Some(at) = kept.at.filter(|_| !is_timeline_lost) {
        visit.run.link.at = visit.run.link.at.max(at);
    }
    if let Some(keys) = &kept.keys {
        restore_keys(worker, keys, &visit.run.link);
    }
    if source != Source::Visit {
        visit.run.link = for_student(visit.run.link, student);
    }
    let prefix = plan::link::prefix_of(fragment);
    let plan = plan.filter(|_| kept.plan_prefix.as_deref() != Some(prefix));
    open(worker, visit, source, plan, prefix);
    if is_timeline_lost {
        Links::reply(&LinkReply::TimelineLost);
    }
    Ok(())
}

/// Returns whether a file holds a run that was too long for a link, rather than keys.
pub(super) fn is_run_file(file: &File) -> bool {
    file.name()
        .rsplit_once('.')
        .is_some_and(|(_, extension)| extension == FILE_EXTENSION)
}

pub(super) fn open_file(worker: &Rc<WorkerState>, file: File) {
    if file.size() > FILE_BYTES_MAX as f64 {
        return reject(worker, LinkError::FileTooLarge.to_string());
    }
    let worker = Rc::clone(worker);
    spawn_local(async move {
        let text = JsFuture::from(file.text())
            .await
            .ok()
            .and_then(|text| text.as_string());
        match text.as_deref().map(Link::from_file) {
            Some(Ok(link)) => {
                worker.leave();
                open(&worker, Visit::new(link), Source::File, None, "");
            }
            Some(Err(LinkError::Broken)) => reject(
                &worker,
                format!("the file {} is incomplete or has been changed", file.name()),
            ),
            Some(Err(error)) => reject(&worker, error.to_string()),
            None => reject(
                &worker,
                format!("the browser could not read {}", file.name()),
            ),
        }
    });
}

pub(super) fn decode(fragment: &str) -> Result<(Link, Option<SharedPlan>), LinkError> {
    if let Some(address) = Address::parse(fragment) {
        return Ok((named(address), None));
    }
    let (plan, run) = plan::link::decode(fragment)?;
    Ok((Link::from_fragment(run)?, plan))
}

fn open(
    worker: &Rc<WorkerState>,
    visit: Visit,
    source: Source,
    plan: Option<SharedPlan>,
    plan_prefix: &str,
) {
    let link = &visit.run.link;
    let shown = Shown {
        view: link.view.clone(),
        paused: link.paused,
    };
    worker.shown.borrow_mut().1 = shown.clone();
    Links::reply(&LinkReply::Accepted {
        shown,
        source,
        plan: plan.map(Box::new),
        plan_prefix: plan_prefix.to_owned(),
    });
    if let Some(keys) = visit.linked_keys.as_deref().and_then(unpack) {
        let keys = Arc::new(keys);
        worker.linked_keys.replace(Arc::downgrade(&keys));
        worker.cache_keys(link.spec.keys.clone(), keys);
        // Plan would read that file again for some topologies, in place of these keys.
        worker.last_file.take();
    }
    worker.load_and_open(visit);
}

/// Reports a bad link. The open cluster is kept; without one, the default opens.
pub(super) fn reject(worker: &Rc<WorkerState>, reason: String) {
    let kept = worker.keys().is_some();
    Links::reply(&LinkReply::Rejected { reason, kept });
    if !kept {
        worker.load_and_open(Visit::new(first_visit().0));
    }
}
