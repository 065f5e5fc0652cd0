//! Reads the records of a stopped engine in ring order. It changes nothing, and damage does not stop
//! it: it goes on with what verifies, and notes what it has missed.

use std::collections::BTreeMap;
use std::vec;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::log::{LogFormat, LogPosition};

use super::error::Corruption;
use super::manifest::{Listed, Manifest};
use super::recovery::synced_length;
use super::sstable::Table;
use super::sstable::reader::BlockReader;
use super::wal::decode_write;
use super::{WAL, WAL_V1, sstable};

/// The endings of the names of files that were set aside.
const SET_ASIDE: [&str; 2] = ["corrupt", "aside"];

/// A reader of one disk's records.
pub(crate) struct OfflineStore<'a, D> {
    /// The live log and tables, newest first. The first entry of a key hides the others.
    live: Vec<Run<'a, D>>,
    /// Files that the manifest does not list. Their age is unknown, so all their entries count.
    salvaged: Vec<Run<'a, D>>,
    /// Files that have the name of a live one, and count as unlisted.
    foreign: Vec<String>,
    /// The tokens at which live records may have been missed. It is final up to the next key.
    pub(crate) damaged: RangeSet,
    /// What is wrong with the files, once for each.
    pub(crate) problems: Vec<String>,
    /// The number of files that only salvage reads.
    pub(crate) unlisted_files: usize,
}

/// A key's records on one disk. Either may be empty.
pub(crate) struct Found {
    pub(crate) live: Siblings,
    pub(crate) salvaged: Siblings,
}

/// A sequence of entries in ring order.
struct Run<'a, D> {
    entries: vec::IntoIter<(Key, Siblings)>,
    /// The source of further entries, if the run is a table.
    blocks: Option<BlockReader<'a, D>>,
    /// The token of the last entry that has been read.
    last: Token,
    has_problem: bool,
}

/// The kind and number that a file was written with.
#[derive(Clone, Copy)]
enum DataFile {
    Table(u64),
    Log(LogFormat, u64),
}

impl<'a, D: Disk> OfflineStore<'a, D> {
    /// Reads the log, and the first block of each table. The log must reach `watermark`.
    pub(crate) fn open(disk: &'a D, watermark: Option<LogPosition>, salvage: bool) -> Self {
        let mut store = Self {
            live: Vec::new(),
            salvaged: Vec::new(),
            foreign: Vec::new(),
            damaged: RangeSet::default(),
            problems: Vec::new(),
            unlisted_files: 0,
        };
        let mut names = disk.list().unwrap_or_else(|error| {
            store.lose_all(error);
            Vec::new()
        });
        match Manifest::read(disk) {
            Ok(manifest) => {
                store.open_live(disk, &manifest, &names, watermark);
                names.retain(|name| !is_live(&manifest, name) || store.foreign.contains(name));
            }
            Err(error) => store.lose_all(error),
        }
        // An empty file only reserves the name for a corrupt table that is still in use.
        names.retain(|name| DataFile::parse(name).is_some() && disk.length(name) != Ok(0));
        store.unlisted_files = names.len();
        if salvage {
            store.open_unlisted(disk, &names);
        }
        store.refill();
        store
    }

    /// Returns the lowest key that has not been taken.
    pub(crate) fn next_key(&self) -> Option<&Key> {
        let runs = self.live.iter().chain(&self.salvaged);
        runs.filter_map(Run::next_key).min()
    }

    /// Takes the records of `key`, which must not be above [`Self::next_key`].
    pub(crate) fn take(&mut self, key: &Key) -> Found {
        let live = self.live.iter_mut().filter_map(|run| run.take(key));
        let live = live.reduce(|newest, _| newest).unwrap_or_default();
        let mut salvaged = Siblings::default();
        for record in self.salvaged.iter_mut().filter_map(|run| run.take(key)) {
            salvaged.join(&record);
        }
        self.refill();
        Found { live, salvaged }
    }

    fn refill(&mut self) {
        for run in &mut self.live {
            if let Some(gap) = run.refill(&mut self.problems) {
                self.damaged = self.damaged.union(&gap.into());
            }
        }
        for run in &mut self.salvaged {
            run.refill(&mut self.problems);
        }
    }

    fn open_live(
        &mut self,
        disk: &'a D,
        manifest: &Manifest,
        names: &[String],
        watermark: Option<LogPosition>,
    ) {
        let writes = self.replay(disk, manifest, names, watermark);
        self.live.push(Run::in_memory(writes));
        for &Listed { number, id } in manifest.tables.iter().rev() {
            let table = id.and_then(|_| Table::open(disk, number).ok());
            if let Some(Err(foreign)) = table.map(|table| table.identify(disk, id)) {
                self.reject(foreign);
                continue;
            }
            match BlockReader::open(disk, &sstable::file_name(number), number) {
                Ok(blocks) => self.live.push(Run::of_table(blocks)),
                Err(problem) => self.lose_all(problem),
            }
        }
    }

