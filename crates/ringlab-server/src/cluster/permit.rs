//! Decides whether an empty data directory may become a new cluster. It may instead be the mount
//! point of a volume that is missing.
//!
//! `ringlab init --data` leaves a permit in the directory, which is good for one founding. A process
//! needs one if it has `--require-init`, or if it has been a member before. The record of that must
//! outlive the volume, so it is kept beside the secret, if that place can be written.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use ringlab::store::model::version::ClusterId;
use ringlab_disk::directory::Directory;

use super::data_dir::{check_unused, replace_file};
use crate::{Config, Error, Peering};

const PERMIT: &str = ".may-found";

/// Creates the directory if necessary, and puts a permit in it.
pub(crate) fn grant(data: &Path) -> Result<(), Error> {
    check_unused(data)?;
    if !data.is_dir() {
        Directory::open(data).map_err(|error| Error::directory(data, error))?;
    }
    replace_file(data, PERMIT, "")
}

/// Fails, with the remedy, unless the process may found a cluster by itself.
pub(super) fn check(config: &Config) -> Result<(), String> {
    if !config.require_init || has_permit(config) {
        return Ok(());
    }
    Err(format!(
        "the data directory is empty; if its volume is not mounted, mount it, or else allow a new, \
         empty store with `ringlab init --data {}`",
        config.data.display()
    ))
}

/// Like [`check`], for founding `cluster` with other processes. `address` is this one's, once known.
pub(super) fn check_shared(
    config: &Config,
    cluster: ClusterId,
    address: Option<&str>,
) -> Result<(), String> {
    let was_member = |options| has_record(options, cluster, address);
    if has_permit(config) || !config.peering.as_ref().is_some_and(was_member) {
        return check(config);
    }
    Err(format!(
        "this process has been a member of the cluster, but its data directory is empty and no \
         peer knows the members; if the data volumes are not mounted, mount them; to start again \
         without the data, run `ringlab init --data {}` for every process, and import a backup",
        config.data.display()
    ))
}

/// Uses up the permit of a process that now has a node, and records its membership.
pub(super) fn close(config: &Config, cluster: ClusterId, address: Option<&str>) {
    if has_permit(config)
        && let Err(error) = fs::remove_file(config.data.join(PERMIT))
    {
        tracing::warn!(%error, "cannot delete {PERMIT} in the data directory");
    }
    // Without `expect`, an existing secret never founds a cluster.
    let options = config.peering.iter().find(|peers| peers.expect.is_some());
    if let Some((options, address)) = options.zip(address)
        && !is_within(&options.secret, &config.data)
        && !has_record(options, cluster, Some(address))
        && let Err(error) = add_record(options, cluster, address)
        && !config.require_init
    {
        tracing::warn!(
            path = ?record_path(options),
            %error,
            "cannot record this membership, so processes that all start without their data \
             volumes would found the cluster again; add --require-init"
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

fn has_record(options: &Peering, cluster: ClusterId, address: Option<&str>) -> bool {
    let (text, cluster) = (
        fs::read_to_string(record_path(options)).unwrap_or_default(),
        format!("{:016x}", cluster.0),
    );
    let mut records = text.lines().filter_map(|line| line.split_once(' '));
    records.any(|record| record.0 == cluster && address.is_none_or(|own| own == record.1))
}

/// Appends in one write, because the processes of one machine may share the secret.
fn add_record(options: &Peering, cluster: ClusterId, address: &str) -> io::Result<()> {
    let path = std::path::absolute(record_path(options))?;
    let mut file = File::options().append(true).create(true).open(&path)?;
    file.write_all(format!("{:016x} {address}\n", cluster.0).as_bytes())?;
    file.sync_all()?;
    File::open(path.with_file_name(""))?.sync_all()
}

fn is_within(file: &Path, directory: &Path) -> bool {
    let paths = file.canonicalize().ok().zip(directory.canonicalize().ok());
    paths.is_some_and(|(file, directory)| file.starts_with(directory))
}
