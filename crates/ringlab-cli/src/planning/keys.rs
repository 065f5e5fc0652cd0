//! Streams keys from a file, stdin or a live cluster, with a progress bar.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use indicatif::ProgressBar;
use ringlab_core::keyspace::KeyError;
use ringlab_keyfile::{BadRowReason, Options, ReadError, Reader, Report, Role, Sink, Syntax};
use ringlab_plan::internal::format::plural;
use ringlab_plan::placement::Topology;
use ringlab_plan::plan::{Analysis, Locator, PlanError, Step};
use ringlab_server::valkey::{self, Survey};
use tokio::runtime::Runtime;

use super::questions::Questions;
use super::spool::Spool;
use crate::output::{Output, set_total, style};

const CHUNK_BYTES: usize = 256 << 10;
/// The most keys whose requests are held in memory while a live cluster is read.
const REQUESTED_KEYS_MAX: u64 = 5_000_000;

#[derive(Args)]
#[command(next_help_heading = "Keys (asked for unless the file makes them evident)")]
pub(super) struct KeyArgs {
    /// A list, table, log or Kafka dump; - for stdin
    ///
    /// It may be gzipped
    #[arg(long, value_name = "FILE")]
    pub(super) keys: Option<PathBuf>,
    /// Format of the key file: lines, csv, tsv, semicolon-csv, pipes, spaces, uniq, table, json,
    /// json-lines, redis-cli, access-log, tcp-log, metadump, kafka-console or whisper
    #[arg(long, value_name = "NAME")]
    format: Option<Syntax>,
    /// Character encoding, such as windows-1251; utf-8 takes the bytes as they are
    ///
    /// Without it, the file must have a byte order mark, or keys in UTF-8
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// Lines before the header or the first row
    #[arg(long, value_name = "COUNT")]
    skip_lines: Option<u32>,
    /// Whether the first row names the columns
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no())]
    #[arg(hide_possible_values = true)]
    header: Option<bool>,
    /// Column of the keys, by name or number; several for a composite key
    #[arg(long, value_name = "COLUMN")]
    key_column: Option<String>,
    /// Column of the request counts, or none
    #[arg(long, value_name = "COLUMN")]
    requests_column: Option<String>,
    /// Column of the sizes, or none
    #[arg(long, value_name = "COLUMN")]
    bytes_column: Option<String>,
    /// Decimal mark, . or ,; fractions are then rounded
    #[arg(long, value_name = "MARK")]
    decimal: Option<char>,
    /// Whether to remove spaces around a key
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no())]
    #[arg(hide_possible_values = true)]
    trim_keys: Option<bool>,
    /// Read a row such as "Total" as a key
    #[arg(long)]
    keep_totals: bool,
    /// Skip every row that could be a total
    #[arg(long, conflicts_with = "keep_totals")]
    skip_totals: bool,
    /// Take keys such as 1.23E+11 or 1001.0 as they are
    #[arg(long)]
    keep_floats: bool,
    /// Exit with 0 even if rows that cannot be read are left out
    #[arg(long)]
    allow_bad_rows: bool,
}

pub(super) fn yes_or_no() -> impl TypedValueParser<Value = bool> {
    const YES: [&str; 5] = ["true", "y", "t", "on", "1"];
    let yes = PossibleValue::new("yes").aliases(YES);
    let no = PossibleValue::new("no").aliases(["false", "n", "f", "off", "0"]);
    PossibleValuesParser::new([yes, no]).map(|word| word == "yes" || YES.contains(&word.as_str()))
}

impl KeyArgs {
    /// Fails if the answer lacks rows of the file, unless the user has allowed that.
    pub(super) fn check_complete(&self, keys: &Keys) -> Result<()> {
        if let Some(report) = &keys.report
            && let Some(first) = report.first_bad.first()
            && !self.allow_bad_rows
        {
            let remedy = match first.reason {
                BadRowReason::Requests { .. } => "set --requests-column none to keep its key",
                BadRowReason::Bytes { .. } => "set --bytes-column none to keep its key",
                _ => "set --allow-bad-rows to do without such rows",
            };
            bail!(
                "the result lacks {} of the key file, starting with {first}; correct the file, or \
                 {remedy}",
                plural(report.bad_rows, "bad row")
            );
        }
        Ok(())
    }

