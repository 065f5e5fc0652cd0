//! Makes a configuration independent of the working directory, which the host program may change.

use std::env;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};

use super::{Config, Tls};
use crate::Error;

impl Config {
    /// Makes every path absolute. A store opens its files by name for as long as it runs.
    #[doc(hidden)]
    pub fn resolve_paths(&mut self) -> Result<(), Error> {
        let mut paths = Vec::from_iter(self.tls.iter_mut().flat_map(Tls::paths));
        paths.extend(self.peering.as_mut().map(|peering| &mut peering.secret));
        match &mut self.backend {
            Some(backend) => {
                paths.extend(&mut backend.ca_certificate);
                paths.extend(backend.identity.iter_mut().flat_map(Tls::paths));
            }
            None => paths.push(&mut self.data),
        }
        paths.into_iter().try_for_each(resolve)
    }
}

impl Tls {
    const fn paths(&mut self) -> [&mut PathBuf; 2] {
        [&mut self.certificate, &mut self.key]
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Peering, valkey};

    #[test]
    fn the_files_that_are_read_again_later_get_absolute_paths() {
        let mut backend = valkey::Options::new("rediss://localhost");
        backend.ca_certificate = Some("./ca".into());
        backend.identity = Some(Tls::new("../client", "link/../key"));
        let mut config = Config {
            backend: Some(backend),
            tls: Some(Tls::new("/certificate", "key")),
            ..Config::default()
        };
        config.peering = Some(Peering::new(config.listen));
        config.resolve_paths().unwrap();

        let here = env::current_dir().unwrap();
        let (backend, tls) = (config.backend.unwrap(), config.tls.unwrap());
        let identity = backend.identity.unwrap();
        assert_eq!(backend.ca_certificate, Some(here.join("ca")));
        assert_eq!(identity.certificate, here.with_file_name("client"));
        assert_eq!(identity.key, here.join("link/../key"));
        assert_eq!(
            [tls.certificate, tls.key],
            ["/certificate".into(), here.join("key")]
        );
        assert!(config.peering.unwrap().secret.starts_with(here));
    }
}
