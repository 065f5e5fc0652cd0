//! Runs child processes and counts the test results they print.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read};
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::tally::Tally;
use crate::{cpu_time, output};

/// An error that stops a task.
#[derive(Debug)]
pub(crate) enum Failure {
    /// A prerequisite is missing. The message says how to install it.
    Missing(String),
    /// The command line is invalid.
    Usage(String),
    /// A program could not be started.
    NotStarted { command: String, error: io::Error },
    /// A program exited unsuccessfully and has printed its own error.
    Exited { command: String, status: ExitStatus },
    /// A file could not be read or written.
    File { path: PathBuf, error: io::Error },
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Missing(message) | Failure::Usage(message) => formatter.write_str(message),
            Failure::NotStarted { command, error } => {
                write!(formatter, "`{command}` did not start: {error}")
            }
            Failure::Exited { command, status } => write!(formatter, "`{command}`: {status}"),
            Failure::File { path, error } => write!(formatter, "{}: {error}", path.display()),
        }
    }
}

/// Prints a command and runs it.
pub(crate) fn run(command: &mut Command) -> Result<(), Failure> {
    output::print(prompt_line(command));
    let status = output::attach(command)
        .and_then(Command::spawn)
        .and_then(cpu_time::wait)
        .map_err(|error| not_started(command, error))?;
    check_status(command, status)
}

/// Prints a command, runs it and returns its stdout.
pub(crate) fn capture(command: &mut Command) -> Result<String, Failure> {
    output::print(prompt_line(command));
    let mut stdout = Vec::new();
    let status = output::attach(command)
        .and_then(|command| {
            let mut child = command.stdout(Stdio::piped()).spawn()?;
            child
                .stdout
                .take()
                .expect("stdout is piped")
                .read_to_end(&mut stdout)?;
            cpu_time::wait(child)
        })
        .map_err(|error| not_started(command, error))?;
    check_status(command, status)?;
    Ok(String::from_utf8_lossy(&stdout).into_owned())
}

/// Replaces this process with `command` on Unix, so that signals reach it directly. Elsewhere, runs
/// it as a child.
pub(crate) fn exec(command: &mut Command) -> Result<(), Failure> {
    #[cfg(unix)]
    {
        println!("{}", prompt_line(command));
        let error = std::os::unix::process::CommandExt::exec(command);
        Err(not_started(command, error))
    }
    #[cfg(not(unix))]
    run(command)
}

/// Runs a test command, forwards its output and totals its results.
///
/// Exiting unsuccessfully without reporting a failed test counts as one failure. So does running no
/// tests.
pub(crate) fn count(command: &mut Command) -> Result<Tally, Failure> {
    output::print(prompt_line(command));
    let mut child = output::attach(command)
        .and_then(|command| command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn())
        .map_err(|error| not_started(command, error))?;
    let stdout = child.stdout.take().expect("stdout is piped");
    let mut tally = Tally::default();
    for line in BufReader::new(stdout).split(b'\n').map_while(Result::ok) {
        let line = String::from_utf8_lossy(&line);
        output::print(&line);
        tally += Tally::parse(&line);
        if line.starts_with("test ") && line.contains(" ... FAILED") {
            failed_tests().push(line.into_owned());
        }
    }
    let status = cpu_time::wait(child).map_err(|error| not_started(command, error))?;
    if tally.failed == 0 && (tally.passed == 0 || !status.success()) {
        let reason = if status.success() {
            "ran no test".into()
        } else {
            status.to_string()
        };
        output::print(format_args!("`{}`: {reason}", describe(command)));
        tally.failed = 1;
    }
    Ok(tally)
}

/// Returns the lines in which the commands run by [`count`] have reported a failed test.
pub(crate) fn failed_tests() -> MutexGuard<'static, Vec<String>> {
    static LINES: Mutex<Vec<String>> = Mutex::new(Vec::new());
    LINES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns a command's trimmed stdout, or `None` if it fails.
pub(crate) fn stdout(command: &mut Command) -> Option<String> {
    let output = command
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .output()
        .ok()?;
    output
        .status
        .success()
        .then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn prompt_line(command: &Command) -> String {
    format!("$ {}", describe(command))
}

fn describe(command: &Command) -> String {
    let mut line = command
        .get_program()
        .to_string_lossy()
        .rsplit(['/', '\\'])
        .next()
        .unwrap_or_default()
        .to_owned();
    for argument in command.get_args() {
        line.push(' ');
        line.push_str(&argument.to_string_lossy());
    }
    line
}

fn not_started(command: &Command, error: io::Error) -> Failure {
    Failure::NotStarted {
        command: describe(command),
        error,
    }
}

fn check_status(command: &Command, status: ExitStatus) -> Result<(), Failure> {
    if status.success() {
        Ok(())
    } else {
        Err(Failure::Exited {
            command: describe(command),
            status,
        })
    }
}

#[cfg(all(test, unix))]
mod tests;