    /// Returns a note on the flags that describe a key file, if there is none.
    fn unused(&self) -> Option<String> {
        let flags = [
            ("--format", self.format.is_some()),
            ("--encoding", self.encoding.is_some()),
            ("--skip-lines", self.skip_lines.is_some()),
            ("--header", self.header.is_some()),
            ("--key-column", self.key_column.is_some()),
            ("--requests-column", self.requests_column.is_some()),
            ("--bytes-column", self.bytes_column.is_some()),
            ("--decimal", self.decimal.is_some()),
            ("--trim-keys", self.trim_keys.is_some()),
            ("--keep-totals", self.keep_totals),
            ("--skip-totals", self.skip_totals),
            ("--keep-floats", self.keep_floats),
            ("--allow-bad-rows", self.allow_bad_rows),
        ];
        let given = flags.into_iter().filter(|&(_, is_given)| is_given);
        let given: Vec<_> = given.map(|(flag, _)| flag).collect();
        (self.keys.is_none() && !given.is_empty()).then(|| {
            format!(
                "Ignored {}, because there is no --keys file.",
                given.join(", ")
            )
        })
    }

    fn options(&self, topology: &Topology) -> Options {
        let mut options = Options::default();
        options.hashed = Some(topology.hashed());
        options.format = self.format;
        options.encoding = self.encoding.clone();
        options.skip_lines = self.skip_lines;
        options.header = self.header;
        options.key_column = self.key_column.clone();
        options.requests_column = self.requests_column.clone();
        options.bytes_column = self.bytes_column.clone();
        options.decimal = self.decimal;
        options.trim_keys = self.trim_keys;
        options.keep_totals = (self.keep_totals || self.skip_totals).then_some(self.keep_totals);
        options.keep_floats = self.keep_floats;
        options
    }
}

pub(super) struct Keys {
    path: Option<PathBuf>,
    options: Options,
    /// The first bytes of the file, which may be stdin.
    head: Vec<u8>,
    live: Option<Live>,
    /// Whether a file or a live cluster supplies keys.
    pub(super) are_given: bool,
    /// How the file was read.
    pub(super) report: Option<Report>,
    /// Caveats of reading a live cluster, and flags that have no effect.
    pub(super) notes: Vec<String>,
    /// Keeps the keys of an analysis for a second pass.
    pub(super) spool: Option<Spool>,
}

impl Keys {
    pub(super) fn new(args: &KeyArgs, topology: &Topology, live: Option<Live>) -> Self {
        Self {
            path: args.keys.clone(),
            options: args.options(topology),
            head: Vec::new(),
            notes: Vec::from_iter(args.unused()),
            are_given: args.keys.is_some() || live.is_some(),
            live,
            report: None,
            spool: None,
        }
    }

    /// Runs the analysis on the keys, or on the hash space if there are none.
    pub(super) fn analyze<R>(&mut self, analysis: Analysis<R>) -> Result<R> {
        if self.are_given {
            return self.analyze_given(analysis);
        }
        ensure!(self.spool.is_none(), PlanError::NoKeys);
        self.analyze_given(analysis.with_hash_space())
    }

    fn analyze_given<R>(&mut self, mut analysis: Analysis<R>) -> Result<R> {
        let mut spool = self.spool.take();
        self.read_merged(&mut |key, requests, bytes| {
            analysis.push(key, requests, bytes)?;
            if let Some(spool) = &mut spool {
                spool.push(key);
            }
            Ok(())
        })?;
        if let Some(report) = &self.report {
            analysis.add_dump(&report.dump)?;
        }
        self.spool = spool;
        let bar = ProgressBar::new(1_000).with_style(style("{bar:24} analyzing, {elapsed}"));
        // One step can take seconds, such as building a ring of millions of points.
        bar.enable_steady_tick(Duration::from_millis(250));
        loop {
            match analysis.step()? {
                Step::Working(done) => bar.set_position((1e3 * done) as u64),
                Step::Done(result) => return Ok(result),
            }
        }
    }

    /// Adds the questions about the first keys, and about their placement by `locator`.
    pub(super) fn survey(&mut self, mut locator: Locator, questions: &mut Questions) {
        if let Some(path) = &self.path {
            if self.head.is_empty() {
                let read =
                    |file: Box<dyn Read>| file.take(CHUNK_BYTES as u64).read_to_end(&mut self.head);
                open(path).and_then(read).ok();
            }
            let mut reader = Reader::new(self.options.clone());
            if let Err(error) = self.count_head(&mut reader, &mut locator) {
                let readings = reader.readings(&error);
                questions.add_readings(path.display(), &error, &readings);
                if let Some(first) = readings.first() {
                    reader = Reader::new(first.options.clone());
                    self.count_head(&mut reader, &mut locator).ok();
                }
            }
            // A dump's partitions may answer for the producer's settings.
            let mut columns = reader.report().columns.iter();
            if columns.any(|column| column.role == Some(Role::Partition)) {
                return;
            }
        }
        for error in locator.open_settings() {
            questions.add_error(&error.into());
        }
    }

