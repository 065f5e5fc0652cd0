//! The `ringlab` command. `serve` runs a server, the planning commands work on files, and the
//! others call a server's HTTP API.

mod serve;
mod init;
mod restored;
mod keys;
mod status;
mod node;
mod settings;
mod repair;
mod compact;
mod backup;
mod planning;
mod valkey;
mod dashboard;
mod completions;
mod man;
mod address;
mod signals;
mod connection;
mod output;

use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Parser};
use ringlab_client::http::Client;

use crate::connection::Connection;
use crate::output::Output;

/// A request is allocated on one thread and freed on another, which the system allocator does slowly.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A replicated key-value store, and a planner for changes to sharded systems
#[derive(Parser)]
#[command(name = "ringlab", version)]
#[command(
    after_help = "Exit status: 0 success, 1 failure, 2 usage, 3 key not found, 4 siblings, 5 condition failed"
)]
enum Command {
    /// Run a server
    Serve(Box<serve::Serve>),
    /// Serve the dashboard alone, with a simulated cluster and no stored data, or write it as a static site
    Dashboard(dashboard::Dashboard),
    /// Create the secret for a new cluster of processes, or allow a new store in a data directory
    Init(init::Init),
    /// Print a key's value
    Get(Remote<keys::Get>),
    /// Store a value
    Put(Remote<keys::Put>),
    /// Delete a key, or all keys with a prefix
    Delete(Remote<keys::Delete>),
    /// Add to a counter, and print its new value
    Increment(Remote<keys::Increment>),
    /// Give a value a new lifetime, without sending it
    Touch(Remote<keys::Touch>),
    /// List keys, percent-encoded and in byte order
    List(Remote<keys::List>),
    /// Print a key's value, and again whenever it changes
    Watch(Remote<keys::Watch>),
    /// Run the gets, puts and deletes on stdin, in batches
    Batch(Remote<keys::RunBatch>),
    /// Show the nodes and any membership change in progress
    Status(Remote<status::Show>),
    /// Add, remove, update or replace a node
    Node(Remote<node::Node>),
    /// Show or change the cluster's settings
    Settings(Remote<settings::Settings>),
    /// Verify checksums, compare the replicas of every key, and reconcile those that differ
    Repair(Remote<repair::Repair>),
    /// Reclaim the disk space of overwritten and deleted values
    Compact(Remote<compact::Compact>),
    /// Write a backup, from a server or from the directories of stopped nodes
    Export(Remote<backup::Export>),
    /// Restore a backup, replacing keys that already exist
    Import(Remote<backup::Import>),
    /// Mark a stopped node's directory as restored from a snapshot, before it starts
    Restored(restored::Restored),
    #[command(flatten)]
    Planning(planning::Command),
    /// Print a shell completion script
    Completions(completions::Completions),
    /// Write a man page for each command
    Man(man::Man),
}

/// A subcommand that calls a running server.
trait ClientCommand: Args {
    fn run(self, client: &Client, output: Output) -> Result<()>;
}

#[derive(Args)]
struct Remote<C: ClientCommand> {
    #[command(flatten)]
    command: C,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    connection: Connection,
}

impl<C: ClientCommand> Remote<C> {
    fn run(self) -> ExitCode {
        let result = self
            .connection
            .client()
            .and_then(|client| self.command.run(&client, self.output));
        self.output.finish(result)
    }
}

fn main() -> ExitCode {
    #[cfg(all(target_env = "gnu", target_os = "linux", target_feature = "crt-static"))]
    address::use_built_in_sources();
    match Command::parse() {
        Command::Serve(command) => Output::default().finish(command.run()),
        Command::Dashboard(command) => Output::default().finish(command.run()),
        Command::Init(command) => command.output.finish(command.run()),
        Command::Get(command) => command.run(),
        Command::Put(command) => command.run(),
        Command::Delete(command) => command.run(),
        Command::Increment(command) => command.run(),
        Command::Touch(command) => command.run(),
        Command::List(command) => command.run(),
        Command::Watch(command) => command.run(),
        Command::Batch(command) => command.run(),
        Command::Status(command) => command.run(),
        Command::Node(command) => command.run(),
        Command::Settings(command) => command.run(),
        Command::Repair(command) => command.run(),
        Command::Compact(command) => command.run(),
        Command::Export(Remote {
            command, output, ..
        }) if command.is_offline() => output.finish(command.run_offline(output)),
        Command::Export(command) => command.run(),
        Command::Import(Remote {
            command,
            output,
            connection,
        }) if command.is_dry_run() && connection.has_no_server() => {
            output.finish(command.dry_run(None, output))
        }
        Command::Import(command) => command.run(),
        Command::Restored(command) => command.output.finish(command.run()),
        Command::Planning(command) => command.run(),
        Command::Completions(command) => Output::default().finish(command.run()),
        Command::Man(command) => Output::default().finish(command.run()),
    }
}
