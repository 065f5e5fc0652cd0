//! What went wrong in a run, and whether one build's runs are worse than another's.

use std::fmt;
use std::path::Path;

/// A fault may or may not hit the few requests in flight, even if all runs of a build happen to agree.
const CHANCE_MAX: f64 = 2.0;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    /// The writes that failed on the shard that has the fault.
    pub(super) failed_writes: u32,
    /// The writes that failed on another shard.
    pub(super) failed_elsewhere: u32,
    /// The acknowledged writes that no primary has at the end.
    pub(super) lost_writes: u32,
    /// The reads that missed an acknowledged write.
    pub(super) stale_reads: u32,
    pub(super) failed_reads: u32,
}

/// The runs of one build in one cell of the table.
pub(super) struct Runs {
    build: String,
    columns: [Column; 5],
}

/// One count of each run.
struct Column {
    name: &'static str,
    counts: Vec<u32>,
    /// Whether the column counts wrong results, rather than requests that failed and said so.
    is_wrong_result: bool,
}

impl Runs {
    pub(super) fn new(program: &Path, runs: Vec<Counts>) -> Self {
        let failures = |name, count: fn(&Counts) -> u32| Column {
            name,
            counts: runs.iter().map(count).collect(),
            is_wrong_result: false,
        };
        let wrong_results = |name, count| Column {
            is_wrong_result: true,
            ..failures(name, count)
        };
        Self {
            build: program.file_name().unwrap().display().to_string(),
            columns: [
                failures("failed writes", |run| run.failed_writes),
                failures("on other shards", |run| run.failed_elsewhere),
                wrong_results("lost writes", |run| run.lost_writes),
                wrong_results("stale reads", |run| run.stale_reads),
                failures("failed reads", |run| run.failed_reads),
            ],
        }
    }

    /// Describes each count in which this build is worse than the `releases`.
    pub(super) fn regressions(&self, releases: &[Self]) -> Vec<String> {
        // A fault that loses writes can also cause a stale read, and may spare one release in its few runs.
        let is_harmless = releases.iter().all(Self::has_only_right_results);
        let mut findings = Vec::new();
        for (index, ours) in self.columns.iter().enumerate() {
            let allows_none = ours.is_wrong_result && is_harmless;
            for release in releases {
                let theirs = &release.columns[index];
                if ours.exceeds(theirs) || (allows_none && ours.max() > 0) {
                    findings.push(format!("{ours}, but {} has {theirs}", release.build));
                }
            }
        }
        findings
    }

    fn has_only_right_results(&self) -> bool {
        let is_wrong = |column: &Column| column.is_wrong_result && column.max() > 0;
        !self.columns.iter().any(is_wrong)
    }
}

impl Column {
    /// Returns whether the mean exceeds that of `other` by more than chance explains.
    fn exceeds(&self, other: &Self) -> bool {
        // An intermittent loss has a wide spread, which must not excuse it.
        let own_spread = if self.is_wrong_result {
            self.spread().min(other.spread())
        } else {
            self.spread()
        };
        self.mean() - other.mean() > CHANCE_MAX.max(own_spread + other.spread())
    }

    fn max(&self) -> u32 {
        *self.counts.iter().max().unwrap()
    }

    fn mean(&self) -> f64 {
        f64::from(self.counts.iter().sum::<u32>()) / self.counts.len() as f64
    }

    fn spread(&self) -> f64 {
        f64::from(self.max() - self.counts.iter().min().unwrap())
    }
}

impl fmt::Display for Runs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let columns = self.columns.each_ref().map(Column::to_string);
        write!(f, "{:16}  {}", self.build, columns.join("  "))
    }
}

impl fmt::Display for Column {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {:3?}", self.name, self.counts)
    }
}

/// Returns whether runs with the counts `ours` are a regression, in the column that `set` writes.
fn is_regression(set: fn(&mut Counts, u32), ours: [u32; 3], releases: &[[u32; 3]]) -> bool {
    let runs = |values: &[u32; 3]| {
        let mut runs = vec![Counts::default(); 3];
        for (run, &value) in runs.iter_mut().zip(values) {
            set(run, value);
        }
        Runs::new(Path::new("ringlab"), runs)
    };
    let releases = Vec::from_iter(releases.iter().map(runs));
    !runs(&ours).regressions(&releases).is_empty()
}

#[test]
fn failed_requests_are_a_regression_only_beyond_the_spread() {
    let is_worse = |ours, theirs| is_regression(|run, n| run.failed_writes = n, ours, &[theirs]);
    assert!(is_worse([8, 8, 9], [0, 0, 1]));
    assert!(!is_worse([0, 0, 1], [8, 8, 9]));
    assert!(!is_worse([20, 24, 28], [14, 18, 22]));
    assert!(!is_worse([1, 1, 1], [0, 0, 0]));
}

#[test]
fn an_intermittent_loss_or_stale_read_is_a_regression() {
    let setters: [fn(&mut Counts, u32); 2] =
        [|run, n| run.lost_writes = n, |run, n| run.stale_reads = n];
    for set in setters {
        let none = [0, 0, 0];
        assert!(is_regression(set, [1000, 1000, 0], &[none, none]));
        assert!(is_regression(set, [0, 1, 0], &[none, none]));
        assert!(is_regression(set, [1000, 1000, 0], &[[0, 1, 0], [2, 0, 1]]));
        assert!(!is_regression(set, none, &[none, none]));
        assert!(!is_regression(set, [0, 1, 0], &[none, [0, 0, 1]]));
        assert!(!is_regression(set, [20, 24, 28], &[[14, 18, 22]]));
    }
}

#[test]
fn a_single_stale_read_is_no_regression_where_the_release_loses_writes() {
    let runs = |stale: [u32; 3]| {
        let counts = stale.map(|stale_reads| Counts {
            lost_writes: 100,
            stale_reads,
            ..Counts::default()
        });
        Runs::new(Path::new("ringlab"), counts.to_vec())
    };
    let release = [runs([0, 0, 0])];
    assert!(runs([0, 0, 1]).regressions(&release).is_empty());
    assert!(!runs([50, 50, 0]).regressions(&release).is_empty());
}
