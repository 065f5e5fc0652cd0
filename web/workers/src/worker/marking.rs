//! Judges the links that a teacher has pasted, one after another.

pub(super) mod pasted;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_core::time::Instant;
use ringlab_sim::internal::dataset::loading::Loader;
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::{Link, TimedAction};
use ringlab_sim::internal::lab::{Lab, words};
use wasm_bindgen_futures::spawn_local;

use self::pasted::Entry;
use super::job::{Cancelled, Job, Jobs};
use super::service::Service;
use super::state::WorkerState;
use super::{challenge, link, scope};
use crate::curriculum::attempt::{Attempt, Verdict};
use crate::curriculum::judge;
use crate::format::text::reason;
use crate::linked::{Course, LinkedView};
use crate::wire::marking::{Mark, Marking, MarkingChannel};

/// How long a run is replayed after its last action. Every goal is reached well within that.
const IDLE_MAX: Duration = Duration::from_secs(120);
/// The longest run that is replayed, so that one link cannot hold up the rest for long.
const HOURS_MAX: u64 = 2;
const SLICE_MS: f64 = 10.0;

#[derive(Default)]
pub(super) struct Marker(Jobs);

impl Service for Marker {
    type Channel = MarkingChannel;

    fn handle(self: Rc<Self>, _: &Rc<WorkerState>, (id, text): (u32, Option<String>)) {
        let mut job = self.0.start();
        let entries = match text.as_deref().map(pasted::parse) {
            Some(Ok(entries)) => entries,
            Some(Err(reason)) => return Self::reply(&(id, Marking::Refused(reason))),
            None => return,
        };
        Self::reply(&(id, Marking::Started(entries.len())));
        spawn_local(async move {
            let mut class = Class::default();
            for entry in entries {
                let Ok(mark) = mark(&mut class, entry, &mut job).await else {
                    return;
                };
                Self::reply(&(id, Marking::Row(mark)));
            }
        });
    }
}

async fn mark(class: &mut Class, entry: Entry, job: &mut Job) -> Result<Mark, Cancelled> {
    let mut replay = class.open(entry);
    loop {
        job.checkpoint(|| ()).await?;
        if let Some(mark) = replay.advance(scope::time_limit(SLICE_MS)) {
            return Ok(mark);
        }
    }
}

/// The attempts so far, each with its line and its actions.
#[derive(Default)]
pub(super) struct Class(Vec<(usize, Attempt, Vec<TimedAction>)>);

/// A link that is being judged.
pub(super) struct Replay {
    mark: Mark,
    /// `None` once the mark is complete.
    run: Option<(Attempt, Lab)>,
}

impl Class {
    pub(super) fn open(
        &mut self,
        Entry {
            line,
            cells,
            fragment,
        }: Entry,
    ) -> Replay {
        let mut mark = Mark {
            line,
            cells,
            fragment: fragment.clone(),
            ..Mark::default()
        };
        let run = self.start(fragment.as_deref(), &mut mark);
        let run = run.unwrap_or_else(|reason| {
            mark.reason.insert_str(0, &reason);
            None
        });
        Replay { mark, run }
    }

    /// Returns the run to replay if `mark` needs one, or why the link cannot be judged.
    fn start(
        &mut self,
        fragment: Option<&str>,
        mark: &mut Mark,
    ) -> Result<Option<(Attempt, Lab)>, String> {
        let fragment = fragment.ok_or("This line has no link that Copy link made.")?;
        let (mut run, _) = link::decode(fragment).map_err(|error| reason(&error))?;
        let Some(Course::Challenge(attempt)) = LinkedView::parse(&run.view).course else {
            return Err("This link is not an attempt at a challenge.".to_owned());
        };
        (mark.name, mark.challenge) = (attempt.name.clone(), attempt.title().to_owned());
        mark.reason = self.remark(mark, &attempt, &run);
        if let Some(verdict) = judge::disqualify(&attempt, &run) {
            record(verdict, mark);
            return Ok(None);
        }
        let last = run.actions.last().map_or(Instant::ZERO, |action| action.at);
        if last.since(Instant::ZERO).as_secs() > HOURS_MAX * 3_600 {
            return Err(format!(
                "This run is over {HOURS_MAX} hours long. Open its link to judge it."
            ));
        }
        run.at = run.at.min(last + IDLE_MAX);
        let keys = keys_of(&run);
        let lab = Lab::open(run, keys).map_err(|error| reason(&error))?;
        Ok(Some((attempt, lab)))
    }

    /// Returns a sentence, after a space, if the attempt may not be the student's own.
    fn remark(&mut self, mark: &mut Mark, attempt: &Attempt, run: &Link) -> String {
        let own = run
            .actions
            .get(judge::start(attempt).actions.len()..)
            .unwrap_or_default();
        let earlier = || {
            self.0
                .iter()
                .filter(|other| other.1.chapter == attempt.chapter)
        };
        // Actions are timed to the microsecond, so equal lists are no coincidence.
        let same_run = earlier().find(|other| !own.is_empty() && other.2 == own);
        let same_name = earlier().find(|other| other.1.seed() == attempt.seed());
        let remark = match (same_run, same_name) {
            (Some((line, ..)), _) => {
                format!(" Its actions and their times are those of line {line}.")
            }
            _ if attempt.name.is_empty() => " The link has no name.".to_owned(),
            (None, Some((line, ..))) => format!(" Line {line} has the same name."),
            (None, None) => String::new(),
        };
        mark.same_as = same_run.map(|other| other.0);
        self.0.push((mark.line, attempt.clone(), own.to_vec()));
        remark
    }
}

impl Replay {
    /// Replays for as long as `has_time` allows, and returns the mark once the run has ended.
    pub(super) fn advance(&mut self, has_time: impl FnMut() -> bool) -> Option<Mark> {
        if let Some((attempt, lab)) = &mut self.run {
            lab.continue_seek(has_time);
            if lab.is_seeking() {
                return None;
            }
            record(challenge::judge(attempt, lab), &mut self.mark);
        }
        Some(std::mem::take(&mut self.mark))
    }
}

fn record(verdict: Verdict, mark: &mut Mark) {
    (mark.status, mark.actions) = (
        Some(verdict.status),
        Some((verdict.used, verdict.brief.budget)),
    );
    mark.reason.insert_str(0, &verdict.reason);
}

/// Returns the keys of a challenge's run, which are few and generated.
pub(super) fn keys_of(run: &Link) -> Arc<Keyspace> {
    match run.spec.keys {
        KeySource::Generated(dataset) => {
            Loader::generate(dataset)
                .expect("a valid dataset")
                .finish()
                .keyspace
        }
        _ if run.spec.keys == KeySource::words() => words::keyspace(),
        _ => Arc::new(KeyspaceBuilder::new(0).finish()),
    }
}
