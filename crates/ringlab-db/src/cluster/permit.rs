//! Decides whether an empty data directory may become a new cluster. It may instead be the mount
//! point of a volume that is missing.
//!
//! `ringlab init --data` leaves a permit in the directory, which is good for one founding. A process
//! needs one if it has `--require-init`, or if it has been a member before. The record of that must
//! outlive the volume, so it is kept beside the secret, if that place can be written.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use ringlab_core::internal::api::Surface;
use ringlab_core::store::model::version::ClusterId;
use ringlab_disk::directory::Directory;

use super::checksum;
use super::data_dir::{check_unused, replace_file};
use crate::error::Unprepared;
use crate::{Config, Error, Peering};

const PERMIT: &str = ".may-found";

impl Config {
    /// Allows one new cluster in the data directory `data`, which is created if it is missing. That is
    /// needed with [`require_init`](Self::require_init).
    ///
    /// # Errors
    ///
    /// Fails if the directory holds a cluster, or cannot be written.
    pub fn allow_founding(data: &Path) -> Result<(), Error> {
        check_unused(data)?;
        if !data.is_dir() {
            Directory::open(data).map_err(|error| Error::directory(data, error))?;
        }
        replace_file(data, PERMIT, "")
    }
}

/// Fails, with the remedy, unless the process may found a cluster by itself.
pub(super) fn check(config: &Config) -> Result<(), Unprepared> {
    if !config.require_init || has_permit(config) {
        return Ok(());
    }
    Err(Unprepared::NoPermit(config.data.clone()))
}

/// Like [`check`], for founding `cluster` with other processes. `address` is this one's, once known.
pub(super) fn check_shared(
    config: &Config,
    options: &Peering,
    cluster: ClusterId,
    address: Option<&str>,
) -> Result<(), String> {
    if has_permit(config) {
        return Ok(());
    }
    let cause = match has_record(options, cluster, address) {
        Ok(false) => return check(config).map_err(|problem| problem.describe(Surface::Http)),
        Ok(true) => "this process has been a member of the cluster".to_owned(),
        Err(error) => format!(
            "cannot use {} ({error}), so this process may have been a member of the cluster",
            record_path(options).display()
        ),
    };
    Err(format!(
        "{cause}, but its data directory is empty and no \
         peer knows the members; if the data volumes are not mounted, mount them; to start again \
         without the data, run `ringlab init --data {}` for every process, and import a backup, which \
         brings back the keys that were deleted since it was made",
        config.data.display()
    ))
}

/// Uses up the permit of a process that now has a node.
pub(super) fn use_up(config: &Config) {
    if has_permit(config)
        && let Err(error) = fs::remove_file(config.data.join(PERMIT))
    {
        tracing::warn!(%error, "cannot delete {PERMIT} in the data directory");
    }
}

/// Records that the process at `address` is a member of `cluster`.
pub(super) fn record_membership(
    config: &Config,
    options: &Peering,
    cluster: ClusterId,
    address: &str,
) {
    // Without `expect`, an existing secret never founds a cluster.
    if options.expect.is_some()
        && !is_within(&options.secret, &config.data)
        && let Err(error) = add_record(options, cluster, address)
        && !config.require_init
    {
        tracing::warn!(
            path = ?record_path(options),
            %error,
            "cannot record this membership, so processes that all start without their data \
             volumes would create the cluster again; add --require-init"
        );
    }
}

fn has_permit(config: &Config) -> bool {
    config.data.join(PERMIT).exists()
}

/// Returns the file that lists the clusters and addresses of the secret's users, one on each line.
fn record_path(options: &Peering) -> PathBuf {
    options.secret.with_added_extension("members")
}

/// Fails if no intact line says so, but a damaged one may have.
fn has_record(options: &Peering, cluster: ClusterId, address: Option<&str>) -> io::Result<bool> {
    let Some(bytes) = checksum::read_bytes(&record_path(options))? else {
        return Ok(false);
    };
    let is_own = |(id, found)| id == cluster && address.is_none_or(|own| own == found);
    if records(&bytes).flatten().any(is_own) {
        Ok(true)
    } else if is_damaged(&bytes) {
        Err(io::Error::other("it is corrupt"))
    } else {
        Ok(false)
    }
}

/// Parses each line, or yields `None` for a damaged one.
fn records(bytes: &[u8]) -> impl Iterator<Item = Option<(ClusterId, &str)>> {
    bytes.split_inclusive(|&byte| byte == b'\n').map(|line| {
        let (cluster, address) = checksum::unseal(line)?.split_once(' ')?;
        address.rsplit_once(':')?.1.parse::<u16>().ok()?;
        let id = u64::from_str_radix(cluster, 16).ok()?;
        let is_plain = address
            .chars()
            .all(|char| char != '=' && !char.is_control());
        (cluster.len() == 16 && is_plain).then_some((ClusterId(id), address))
    })
}

fn is_damaged(bytes: &[u8]) -> bool {
    bytes.is_empty() || records(bytes).any(|record| record.is_none())
}

/// Appends a line unless it is there. That takes one write, because the processes of one machine may
/// share the secret.
fn add_record(options: &Peering, cluster: ClusterId, address: &str) -> io::Result<()> {
    let path = std::path::absolute(record_path(options))?;
    let mut line = checksum::seal(&format!("{:016x} {address}", cluster.0));
    if let Some(bytes) = checksum::read_bytes(&path)?.filter(|bytes| !bytes.is_empty()) {
        if is_damaged(&bytes) {
            tracing::warn!(
                ?path,
                "a file is corrupt; delete it, and restart each process that uses the secret beside it"
            );
        }
        if bytes
            .split_inclusive(|&byte| byte == b'\n')
            .any(|found| found == line.as_bytes())
        {
            return Ok(());
        }
        if !bytes.ends_with(b"\n") {
            line.insert(0, '\n');
        }
    }
    let mut file = File::options().append(true).create(true).open(&path)?;
    file.write_all(line.as_bytes())?;
    file.sync_all()?;
    File::open(path.with_file_name(""))?.sync_all()
}

fn is_within(file: &Path, directory: &Path) -> bool {
    let paths = file.canonicalize().ok().zip(directory.canonicalize().ok());
    paths.is_some_and(|(file, directory)| file.starts_with(directory))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_change_of_one_byte_turns_a_record_into_another() {
        let text = "00000000000004d2 db1:7100";
        let record = Some((ClusterId(1234), "db1:7100"));
        for line in [checksum::seal(text), format!("{text}\n")] {
            assert_eq!(Vec::from_iter(records(line.as_bytes())), [record]);
        }
        let line = checksum::seal(text).into_bytes();
        for (index, byte) in (0..line.len()).flat_map(|index| (0..=255).map(move |b| (index, b))) {
            let mut changed = line.clone();
            changed[index] = byte;
            assert_eq!(is_damaged(&changed), changed != line, "{index} {byte}");
        }
    }
}
