//! Writes the files that carry out a plan: the keys to migrate, and a resharding script.

use std::io::{self, BufWriter, Write};
use std::path::{self, Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use ringlab_plan::internal::format::plural;
use ringlab_plan::plan::{Change, Migration, MoveFormat, SlotMove};
use tempfile::NamedTempFile;

use super::cluster::Cluster;
use super::reshard;
use super::spool::Spool;

#[derive(Args)]
#[command(next_help_heading = "Output")]
pub(super) struct Artifacts {
    /// Write the keys to migrate: with source and target to .jsonl or .csv, otherwise one a line
    #[arg(long, value_name = "FILE")]
    moves: Option<PathBuf>,
    /// Write a shell script that moves the slots of a Redis Cluster
    #[arg(long, value_name = "FILE")]
    commands: Option<PathBuf>,
}

pub(super) struct Files {
    moves: Option<Pending>,
    commands: Option<Pending>,
}

impl Artifacts {
    /// Opens the files, so that a bad path fails before the keys are read.
    pub(super) fn prepare(self, cluster: &mut Cluster) -> Result<Files> {
        ensure!(
            self.commands.is_none() || cluster.topology.slots().is_some(),
            "--commands is only for Redis Cluster; use --moves"
        );
        ensure!(
            self.moves.is_none() || self.moves != self.commands,
            "--moves and --commands need different files"
        );
        let create = |path: PathBuf| {
            Pending::create(&path, &cluster.inputs)
                .with_context(|| format!("cannot write {}", path.display()))
        };
        let files = Files {
            moves: self.moves.map(create).transpose()?,
            commands: self.commands.map(create).transpose()?,
        };
        let beside = |output: &Pending| tempfile::tempfile_in(output.path.with_file_name(""));
        cluster.keys.spool = files.moves.as_ref().map(beside).map(Spool::new);
        Ok(files)
    }
}

impl Files {
    /// Returns notes on what was written.
    pub(super) fn write(
        self,
        cluster: &mut Cluster,
        change: &Change,
        slots: &[SlotMove],
    ) -> Result<Vec<String>> {
        let (before, mut notes) = (&cluster.topology, Vec::new());
        if let Some((mut file, spool)) = self.moves.zip(cluster.keys.spool.take()) {
            let migration = Migration::new(before, &change.apply(before, slots)?);
            let altered = write_moves(migration, spool, &mut file)
                .context("cannot write the keys to migrate")?;
            notes.push(format!(
                "Wrote the keys to migrate to {}.",
                file.save()?.display()
            ));
            if altered > 0 {
                notes.push(format!(
                    "That format had to escape {}; a .jsonl file keeps every key exact.",
                    plural(altered, "key")
                ));
            }
        }
        if let Some(mut file) = self.commands {
            let after = change.apply(before, slots)?;
            let script = reshard::script(before, &after, slots, cluster.keys.are_given);
            file.temporary.write_all(script.as_bytes())?;
            notes.push(format!(
                "Wrote the commands to {}. Read them, then run the file with sh.",
                file.save()?.display()
            ));
        }
        Ok(notes)
    }
}

/// Returns the number of keys that the format altered.
fn write_moves(mut migration: Migration, spool: Spool, file: &mut Pending) -> io::Result<u64> {
    let format = match file
        .path
        .extension()
        .unwrap_or_default()
        .to_ascii_lowercase()
        .to_str()
    {
        Some("csv") => MoveFormat::Csv,
        Some("jsonl" | "ndjson" | "json") => MoveFormat::JsonLines,
        _ => MoveFormat::Keys,
    };
    let (mut out, mut lines, mut altered) = (BufWriter::new(&mut file.temporary), Vec::new(), 0);
    out.write_all(format.header().as_bytes())?;
    spool.replay(|key| {
        lines.clear();
        altered += u64::from(!migration.write(key, format, &mut lines));
        out.write_all(&lines)
    })?;
    out.flush().map(|()| altered)
}

/// An output file that replaces any old one only when it is complete.
struct Pending {
    path: PathBuf,
    temporary: NamedTempFile,
}

impl Pending {
    fn create(path: &Path, inputs: &[PathBuf]) -> Result<Self> {
        ensure!(
            path != Path::new("-") && (path.is_file() || !path.exists()),
            "it is not a regular file"
        );
        let path = path.canonicalize().or_else(|_| path::absolute(path))?;
        let is_input = inputs
            .iter()
            .flat_map(|input| input.canonicalize())
            .any(|input| input == path);
        ensure!(
            !is_input,
            "it is an input of this command; choose another name"
        );
        Ok(Self {
            temporary: NamedTempFile::with_prefix_in("ringlab-partial-", path.with_file_name(""))?,
            path,
        })
    }

    fn save(self) -> Result<PathBuf> {
        self.temporary.persist(&self.path)?;
        Ok(self.path)
    }
}
