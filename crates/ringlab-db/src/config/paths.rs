//! Makes a configuration independent of the working directory, which the host program may change.

use std::env;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};

use super::{Config, Peering, Tls};
use crate::Error;

impl Config {
    /// Makes every path absolute. A store opens its files by name for as long as it runs.
    #[doc(hidden)]
    pub fn resolve_paths(&mut self) -> Result<(), Error> {
        let Some(backend) = &mut self.backend else {
            return resolve(&mut self.data);
        };
        backend.ca_certificate.iter_mut().try_for_each(resolve)?;
        backend.identity.iter_mut().try_for_each(Tls::resolve_paths)
    }
}

impl Tls {
    #[doc(hidden)]
    pub fn resolve_paths(&mut self) -> Result<(), Error> {
        resolve(&mut self.certificate)?;
        resolve(&mut self.key)
    }
}

impl Peering {
    #[doc(hidden)]
    pub fn resolve_paths(&mut self) -> Result<(), Error> {
        resolve(&mut self.secret)
    }
}

/// Unlike [`std::path::absolute`], also resolves a leading `..`, so that the working directory may be
/// deleted. Symbolic links stay.
fn resolve(path: &mut PathBuf) -> Result<(), Error> {
    // An empty path is a mistake, and must not come to mean the working directory.
    if path.is_absolute() || path.as_os_str().is_empty() {
        return Ok(());
    }
    let mut resolved = env::current_dir().map_err(|error| {
        let problem = format!("the working directory is unusable ({error}); give an absolute path");
        Error::data(path, problem)
    })?;
    let mut rest = path
        .components()
        .filter(|&part| part != Component::CurDir)
        .peekable();
    while rest.next_if_eq(&Component::ParentDir).is_some() {
        resolved.pop();
    }
    if let Some(closed) = closed_ancestor(&resolved) {
        let problem = format!(
            "a store opens its files by absolute path, and this user may not enter {}; give it \
             execute permission on that directory, or use a path outside it",
            closed.display()
        );
        return Err(Error::data(path, problem));
    }
    resolved.extend(rest);
    *path = resolved;
    Ok(())
}

/// Returns the highest directory above `directory` that this process may not enter.
fn closed_ancestor(directory: &Path) -> Option<&Path> {
    let is_denied = |path: &&Path| {
        path.metadata()
            .is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)
    };
    directory.ancestors().take_while(is_denied).last()?.parent()
}
