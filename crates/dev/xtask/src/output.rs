//! Sends a thread's messages, and the output of the commands it runs, to the terminal or a log.

use std::cell::RefCell;
use std::fmt::Display;
use std::fs::File;
use std::io::{self, Write};
use std::process::Command;

thread_local! {
    static LOG: RefCell<Option<File>> = const { RefCell::new(None) };
}

/// Sends the rest of this thread's output to `log`.
pub(crate) fn redirect(log: File) {
    LOG.set(Some(log));
}

/// Prints a line.
pub(crate) fn print(line: impl Display) {
    LOG.with_borrow_mut(|log| {
        let logged = log.as_mut().map(|log| writeln!(log, "{line}"));
        if !matches!(logged, Some(Ok(()))) {
            println!("{line}");
        }
    });
}

/// Makes `command` write to the same place as this thread.
pub(crate) fn attach(command: &mut Command) -> io::Result<&mut Command> {
    LOG.with_borrow(|log| match log {
        Some(log) => Ok(command.stdout(log.try_clone()?).stderr(log.try_clone()?)),
        None => Ok(command),
    })
}
