//! Reads a whole backup and finds what the server would refuse, without storing anything.

use std::io::Read;
use std::time::UNIX_EPOCH;

use anyhow::Result;
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Method};
use ringlab_client::{ImportResponse, Imported, SettingList};
use ringlab_core::internal::api::ApiResult;
use ringlab_core::internal::backup::{Admission, Kind, Limits, Record, RepeatedKeys, at_line};
use ringlab_core::internal::text::encode_key;
use ringlab_core::kv::Code;
use ringlab_core::store::model::settings::{Setting, Settings};

use super::reader::{from_core, read_lines};
use super::repeats::LastRecords;

/// Updating the progress bar for each record would take a good part of the time.
const RECORDS_PER_UPDATE: u64 = 256;

pub(super) struct Check {
    limits: Limits,
    skips_siblings: bool,
    /// Only an import of missing keys refuses repeated ones.
    repeated: Option<RepeatedKeys>,
    unix_millis: u64,
    found: ImportResponse,
    last_records: LastRecords,
}

impl Check {
    pub(super) fn new(limits: Limits, skips_siblings: bool, missing_only: bool) -> Self {
        Self {
            limits,
            skips_siblings,
            repeated: missing_only.then(RepeatedKeys::default),
            unix_millis: UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64,
            found: ImportResponse::default(),
            last_records: LastRecords::default(),
        }
    }

    /// Returns what an import into an empty store would report, and the records that supersede others.
    pub(super) fn run(
        mut self,
        source: impl Read,
        bar: &ProgressBar,
    ) -> Result<(ImportResponse, LastRecords)> {
        read_lines(source, |line| {
            if let Kind::Record(record) = line.kind {
                let added = self.add(line.number, record);
                added.map_err(|error| from_core(at_line(line.number, error)))?;
                if self.found.imported.keys.is_multiple_of(RECORDS_PER_UPDATE) {
                    bar.set_position(self.found.imported.keys);
                }
            }
            Ok(())
        })?;
        Ok((self.found, self.last_records))
    }

    fn add(&mut self, line: u64, record: Record<'_>) -> ApiResult<()> {
        let key = record.decode_key()?;
        if let Some(repeated) = &mut self.repeated {
            repeated.check(line, &record)?;
        } else if record.may_be_left_out(self.skips_siblings) {
            let Imported { keys, skipped } = &self.found.imported;
            self.last_records.insert(&key, keys + skipped.len() as u64);
        }
        match record.admit(&self.limits, self.unix_millis)? {
            Admission::Store(values) => values.validate()?,
            Admission::Expired => self.found.expired += 1,
            Admission::HasSiblings(_) if self.skips_siblings => {
                self.found.imported.skipped.push(encode_key(&key));
                return Ok(());
            }
            Admission::HasSiblings(mut error) => {
                error.message += ", or list and leave out such keys with --skip-siblings";
                return Err(error);
            }
        }
        self.found.imported.keys += 1;
        Ok(())
    }
}

/// Asks the server what one of its keys can hold.
pub(super) fn fetch_limits(client: &Client) -> Result<Limits> {
    let SettingList { settings } = match client.request(Method::GET, "/v1/admin/settings").fetch() {
        // A gateway has no settings, and Valkey keeps one value per key.
        Err(error) if error.code == Code::Unsupported.name() => {
            let mut limits = Limits::HIGHEST;
            limits.keeps_siblings = false;
            return Ok(limits);
        }
        result => result?,
    };
    let mut values = Vec::new();
    for entry in settings {
        // A later release may have more settings.
        if let Ok(setting) = Setting::from_name(&entry.name) {
            values.push((setting, setting.parse(&entry.value)?));
        }
    }
    Ok(Limits::of(&Settings::default().with(&values)?))
}
