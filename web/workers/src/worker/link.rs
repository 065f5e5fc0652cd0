//! Opens and creates links.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::{Arc, Weak};

use ringlab_core::keyspace::Keyspace;
use ringlab_sim::internal::dataset::packed::{pack, unpack};
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::{FILE_BYTES_MAX, FILE_EXTENSION, Link, LinkError};
use ringlab_sim::internal::spec::Write;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::File;

use super::course::{for_student, named};
use super::plan;
use super::planner::ToPlanner;
use super::service::Service;
use super::state::WorkerState;
use crate::curriculum::address::Address;
use crate::setup::{NEW, first_visit};
use crate::wire::keys::own_keys;
use crate::wire::link::{LinkChannel, LinkReply, LinkRequest, SharedPlan};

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

/// Returns the keys that the tab kept, if they are those of `source`.
fn restore_keys(kept: &str, source: &KeySource) -> Option<Keyspace> {
    let ((packed, name), (label, count)) = kept.split_once(' ').zip(own_keys(source))?;
    unpack(packed).filter(|keys| name == label && keys.total().keys == count)
}

impl Service for Links {
    type Channel = LinkChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: LinkRequest) {
        let run = |view, paused, has_keys: bool| {
            let mut link = worker.link()?;
            (link.view, link.paused) = (view, paused);
            if has_keys {
                link.keys = pack(&*worker.keys()?);
            }
            Some(link.to_fragment().map_err(|error| error.to_string()))
        };
        match request {
            LinkRequest::Open { fragment, .. } if fragment.is_empty() => {
                worker.load_and_open(first_visit().0, None);
            }
            LinkRequest::Open {
                fragment,
                at,
                leaving,
                student,
                kept_keys,
            } => {
                worker.starts_over.set(fragment == NEW);
                if let Some(view) = leaving {
                    worker.park(&view);
                }
                let parked = worker.parked.borrow().find(&fragment);
                match parked.map_or_else(|| decode(&fragment), |link| Ok((link, None))) {
                    Ok((mut link, plan)) => {
                        link.at = link.at.max(at.unwrap_or_default());
                        if let Some(keys) =
                            kept_keys.and_then(|kept| restore_keys(&kept, &link.spec.keys))
                        {
                            worker.cache_keys(link.spec.keys.clone(), Arc::new(keys));
                        }
                        open(worker, for_student(link, student), plan);
                    }
                    Err(error) => reject(worker, error.to_string()),
                }
            }
            LinkRequest::Encode { view, paused } => {
                if let Some(fragment) = run(view, paused, worker.has_linked_keys()) {
                    self.keep_keys(worker);
                    Self::reply(&LinkReply::Encoded(fragment));
                }
            }
            LinkRequest::Share {
                has_keys,
                view,
                paused,
                plan,
            } => match (run(view, paused, has_keys), plan.zip(worker.spec())) {
                (Some(Ok(run)), Some((plan, spec))) => worker
                    .planner
                    .send(ToPlanner::Share { plan, spec, run }, None),
                (Some(fragment), _) => Self::reply(&LinkReply::Shared(fragment)),
                (None, _) => {}
            },
        }
    }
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
            Some(Ok(link)) => open(&worker, link, None),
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

fn open(worker: &Rc<WorkerState>, mut link: Link, plan: Option<SharedPlan>) {
    Links::reply(&LinkReply::Accepted {
        view: link.view.clone(),
        paused: link.paused,
        plan: plan.map(Box::new),
    });
    if let Some(keys) = link.keys.take().as_deref().and_then(unpack) {
        let keys = Arc::new(keys);
        worker.linked_keys.replace(Arc::downgrade(&keys));
        worker.cache_keys(link.spec.keys.clone(), keys);
    }
    let missing = match link.spec.keys.clone() {
        small if small == KeySource::small_sample() => None,
        KeySource::Own { label, keys } if worker.cached_keys(&link.spec.keys).is_none() => {
            Links::reply(&LinkReply::KeysMissing { label, keys });
            Some(MissingKeys::take_from(&mut link))
        }
        _ => None,
    };
    worker.load_and_open(link, missing);
}

/// Reports a bad link. The open cluster is kept; without one, the default opens.
pub(super) fn reject(worker: &Rc<WorkerState>, reason: String) {
    let kept = worker.keys().is_some();
    Links::reply(&LinkReply::Rejected { reason, kept });
    if !kept {
        worker.load_and_open(first_visit().0, None);
    }
}

/// The parts of a link that wait for the user to load its key file.
pub(super) struct MissingKeys {
    pub(super) keys: KeySource,
    writes: Vec<Write>,
}

impl MissingKeys {
    /// Makes `link` use the sample instead of its own keys.
    fn take_from(link: &mut Link) -> Self {
        let missing = Self {
            keys: link.spec.keys.clone(),
            writes: std::mem::take(&mut link.spec.writes),
        };
        link.set_keys(&KeySource::Sample);
        missing
    }

    /// Puts the keys back, keeping whatever the user has done meanwhile.
    pub(super) fn restore(&self, link: &mut Link) {
        link.set_keys(&self.keys);
        if link.spec.writes.is_empty() {
            link.spec.writes.clone_from(&self.writes);
        }
    }
}
