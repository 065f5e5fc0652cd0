//! Opens and creates links.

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
use super::saved_run::{SavedRun, pack_timeline, unpack_timeline};
use super::service::Service;
use super::state::WorkerState;
use crate::curriculum::address::Address;
use crate::setup::{NEW, first_visit};
use crate::wire::keys::own_keys;
use crate::wire::link::{EncodedRun, Kept, LinkChannel, LinkReply, LinkRequest, SharedPlan};

#[derive(Default)]
pub(super) struct Links {
    /// The keys that the tab was last given to keep.
    kept: RefCell<Weak<Keyspace>>,
}

impl Links {
    /// Has the tab keep the user's keys, if they are new: their packed form, a space and their name.
    fn keep_keys(&self, worker: &WorkerState) -> Option<()> {
        let source = worker.with_lab(|lab| lab.engine().key_source().clone())?;
        let ((label, _), keys) = own_keys(&source).zip(worker.keys())?;
        if self.kept.replace(Arc::downgrade(&keys)).as_ptr() != Arc::as_ptr(&keys) {
            let text = pack(&keys).map(|packed| format!("{packed} {label}"));
            Self::reply(&LinkReply::Keep(text.unwrap_or_default()));
        }
        Some(())
    }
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
        let encode = |mut link: Link, view, paused, has_keys: bool| {
            (link.view, link.paused) = (view, paused);
            link.keys = worker
                .keys()
                .filter(|_| has_keys)
                .and_then(|keys| pack(&keys));
            link.key_identity.take_if(|_| link.keys.is_some());
            link.to_fragment().map_err(|error| error.to_string())
        };
        match request {
            LinkRequest::Open { fragment, .. } if fragment.is_empty() => {
                worker.load_and_open(first_visit().0.into());
            }
            LinkRequest::Open {
                fragment,
                leaving,
                student,
                kept,
            } => {
                worker.starts_over.set(fragment == NEW);
                if let Some(view) = leaving {
                    worker.park(&view);
                }
                if let Err(error) = open_fragment(worker, &fragment, student, kept) {
                    reject(worker, error.to_string());
                }
            }
            LinkRequest::Encode { view, paused } => {
                if let Some(SavedRun { link, timeline }) = worker.run() {
                    self.keep_keys(worker);
                    let fragment = encode(link, view, paused, worker.has_linked_keys());
                    Self::reply(&LinkReply::Encoded(fragment.map(|fragment| EncodedRun {
                        fragment,
                        timeline: timeline.as_ref().map(pack_timeline),
                    })));
                }
            }
            LinkRequest::EncodePlan(plan) => {
                if let Some(spec) = worker.spec() {
                    worker.planner.send(ToPlanner::Encode { plan, spec }, None);
                }
            }
            LinkRequest::Share {
                has_keys,
                view,
                paused,
                plan,
            } => {
                let run = worker
                    .link()
                    .map(|link| encode(link, view, paused, has_keys));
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

fn open_fragment(
    worker: &Rc<WorkerState>,
    fragment: &str,
    student: String,
    kept: Kept,
) -> Result<(), LinkError> {
    let parked = worker.parked.borrow().find(fragment);
    let (mut run, plan) = match parked {
        Some(run) => (run, None),
        None => {
            let (link, plan) = decode(fragment)?;
            let timeline = kept.timeline.as_deref().and_then(unpack_timeline);
            (SavedRun { link, timeline }, plan)
        }
    };
    // The time may be later than actions that only the timeline holds.
    let is_timeline_lost = kept.timeline.is_some() && run.timeline.is_none();
    if !is_timeline_lost {
        run.link.at = run.link.at.max(kept.at.unwrap_or_default());
    }
    if let Some(keys) = &kept.keys {
        restore_keys(worker, keys, &run.link);
    }
    run.link = for_student(run.link, student);
    let prefix = plan::link::prefix_of(fragment);
    let plan = plan.filter(|_| kept.plan_prefix.as_deref() != Some(prefix));
    open(worker, run, plan, prefix);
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
            Some(Ok(link)) => open(&worker, link.into(), None, ""),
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

fn open(worker: &Rc<WorkerState>, mut run: SavedRun, plan: Option<SharedPlan>, plan_prefix: &str) {
    Links::reply(&LinkReply::Accepted {
        view: run.link.view.clone(),
        paused: run.link.paused,
        plan: plan.map(Box::new),
        plan_prefix: plan_prefix.to_owned(),
    });
    if let Some(keys) = run.link.keys.take().as_deref().and_then(unpack) {
        let keys = Arc::new(keys);
        worker.linked_keys.replace(Arc::downgrade(&keys));
        worker.cache_keys(run.link.spec.keys.clone(), keys);
        // Plan would read that file again for some topologies, in place of these keys.
        worker.last_file.take();
    }
    worker.load_and_open(run);
}

/// Reports a bad link. The open cluster is kept; without one, the default opens.
pub(super) fn reject(worker: &Rc<WorkerState>, reason: String) {
    let kept = worker.keys().is_some();
    Links::reply(&LinkReply::Rejected { reason, kept });
    if !kept {
        worker.load_and_open(first_visit().0.into());
    }
}
