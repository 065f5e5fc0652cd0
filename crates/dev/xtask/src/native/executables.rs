//! Builds the optimized test executables. xtask starts them itself, because Cargo can run one
//! crate's tests only by selecting that crate, which would compile its dependencies again.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Mutex;

use super::OPTIMIZED;
use crate::checkout::Checkout;
use crate::process::{self, Failure};

#[derive(Debug, PartialEq)]
pub(crate) struct Executable {
    /// The folder of its crate.
    pub(super) folder: PathBuf,
    /// The name of its Cargo target.
    pub(super) target: String,
    path: PathBuf,
}

impl Executable {
    /// Creates the command that runs the executable where Cargo would.
    pub(super) fn command(&self, checkout: &Checkout) -> Command {
        let mut command = checkout.command(&self.path);
        command
            .current_dir(&self.folder)
            .env("CARGO_MANIFEST_DIR", &self.folder);
        command
    }

    /// Parses a line of Cargo's JSON output, if it announces a test executable.
    fn parse(message: &str) -> Option<Executable> {
        let (_, profile) = message.split_once(r#""profile":{"#)?;
        let (profile, _) = profile.split_once('}')?;
        if !profile.contains(r#""test":true"#) {
            return None;
        }
        let manifest = PathBuf::from(string_field(message, "manifest_path")?);
        Some(Executable {
            folder: manifest.parent()?.into(),
            target: string_field(message, "name")?,
            path: string_field(message, "executable")?.into(),
        })
    }
}

/// Builds every crate's tests, at most once per process.
pub(crate) fn build(checkout: &Checkout) -> Result<&'static [Executable], Failure> {
    static BUILT: Mutex<Option<&[Executable]>> = Mutex::new(None);
    let mut built = BUILT.lock().expect("no build has panicked");
    if let Some(executables) = *built {
        return Ok(executables);
    }
    let mut cargo = checkout.cargo();
    cargo
        .args([
            "test",
            "--no-run",
            "--message-format=json-render-diagnostics",
        ])
        .args(OPTIMIZED);
    let messages = process::capture(&mut cargo)?;
    let mut executables = Vec::from_iter(messages.lines().filter_map(Executable::parse));
    executables.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(built.insert(executables.leak()))
}

/// Returns the first string field called `name`. A JSON library would delay every task's first run.
fn string_field(json: &str, name: &str) -> Option<String> {
    let (_, rest) = json.split_once(&format!(r#""{name}":""#))?;
    let mut characters = rest.chars();
    let mut value = String::new();
    loop {
        match characters.next()? {
            '"' => return Some(value),
            '\\' => value.push(characters.next()?),
            character => value.push(character),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_executables_with_the_test_profile_are_tests() {
        let message = r#"{"manifest_path":"/a \"b\"/Cargo.toml","target":{"name":"it","test":true},"profile":{"opt_level":"0","test":true},"executable":"/c\\d"}"#;
        let expected = Executable {
            folder: r#"/a "b""#.into(),
            target: "it".into(),
            path: r"/c\d".into(),
        };
        assert_eq!(Executable::parse(message), Some(expected));
        let binary = message.replace(r#""0","test":true"#, r#""0","test":false"#);
        assert_eq!(Executable::parse(&binary), None);
        assert_eq!(Executable::parse(r#"{"reason":"build-finished"}"#), None);
    }
}
