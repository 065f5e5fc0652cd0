//! Opens and creates links.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::engine::protocol::{Command, KeySource};
use ringlab_sim::lab::protocol::{Action, Link};
use ringlab_sim::spec::Write;
use web_sys::File;

use super::service::Service;
use super::state::WorkerState;
use crate::wire::link::{LinkChannel, LinkReply, LinkRequest};

/// The seed used when the URL has no fragment.
const DEFAULT_SEED: u64 = 42;

#[derive(Default)]
pub(super) struct Links;

impl Service for Links {
    type Channel = LinkChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: LinkRequest, _: Option<File>) {
        match request {
            LinkRequest::Open(fragment) if fragment.is_empty() => {
                worker.load_and_open(Link::fresh(DEFAULT_SEED), None);
            }
            LinkRequest::Open(fragment) => match Link::from_fragment(&fragment) {
                Ok(link) => open(worker, link),
                Err(error) => reject(worker, error.to_string()),
            },
            LinkRequest::Encode {
                view,
                paused,
                to_copy,
            } => {
                if let Some(mut link) = worker.link() {
                    (link.view, link.paused) = (view, paused);
                    let fragment = link.to_fragment().map_err(|error| error.to_string());
                    Self::reply(&LinkReply::Encoded { fragment, to_copy });
                }
            }
        }
    }
}

fn open(worker: &Rc<WorkerState>, mut link: Link) {
    Links::reply(&LinkReply::Accepted {
        view: link.view.clone(),
        paused: link.paused,
    });
    let missing = match link.spec.keys.clone() {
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
        worker.load_and_open(Link::fresh(DEFAULT_SEED), None);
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
        set_keys(link, &KeySource::Sample);
        missing
    }

    /// Puts the keys back, keeping whatever the user has done meanwhile.
    pub(super) fn restore(&self, link: &mut Link) {
        set_keys(link, &self.keys);
        if link.spec.writes.is_empty() {
            link.spec.writes.clone_from(&self.writes);
        }
    }
}

fn set_keys(link: &mut Link, keys: &KeySource) {
    link.spec.keys = keys.clone();
    for timed in &mut link.actions {
        if let Action::Command(Command::Open(spec)) = &mut timed.action {
            Arc::make_mut(spec).keys = keys.clone();
        }
    }
}
