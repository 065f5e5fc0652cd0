//! Runs the selected task and prints its results.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write as _};
use std::ops::Range;

use ringlab_campaign::checker::{Check, Exception};
use ringlab_campaign::history_checker::check_history;
use ringlab_campaign::operation_history::OperationHistory;
use ringlab_campaign::run::Verdict;
use ringlab_campaign::script::Keep;
use ringlab_campaign::shrink::shrink;
use ringlab_campaign::trial::Trial;

use crate::arguments::Mode;

/// Number of failing seeds to shrink and report in full. Further failures get one line each.
const DETAILED_FAILURES_MAX: u32 = 5;

/// Runs `seeds` and returns whether all passed. `cargo xtask sim` parses the `used` lines and the
/// final summary line.
pub(crate) fn seeds(
    seeds: Range<u64>,
    mode: Mode,
    until_failure: bool,
    shrinks: bool,
) -> io::Result<bool> {
    let mut out = io::stdout().lock();
    let (mut ran, mut broken, mut dropped, mut events, mut simulated) = (0_u64, 0, 0, 0, 0);
    let mut uses = BTreeMap::from_iter(Exception::ALL.iter().map(|&exception| (exception, 0_u64)));
    for seed in seeds {
        let trial = mode.trial(seed);
        let (verdict, exceptions) = trial.run_with_exceptions(&Keep::All);
        for exception in exceptions {
            *uses.entry(exception).or_default() += 1;
        }
        ran += 1;
        dropped += verdict.dropped;
        events += verdict.history.0;
        simulated += verdict.took.as_millis();
        let Some(first) = verdict.violations.first() else {
            continue;
        };
        broken += 1;
        if shrinks && broken <= DETAILED_FAILURES_MAX {
            writeln!(out, "{}", failure_report(&trial, mode, first.check))?;
        } else {
            writeln!(out, "seed {seed}: {first}")?;
        }
        out.flush()?;
        if until_failure {
            break;
        }
    }
    for (exception, runs) in uses {
        writeln!(out, "used {runs} {exception}")?;
    }
    writeln!(
        out,
        "ran {ran} broken {broken} dropped {dropped} events {events} simulated-ms {simulated}"
    )?;
    Ok(broken == 0)
}

/// Maximum size of a history file.
const HISTORY_BYTES_MAX: u64 = 1 << 28;

/// Checks an exported history and returns whether it satisfies its guarantees.
pub(crate) fn check(path: &str) -> io::Result<bool> {
    let file_error = |message: String| io::Error::other(format!("{path}: {message}"));
    let bytes = std::fs::metadata(path)
        .map_err(|error| file_error(error.to_string()))?
        .len();
    if bytes > HISTORY_BYTES_MAX {
        let message = format!("the file has {bytes} bytes; the limit is {HISTORY_BYTES_MAX}");
        return Err(file_error(message));
    }
    let text = std::fs::read_to_string(path).map_err(|error| file_error(error.to_string()))?;
    let history = OperationHistory::read(&text).map_err(|error| file_error(error.to_string()))?;
    let violations = check_history(&history);
    let mut out = io::stdout().lock();
    for violation in &violations {
        writeln!(out, "{path}: {violation}")?;
    }
    let operations = history.operations.len();
    match violations.len() {
        0 => writeln!(out, "{operations} operations, no violations")?,
        count => writeln!(out, "{operations} operations, {count} violations")?,
    }
    Ok(violations.is_empty())
}

/// Runs one seed with tracing and returns whether it passed. Writes the operation history to
/// `export`, if given.
pub(crate) fn replay(trial: &Trial, keep: &Keep, export: Option<&str>) -> io::Result<bool> {
    let mut out = io::stdout().lock();
    writeln!(out, "{trial}")?;
    let mut write_error = None;
    let verdict = trial.run_traced(keep, &mut |line| {
        write_error = writeln!(out, "{line}").err().or(write_error.take());
    });
    if let Some(error) = write_error {
        return Err(error);
    }
    if let Some(path) = export {
        let lines = verdict.chronicle.write().map_err(io::Error::other)?;
        std::fs::write(path, lines)?;
    }
    print_summary(&mut out, &verdict)?;
    Ok(verdict.violations.is_empty())
}

fn print_summary(out: &mut impl io::Write, verdict: &Verdict) -> io::Result<()> {
    let (events, digest) = verdict.history;
    writeln!(
        out,
        "{} operations, {events} events, history {digest:016x}",
        verdict.chronicle.operations.len()
    )?;
    let dropped = verdict.dropped;
    writeln!(
        out,
        "{dropped} acknowledged writes dropped by last-writer-wins"
    )?;
    writeln!(out, "network: {:?}", verdict.network)?;
    writeln!(out, "settled after {:?}", verdict.rested)?;
    for violation in &verdict.violations {
        writeln!(out, "VIOLATION {violation}")?;
    }
    Ok(())
}

/// Shrinks a trial that violates `check`, and formats the remaining steps and a replay command.
fn failure_report(trial: &Trial, mode: Mode, check: Check) -> String {
    let fails = |kept: &BTreeSet<usize>| {
        let verdict = trial.run(&Keep::Only(kept.clone()));
        verdict
            .violations
            .iter()
            .any(|violation| violation.check == check)
    };
    let kept = Keep::Only(shrink(trial.steps().len(), fails));
    let verdict = trial.run(&kept);
    let mut text = format!("{trial}\n");
    for (index, (at, action)) in trial.steps().enumerate() {
        if kept.contains(index) {
            text += &format!("  {index:>4} {at:>10?} {action}\n");
        }
    }
    for violation in &verdict.violations {
        text += &format!("  VIOLATION {violation}\n");
    }
    text + &format!(
        "  replay: cargo xtask sim --seed {} --keep {kept}{}",
        trial.seed(),
        mode.argument()
    )
}