    fn count_head(&self, reader: &mut Reader, locator: &mut Locator) -> Result<(), ReadError> {
        let sink: &mut Sink<'_> = &mut |key, requests, _| {
            locator.count(key, requests);
            Ok(())
        };
        reader.push(&self.head, sink)?;
        if self.head.len() < CHUNK_BYTES {
            reader.finish(sink)?;
        }
        Ok(())
    }

    /// Takes the keys and sizes from a live cluster, and only their requests from a file.
    fn read_merged(&mut self, sink: &mut Sink<'_>) -> Result<()> {
        let Some(mut live) = self.live.take() else {
            return self.read(sink);
        };
        self.notes
            .push("Sizes are the cluster's own estimates, from MEMORY USAGE.".to_owned());
        if self.path.is_none() {
            return live.read(sink);
        }
        let mut requested = BTreeMap::<Vec<u8>, u64>::new();
        self.read(&mut |key, requests, _| {
            if requested.len() as u64 == REQUESTED_KEYS_MAX && !requested.contains_key(key) {
                return Err(KeyError::TooMany {
                    limit: REQUESTED_KEYS_MAX,
                });
            }
            let sum = requested.entry(key.to_vec()).or_default();
            *sum = sum.saturating_add(requests);
            Ok(())
        })?;
        live.read(&mut |key, _, bytes| sink(key, requested.remove(key).unwrap_or(0), bytes))?;
        self.notes.push(format!(
            "Keys and sizes are from the cluster, and only the requests from the file. \
             Left out {} that the file has and the cluster does not.",
            plural(requested.len() as u64, "key")
        ));
        Ok(())
    }

    pub(super) fn read(&mut self, sink: &mut Sink<'_>) -> Result<()> {
        match (&self.path, &mut self.live) {
            (Some(path), _) => {
                let report = read_file(path, self.options.clone(), &mut self.head, sink);
                self.report =
                    Some(report.with_context(|| format!("cannot read {}", path.display()))?);
            }
            (None, Some(live)) => live.read(sink)?,
            (None, None) => {}
        }
        Ok(())
    }
}

/// Opens a file, or stdin for `-`.
pub(super) fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    if path != Path::new("-") {
        return Ok(Box::new(File::open(path)?));
    }
    if io::stdin().is_terminal() {
        eprintln!("Paste the text, then press Ctrl-D.");
    }
    Ok(Box::new(io::stdin()))
}

fn read_file(
    path: &Path,
    options: Options,
    head: &mut Vec<u8>,
    sink: &mut Sink<'_>,
) -> Result<Report> {
    let bar = match path.metadata() {
        Ok(file) if file.is_file() => ProgressBar::new(file.len())
            .with_style(style("{bar:24} {bytes}/{total_bytes}, {eta} left")),
        _ => ProgressBar::no_length().with_style(style("{spinner} {bytes}, {elapsed}")),
    };
    let (mut file, mut reader, mut chunk) = (
        bar.wrap_read(open(path)?),
        Reader::new(options),
        vec![0; CHUNK_BYTES],
    );
    file.by_ref().take(CHUNK_BYTES as u64).read_to_end(head)?;
    reader.push(head, sink)?;
    // A terminal gives more input after its end.
    while head.len() == CHUNK_BYTES
        && let length @ 1.. = file.read(&mut chunk)?
    {
        reader.push(&chunk[..length], sink)?;
    }
    reader.finish(sink)?;
    Ok(reader.report().clone())
}

pub(super) struct Live {
    pub(super) survey: Survey,
    runtime: Runtime,
}

impl Live {
    pub(super) fn connect(options: &valkey::Options, rate: NonZeroU32) -> Result<Self> {
        let runtime = Runtime::new()?;
        // The error's message already includes its sources.
        let survey = runtime
            .block_on(Survey::start(options, rate))
            .map_err(|error| anyhow!("{error}"))?;
        Ok(Self { survey, runtime })
    }

    fn read(&mut self, sink: &mut Sink<'_>) -> Result<()> {
        let bar = Output::default().progress();
        set_total(&bar, self.survey.estimated_keys());
        while let Some(batch) = self.runtime.block_on(self.survey.next_batch())? {
            for (key, bytes) in batch {
                if let Err(reason) = sink(&key, 1, Some(bytes)) {
                    bar.suspend(|| eprintln!("warning: left out a key, because {reason}"));
                }
                bar.inc(1);
            }
        }
        Ok(())
    }
}
