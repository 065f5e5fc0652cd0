//! The CPU time and context switches of server processes, from Linux's `/proc`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

/// What some threads have used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    pub(crate) cpu: Duration,
    /// Voluntary and involuntary ones.
    pub(crate) switches: u64,
}

/// The usage of each thread so far, by thread ID.
#[derive(Default)]
pub(crate) struct Snapshot(BTreeMap<u32, Usage>);

impl Snapshot {
    /// Reads the threads of `processes`, except the one that generates the load.
    pub(crate) fn take(processes: &[u32]) -> Self {
        let list = |process| fs::read_dir(format!("/proc/{process}/task"));
        let threads = processes.iter().flat_map(list).flatten().flatten();
        let threads = threads.filter_map(|thread| {
            let id = thread.file_name().to_str()?.parse().ok()?;
            Some((id, read_thread(&thread.path())?))
        });
        Self(
            threads
                .filter(|(id, _)| *id != std::process::id())
                .collect(),
        )
    }

    /// Returns the usage since `earlier`, or `None` if no thread could be read. Threads that have
    /// exited in between are not counted.
    pub(crate) fn since(&self, earlier: &Self) -> Option<Usage> {
        let mut total = Usage::default();
        for (id, now) in &self.0 {
            let before = earlier.0.get(id).copied().unwrap_or_default();
            total.cpu += now.cpu.saturating_sub(before.cpu);
            total.switches += now.switches.saturating_sub(before.switches);
        }
        (!self.0.is_empty()).then_some(total)
    }
}

fn read_thread(directory: &Path) -> Option<Usage> {
    let read = |name| fs::read_to_string(directory.join(name)).ok();
    parse(&read("schedstat")?, &read("status")?)
}

fn parse(schedstat: &str, status: &str) -> Option<Usage> {
    let nanoseconds = schedstat.split(' ').next()?.parse().ok()?;
    let counts = status.lines().filter_map(|line| {
        let (_, count) = line.split_once("voluntary_ctxt_switches:")?;
        count.trim().parse::<u64>().ok()
    });
    Some(Usage {
        cpu: Duration::from_nanos(nanoseconds),
        switches: counts.sum(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adds_up_what_old_and_new_threads_have_used_since() {
        let thread = |nanoseconds: u64, switches: u64| {
            let status = format!(
                "Name:\tsync\nvoluntary_ctxt_switches:\t{switches}\nnonvoluntary_ctxt_switches:\t1\n"
            );
            parse(&format!("{nanoseconds} 77 5\n"), &status).unwrap()
        };
        let earlier = Snapshot([(1, thread(1_000, 10)), (2, thread(9_000, 90))].into());
        let later = Snapshot([(1, thread(1_500, 14)), (3, thread(200, 2))].into());
        let expected = Usage {
            cpu: Duration::from_nanos(700),
            switches: 7,
        };
        assert_eq!(later.since(&earlier), Some(expected));
        assert_eq!(Snapshot::default().since(&earlier), None);
    }
}
