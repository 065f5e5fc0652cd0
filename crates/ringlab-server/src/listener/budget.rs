//! Divides the process's file descriptors, so that clients cannot take those that the nodes need.

use std::num::NonZeroUsize;
use std::thread::available_parallelism;

use tokio::sync::Semaphore;

use crate::{Config, Error};

/// What a thread's runtime holds: two handles of its poller, a waker and a socket for signals.
const FILES_PER_THREAD: usize = 4;
/// Maximum number of connections over the limit that wait for a slot, or to be refused.
const REFUSALS_MAX: usize = 64;

/// How many of each thing that holds descriptors a listener may have.
pub(super) struct Budget {
    pub(super) threads: NonZeroUsize,
    pub(super) connections: usize,
    pub(super) watching: usize,
    pub(super) refusals: usize,
}

impl Budget {
    /// Raises the limit on open files as far as allowed, and divides it.
    pub(super) fn claim(config: &Config) -> Result<Self, Error> {
        let files = raise_file_limit().unwrap_or(Semaphore::MAX_PERMITS);
        let cores = available_parallelism().map_or(1, NonZeroUsize::get);
        let budget = Self::new(config, files, cores)?;
        if budget.connections < config.connections_max {
            tracing::warn!(
                "accepting only {} connections; raise `ulimit -n`",
                budget.connections
            );
        }
        Ok(budget)
    }

    fn new(config: &Config, files: usize, cores: usize) -> Result<Self, Error> {
        let threads_max = (files / 2 / FILES_PER_THREAD).max(1);
        let by_default = NonZeroUsize::new(cores.min(threads_max / 4));
        let threads = config
            .http_threads
            .or(by_default)
            .unwrap_or(NonZeroUsize::MIN);
        if threads.get() > threads_max {
            return Err(Error::Config(format!(
                "{threads} HTTP threads would hold over half of the {files} files that this process \
                 may open; raise `ulimit -n`, or lower {} to {threads_max}",
                config.option_name("--http-threads", "http_threads")
            )));
        }
        let free = files.saturating_sub(threads.get() * FILES_PER_THREAD);
        let connections = config.connections_max.min(free / 2);
        Ok(Self {
            threads,
            connections,
            watching: (free / 4 * 3)
                .saturating_sub(connections)
                .min(config.watches_max),
            refusals: (free / 16).clamp(1, REFUSALS_MAX),
        })
    }
}

/// Raises the limit on open files as far as allowed, and returns it if there is one.
#[cfg(unix)]
fn raise_file_limit() -> Option<usize> {
    use rustix::process::{Resource, getrlimit, setrlimit};

    /// The soft limit to ask for when the hard limit is infinite.
    const FILES: u64 = 10_240;
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = Some(limit.maximum.unwrap_or(FILES).max(limit.current?));
    if let Err(error) = setrlimit(Resource::Nofile, limit) {
        tracing::debug!(%error, "cannot raise the limit on open files");
    }
    getrlimit(Resource::Nofile).current?.try_into().ok()
}

#[cfg(not(unix))]
fn raise_file_limit() -> Option<usize> {
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_number_of_threads_leaves_files_to_the_nodes_or_is_refused() {
        for threads in 0..=256 {
            let config = Config {
                http_threads: NonZeroUsize::new(threads),
                ..Config::default()
            };
            let budget = Budget::new(&config, 1024, 512);
            assert_eq!(budget.is_ok(), threads <= 128);
            if let Ok(budget) = budget {
                let sockets = budget.connections + budget.watching + budget.refusals;
                assert!(sockets + budget.threads.get() * FILES_PER_THREAD <= 1024 - 96);
            }
        }
    }
}