    /// Returns the last record of each key in the live log, even if damage precedes it.
    fn replay(
        &mut self,
        disk: &D,
        manifest: &Manifest,
        names: &[String],
        watermark: Option<LogPosition>,
    ) -> BTreeMap<Key, Siblings> {
        let format = manifest.log_format;
        let numbers = names.iter().filter_map(|name| format.number_of(name));
        if watermark.is_none() && numbers.clone().next().is_none() {
            self.lose_all("the write-ahead log is missing");
        }
        // A watermark at offset 0 may name a segment that was never created. Any other proves that
        // its segment existed.
        let watermark = watermark.filter(|mark| mark.offset > 0);
        let last = numbers.chain(watermark.map(|mark| mark.segment)).max();
        let mut segments = Vec::new();
        for number in manifest.first_log..last.map_or(0, |last| last.saturating_add(1)) {
            match Segment::read(disk, format, number) {
                Ok(segment) if segment.is_foreign() => {
                    self.reject(Corruption::foreign_file(segment.file()));
                }
                Ok(segment) => segments.push((number, segment)),
                Err(error) => self.lose_all(error),
            }
        }
        let mut writes = BTreeMap::new();
        for (index, (number, segment)) in segments.iter().enumerate() {
            let next = segments.get(index + 1).map(|(_, next)| next);
            let marked = watermark.filter(|mark| mark.segment == *number);
            let synced = synced_length(segment, next).max(marked.unwrap_or_default().offset);
            let mut is_intact = segment.scan(synced).corrupt.is_empty();
            for write in all_writes(segment) {
                is_intact &= write.is_some();
                writes.extend(write);
            }
            if !is_intact {
                self.lose_all(format!("{} is corrupt or truncated", segment.file()));
            }
        }
        writes
    }

    fn open_unlisted(&mut self, disk: &'a D, names: &[String]) {
        let mut writes = BTreeMap::<Key, Siblings>::new();
        for name in names {
            match DataFile::parse(name) {
                Some(DataFile::Table(number)) => match BlockReader::open(disk, name, number) {
                    Ok(blocks) => self.salvaged.push(Run::of_table(blocks)),
                    Err(problem) => self.problems.push(problem),
                },
                Some(DataFile::Log(format, number)) => match disk.read_all(name) {
                    Ok(bytes) => {
                        let segment = Segment::parse(bytes, format, number);
                        for (key, record) in all_writes(&segment).flatten() {
                            writes.entry(key).or_default().join(&record);
                        }
                    }
                    Err(error) => self.problems.push(error.to_string()),
                },
                None => {}
            }
        }
        self.salvaged.push(Run::in_memory(writes));
    }

    fn reject(&mut self, foreign: Corruption) {
        self.lose_all(&foreign);
        self.foreign.push(foreign.file);
    }

    fn lose_all(&mut self, problem: impl ToString) {
        self.damaged = RangeSet::default().complement();
        self.problems.push(problem.to_string());
    }
}

impl<'a, D: Disk> Run<'a, D> {
    fn in_memory(entries: BTreeMap<Key, Siblings>) -> Self {
        Self {
            entries: Vec::from_iter(entries).into_iter(),
            blocks: None,
            last: Token(0),
            has_problem: false,
        }
    }

    fn of_table(blocks: BlockReader<'a, D>) -> Self {
        Self {
            blocks: Some(blocks),
            ..Self::in_memory(BTreeMap::new())
        }
    }

    fn next_key(&self) -> Option<&Key> {
        self.entries.as_slice().first().map(|(key, _)| key)
    }

    fn take(&mut self, key: &Key) -> Option<Siblings> {
        self.next_key().filter(|&next| next == key)?;
        self.entries.next().map(|(_, record)| record)
    }

    /// Reads the next intact block if the last is used up. Returns the tokens of those in between.
    fn refill(&mut self, problems: &mut Vec<String>) -> Option<TokenRange> {
        let mut has_gap = false;
        while self.entries.len() == 0
            && let Some(block) = self.blocks.as_mut().and_then(Iterator::next)
        {
            match block {
                Ok(entries) => self.entries = entries.into_iter(),
                Err(problem) => {
                    problems.extend((!self.has_problem).then_some(problem));
                    has_gap = true;
                    self.has_problem = true;
                }
            }
        }
        // The gap includes the tokens at both ends, because other keys may share them.
        let gap = TokenRange {
            after: Token(self.last.0.wrapping_sub(1)),
            to: self.next_key().map_or(Token(u64::MAX), Key::token),
        };
        if let Some((key, _)) = self.entries.as_slice().last() {
            self.last = key.token();
        }
        has_gap.then_some(gap)
    }
}

impl DataFile {
    /// Parses the name of a table or a log segment, which may have been set aside.
    fn parse(name: &str) -> Option<Self> {
        let mut parts = name.split('.');
        let original = format!("{}.{}", parts.next()?, parts.next()?);
        let is_mark = |part: &str| SET_ASIDE.contains(&part) || part.parse::<u64>().is_ok();
        if !parts.all(is_mark) {
            return None;
        }
        let log = |format: LogFormat| Some(Self::Log(format, format.number_of(&original)?));
        let table = sstable::number_of(&original).map(Self::Table);
        table.or_else(|| log(WAL)).or_else(|| log(WAL_V1))
    }
}

fn is_live(manifest: &Manifest, name: &str) -> bool {
    let table = sstable::number_of(name);
    let log = manifest.log_format.number_of(name);
    table.is_some_and(|table| manifest.has_table(table))
        || log.is_some_and(|log| log >= manifest.first_log)
}

/// Iterates over the records whose checksums match. One that cannot be decoded is `None`.
fn all_writes(segment: &Segment) -> impl Iterator<Item = Option<(Key, Siblings)>> {
    let payloads = segment.payloads(segment.scan(u64::MAX).records);
    payloads.map(|payload| {
        let (key, entry) = decode_write(payload).ok()?;
        Some((key, entry.record))
    })
}
