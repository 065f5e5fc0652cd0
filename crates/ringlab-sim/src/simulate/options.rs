//! The options of [`simulate`](super::simulate), and the cluster that they describe.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use ringlab_core::store::model::settings::{Setting, SettingError};
use ringlab_core::time::Instant;

use super::host;
use crate::lab::protocol::TIME_MAX;
use crate::lab::test_run::{FaultKind, Scheduler, TestOptions, TestRun};

const NODES: RangeInclusive<u32> = 1..=100;

/// The seeds, the cluster and the random faults of a test. By default, 100 seeds run on five nodes, with
/// three replicas, strict quorums of two, and [delays](FaultKind::Delay).
///
/// ```
/// use ringlab_sim::{FaultKind, Options};
///
/// let options = Options::new().seeds(1000).faults(FaultKind::ALL).setting("r", 1);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Options {
    seeds: u32,
    seed: Option<u32>,
    faults: Vec<FaultKind>,
    nodes: u32,
    settings: Vec<(String, String)>,
    processes: bool,
    time_limit: Duration,
    pub(super) dashboard: String,
    pub(super) directory: Option<PathBuf>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            seeds: 100,
            seed: None,
            faults: vec![FaultKind::Delay],
            nodes: 5,
            settings: Vec::new(),
            processes: false,
            time_limit: Duration::from_hours(24),
            dashboard: "http://127.0.0.1:8080/".to_owned(),
            directory: None,
        }
    }
}

impl Options {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Runs the seeds from 1 to `seeds`.
    pub const fn seeds(mut self, seeds: u32) -> Self {
        self.seeds = seeds;
        self
    }

    /// Runs only this seed. The default is the environment variable `RINGLAB_SEED`, if that is set.
    pub const fn seed(mut self, seed: u32) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Sets the kinds of faults that the seed injects. Latency varies even with none.
    pub fn faults(mut self, faults: impl IntoIterator<Item = FaultKind>) -> Self {
        self.faults = faults.into_iter().collect();
        self
    }

    /// Sets the number of nodes, from 1 to 100. Their names are `node-1`, `node-2` and so on.
    pub const fn nodes(mut self, nodes: u32) -> Self {
        self.nodes = nodes;
        self
    }

    /// Sets a setting of the store as `ringlab serve --set` does, such as `w` to 1, or `strictness` to
    /// `sloppy`.
    pub fn setting(mut self, name: &str, value: impl ToString) -> Self {
        self.settings.push((name.to_owned(), value.to_string()));
        self
    }

    /// Simulates a cluster of processes, where conditional writes, updates, increments and touches fail
    /// with [`Unsupported`](ringlab_core::kv::Code::Unsupported).
    pub const fn processes(mut self, processes: bool) -> Self {
        self.processes = processes;
        self
    }

    /// Sets the most virtual time that one run may take, up to 30 days. The default is one day.
    pub const fn time_limit(mut self, limit: Duration) -> Self {
        self.time_limit = limit;
        self
    }

    /// Sets the dashboard's address, for the link of a failure. The default is `http://127.0.0.1:8080/`,
    /// as for `ringlab dashboard`.
    pub fn dashboard(mut self, url: &str) -> Self {
        self.dashboard = url.split_once('#').map_or(url, |(page, _)| page).to_owned();
        self
    }

    /// Sets where to save a failed run that is too long for a link. The default is the system's temporary
    /// directory.
    pub fn directory(mut self, directory: impl Into<PathBuf>) -> Self {
        self.directory = Some(directory.into());
        self
    }

    pub(super) fn chosen_seed(&self) -> Result<Option<u32>, String> {
        let variable = host::seed_variable().filter(|text| !text.is_empty());
        let (None, Some(text)) = (self.seed, variable) else {
            return Ok(self.seed);
        };
        text.parse().map(Some).map_err(|_| {
            let most = u32::MAX;
            format!("RINGLAB_SEED is {text:?}; set it to an integer from 0 to {most}, or unset it")
        })
    }

    pub(super) fn all_seeds(&self) -> Result<RangeInclusive<u32>, String> {
        match self.seeds {
            0 => Err("`seeds` is 0, so nothing would be tested; it must be at least 1".to_owned()),
            seeds => Ok(1..=seeds),
        }
    }

    /// Starts the cluster of one seed.
    pub(super) fn start(&self, seed: u32) -> Result<Scheduler, String> {
        let (nodes, limit) = (self.nodes, self.time_limit);
        if !NODES.contains(&nodes) {
            let (least, most) = NODES.into_inner();
            return Err(format!(
                "`nodes` is {nodes}; it must be from {least} to {most}"
            ));
        }
        if limit.is_zero() || limit > TIME_MAX.since(Instant::ZERO) {
            return Err(format!(
                "`time_limit` is {limit:?}; it must be above 0, and at most 30 days"
            ));
        }
        let mut options = TestOptions::new(seed.into(), nodes, self.faults.clone());
        options.processes = self.processes;
        let settings = self.parse_settings();
        let configured = settings.and_then(|settings| options.configure(&settings));
        configured.map_err(|error| error.to_string())?;
        let run = TestRun::new(options).map_err(|error| error.to_string())?;
        Ok(Scheduler::new(run, limit))
    }

    fn parse_settings(&self) -> Result<Vec<(Setting, u64)>, SettingError> {
        let parse = |(name, text): &(String, String)| {
            let setting = Setting::from_name(name)?;
            Ok((setting, setting.parse(text)?))
        };
        self.settings.iter().map(parse).collect()
    }
}
