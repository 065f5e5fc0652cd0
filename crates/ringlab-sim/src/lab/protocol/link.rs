//! Shareable links. Version 3 is `v3.` followed by zlib-compressed JSON in base64url.
//! Version 4 adds the actions of an application's test, version 5 the settings that a spec cannot hold,
//! version 6 counters, watches and the options of an ordered listing, version 7 touches, and version 8 held messages.
//! Version 9 is followed by a dot and the user's [packed](crate::dataset::packed) keys.
//! Version 10 adds requests that end the background writes to their key, and may have packed keys too.
//! Version 11 adds one-way cuts and the identity of the user's keys.
//! Version 12 adds the faults of an application's clients, and the calls that they abandon.
//! A link has the lowest version that can hold its run.
//!
//! The JSON names the fields and variants of [`Link`] and its parts, so renaming one breaks links.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_zlib_with_limit};
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::hash::token;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::action::check_range;
use super::{ACTIONS_MAX, Action, LabError, Operation, OperationKind, TimedAction, Workload};
use crate::dataset::packed::unpack;
#[cfg(feature = "internal")]
use crate::dataset::reader::Options;
use crate::engine::protocol::{ClusterSpec, Command, CommandError, KeySource, Setting, SpecError};
use crate::spec::{FRAGMENT_BYTES_MAX, FragmentError};

/// The time at which a lab's clock stops: 30 days.
pub const TIME_MAX: Instant = Instant(30 * 24 * 60 * 60 * 1_000_000);
/// Maximum length of [`Link::view`].
pub(crate) const VIEW_BYTES_MAX: usize = 512;
/// Maximum decompressed size, so that a small link cannot exhaust memory.
const JSON_BYTES_MAX: usize = 4 << 20;
/// The extension of a file that holds a run, without the dot.
pub const FILE_EXTENSION: &str = "ringlab";
/// Maximum size of such a file. The largest branch fits, even if its values do not compress.
pub const FILE_BYTES_MAX: usize = 96 << 20;
const FILE_JSON_BYTES_MAX: usize = 192 << 20;
/// The versions that hold a whole run.
const VERSIONS: RangeInclusive<u8> = 3..=12;
/// The version that always has packed keys. Later ones may have them.
const KEYS_VERSION: u8 = 9;
const COMPRESSION_LEVEL: u8 = 6;

/// Settings under which hints, repairs and flushes all happen within minutes of light traffic.
const FRESH_SETTINGS: [(Setting, u64); 6] = [
    (Setting::Strictness, 1),
    (Setting::AntiEntropy, 1),
    (Setting::AntiEntropyInterval, 10_000),
    (Setting::BucketCount, 64),
    (Setting::MemtableBytes, 8 << 10),
    (Setting::LogSegmentBytes, 8 << 10),
];

/// Everything that determines a run, and how to show it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Link {
    /// The view to open. The simulator does not interpret it.
    pub view: String,
    /// Whether to open with the clock stopped.
    pub paused: bool,
    /// The cluster at time zero.
    pub spec: ClusterSpec,
    /// The workload at time zero.
    pub workload: Workload,
    /// The actions, in time order.
    pub actions: Vec<TimedAction>,
    /// The time to replay to. No action is later.
    pub at: Instant,
    /// Where an encoded link has the `sibling-bytes-max` of `spec`. It is empty at any other time.
    #[serde(default)]
    pub(crate) later_settings: BTreeMap<String, u64>,
    /// The user's own keys, if they chose to include them in the link; `spec` only identifies the key set.
    /// The module `dataset::packed` defines their encoding.
    /// A lab never puts them into its own links.
    #[serde(skip)]
    pub keys: Option<String>,
    /// What identifies the user's keys that `spec` names. Links before version 11 lack it.
    /// A lab never puts it into its own links.
    #[serde(default)]
    pub key_identity: Option<KeyIdentity>,
}

/// What tells a user's keys from others of the same name and number, and how to get them from their file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyIdentity {
    /// The fingerprint of the keys.
    pub fingerprint: Fingerprint,
    /// The key file reader's options as a JSON object, or nothing if all were left unset.
    pub reading: String,
}

/// Checksums of a key set, which do not depend on the order of its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint {
    /// Covers the keys.
    pub keys: u32,
    /// Covers their request counts and sizes.
    pub loads: u32,
}

impl KeyIdentity {
    /// Creates the identity of keys that were read with `options`.
    #[cfg(feature = "internal")]
    #[must_use]
    pub fn new(keyspace: &Keyspace, options: &Options) -> Self {
        let chosen = Some(options).filter(|options| **options != Options::default());
        let reading = chosen.and_then(|options| serde_json::to_string(options).ok());
        Self {
            fingerprint: Fingerprint::of(keyspace),
            reading: reading.unwrap_or_default(),
        }
    }

    /// Returns the options that the keys were read with, unless all were left unset.
    #[cfg(feature = "internal")]
    #[must_use]
    pub fn options(&self) -> Option<Options> {
        // `from_str` would add a second copy of the parser to the dashboard.
        serde_json::from_slice(self.reading.as_bytes()).ok()
    }
}

impl Fingerprint {
    /// Computes the fingerprint. Links hold it, so it must never change.
    #[must_use]
    pub fn of(keyspace: &Keyspace) -> Self {
        let (mut keys, mut loads) = (0_u32, 0_u32);
        for row in 0..keyspace.len() {
            let (hash, load) = (keyspace.token(row).0, keyspace.load_of(row));
            let words = [hash, load.requests, load.bytes].map(u64::to_le_bytes);
            keys = keys.wrapping_add(hash as u32);
            loads = loads.wrapping_add(token(words.as_flattened()).0 as u32);
        }
        Self { keys, loads }
    }
}

/// The reason a link cannot be written or opened.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum LinkError {
    /// The link is too large before or after compression.
    #[error("the link exceeds the limit of {FRAGMENT_BYTES_MAX} bytes ({} MiB uncompressed): share a run with fewer actions or smaller values", JSON_BYTES_MAX >> 20)]
    TooLong,
    /// The format version is unsupported.
    #[error("unsupported link version {0:?}; expected v1 to v{last}", last = VERSIONS.end())]
    Version(String),
    /// The link is truncated or corrupt.
    #[error("part of the link is missing or changed: copy the whole link again")]
    Broken,
    /// The initial cluster is invalid.
    #[error(transparent)]
    Cluster(CommandError),
    /// A number is out of range.
    #[error(transparent)]
    Limit(#[from] LabError),
    /// An action is invalid.
    #[error("action {number} of the link is invalid: {reason}")]
    Action {
        /// The action's position, counting from 1.
        number: u32,
        /// What is wrong with it.
        reason: String,
    },
    /// The file is too large before or after compression.
    #[error("the run exceeds the file limit of {} MiB ({} MiB uncompressed): share a run with fewer actions or smaller values", FILE_BYTES_MAX >> 20, FILE_JSON_BYTES_MAX >> 20)]
    FileTooLarge,
}

/// Returns whether a reader of version 5 would refuse the action, or ignore part of it.
fn needs_version_6(action: &Action) -> bool {
    let is_new = |operation: &Operation| {
        matches!(
            operation.op,
            OperationKind::Increment | OperationKind::Watch
        ) || operation.start.is_some()
            || operation.end.is_some()
            || operation.reverse
            || operation.values
    };
    matches!(action, Action::Call(call) if call.operations.iter().any(is_new))
}

fn has_touch(action: &Action) -> bool {
    let is_touch = |operation: &Operation| operation.op == OperationKind::Touch;
    matches!(action, Action::Call(call) if call.operations.iter().any(is_touch))
}

fn prefix(version: u8) -> String {
    format!("v{version}.")
}

/// The largest encoded link of one form, and the error beyond that.
struct Limits {
    text_bytes: usize,
    json_bytes: usize,
    error: LinkError,
}

impl Limits {
    const FRAGMENT: Self = Self {
        text_bytes: FRAGMENT_BYTES_MAX,
        json_bytes: JSON_BYTES_MAX,
        error: LinkError::TooLong,
    };
    const FILE: Self = Self {
        text_bytes: FILE_BYTES_MAX,
        json_bytes: FILE_JSON_BYTES_MAX,
        error: LinkError::FileTooLarge,
    };
}

impl Link {
    /// Creates a link to a cluster at time zero, without traffic.
    #[must_use]
    pub const fn new(spec: ClusterSpec) -> Self {
        Self {
            view: String::new(),
            paused: false,
            spec,
            workload: Workload::OFF,
            actions: Vec::new(),
            at: Instant::ZERO,
            later_settings: BTreeMap::new(),
            keys: None,
            key_identity: None,
        }
    }

    /// Makes the link name other keys, at time zero and in each cluster that an action opens.
    pub fn set_keys(&mut self, keys: &KeySource) {
        self.spec.keys = keys.clone();
        for timed in &mut self.actions {
            timed.set_keys(keys);
        }
    }

    /// Returns the default start: [`ClusterSpec::fresh`] with light traffic, sloppy quorums,
    /// anti-entropy every ten seconds and small memtables.
    #[must_use]
    pub fn fresh(seed: u64) -> Self {
        let mut spec = ClusterSpec::fresh(seed);
        spec.settings.chosen.extend(FRESH_SETTINGS);
        Self {
            workload: Workload::LIGHT,
            ..Self::new(spec)
        }
    }

    /// Encodes the link as a URL fragment, without the leading `#`.
    ///
    /// # Errors
    ///
    /// Fails if the link is too large or invalid, and so could not be opened.
    #[inline]
    pub fn to_fragment(&self) -> Result<String, LinkError> {
        self.encode(Limits::FRAGMENT)
    }

    /// Encodes the link as the text of a file: the same as a fragment, under higher limits.
    ///
    /// # Errors
    ///
    /// Fails if the link is too large or invalid, and so could not be opened.
    #[inline]
    pub fn to_file(&self) -> Result<String, LinkError> {
        self.encode(Limits::FILE)
    }

    /// Decodes and validates a URL fragment. Versions 1 and 2 hold only a spec, as in [`Link::new`].
    ///
    /// # Errors
    ///
    /// Fails if the fragment is too long, corrupt, of an unknown version or invalid.
    #[inline]
    pub fn from_fragment(fragment: &str) -> Result<Self, LinkError> {
        Self::decode(fragment, Limits::FRAGMENT)
    }

    /// Decodes and validates the text of a file.
    ///
    /// # Errors
    ///
    /// Fails if the text is too long, corrupt, of an unknown version or invalid.
    #[inline]
    pub fn from_file(text: &str) -> Result<Self, LinkError> {
        Self::decode(text.trim(), Limits::FILE)
    }

    // `#[inline]` has the caller's crate compile the JSON code, which the dashboard does for size.
    #[inline]
    fn encode(&self, limits: Limits) -> Result<String, LinkError> {
        self.check()?;
        let mut stored = self.clone();
        let limit = Setting::SiblingBytesMax;
        if let Some(value) = stored.spec.settings.chosen.remove(&limit) {
            stored.later_settings.insert(limit.to_string(), value);
        }
        let json = serde_json::to_vec(&stored).map_err(|_| LinkError::Broken)?;
        if json.len() > limits.json_bytes {
            return Err(limits.error);
        }
        let prefix = prefix(stored.version());
        let mut packed = URL_SAFE_NO_PAD.encode(compress_to_vec_zlib(&json, COMPRESSION_LEVEL));
        if let Some(keys) = &self.keys {
            packed = format!("{packed}.{keys}");
        }
        if prefix.len() + packed.len() > limits.text_bytes {
            return Err(limits.error);
        }
        Ok(format!("{prefix}{packed}"))
    }

    fn version(&self) -> u8 {
        let has = |is_kind: fn(&Action) -> bool| self.actions.iter().any(|at| is_kind(&at.action));
        if has(|action| matches!(action, Action::Client(..) | Action::Abandon(_))) {
            12
        } else if self.key_identity.is_some() || has(|action| matches!(action, Action::Cut(..))) {
            11
        } else if self.actions.iter().any(|timed| timed.reserves_key) {
            10
        } else if self.keys.is_some() {
            KEYS_VERSION
        } else if has(Action::is_about_messages) {
            8
        } else if has(has_touch) {
            7
        } else if has(needs_version_6) {
            6
        } else if !self.later_settings.is_empty() || has(|action| matches!(action, Action::Set(..)))
        {
            5
        } else if has(|action| matches!(action, Action::Call(_) | Action::Fail(_))) {
            4
        } else {
            3
        }
    }

    #[inline]
    fn decode(text: &str, limits: Limits) -> Result<Self, LinkError> {
        if text.len() > limits.text_bytes {
            return Err(limits.error);
        }
        let strip = |version| Some((version, text.strip_prefix(&prefix(version))?));
        let Some((version, packed)) = VERSIONS.into_iter().find_map(strip) else {
            return Ok(Self::new(ClusterSpec::from_fragment(text)?));
        };
        let (packed, keys) = match packed.split_once('.') {
            Some((run, keys)) if version >= KEYS_VERSION => (run, Some(keys)),
            None if version == KEYS_VERSION => return Err(LinkError::Broken),
            _ => (packed, None),
        };
        let packed = URL_SAFE_NO_PAD
            .decode(packed)
            .map_err(|_| LinkError::Broken)?;
        let json = decompress_to_vec_zlib_with_limit(&packed, limits.json_bytes);
        let json = json.map_err(|error| match error.status {
            TINFLStatus::HasMoreOutput => limits.error,
            _ => LinkError::Broken,
        })?;
        let mut link: Self = serde_json::from_slice(&json).map_err(|_| LinkError::Broken)?;
        for (name, value) in std::mem::take(&mut link.later_settings) {
            let setting = Setting::from_name(&name).map_err(SpecError::Setting)?;
            link.spec.settings.chosen.insert(setting, value);
        }
        if let Some(packed) = keys {
            let found = unpack(packed).ok_or(LinkError::Broken)?.total().keys;
            if !matches!(link.spec.keys, KeySource::Own { keys, .. } if keys == found) {
                return Err(LinkError::Broken);
            }
            link.keys = Some(packed.to_owned());
        }
        link.check()?;
        Ok(link)
    }

    /// Checks the limits. The engine checks each command when it is replayed.
    pub(crate) fn check(&self) -> Result<(), LinkError> {
        self.spec.check()?;
        self.workload.check()?;
        check_range(
            "the length of the view",
            self.view.len() as u64,
            0,
            VIEW_BYTES_MAX as u64,
        )?;
        check_range(
            "the number of actions",
            self.actions.len() as u64,
            0,
            ACTIONS_MAX as u64,
        )?;
        check_range("the time in microseconds", self.at.0, 0, TIME_MAX.0)?;
        let mut previous = Instant::ZERO;
        for (number, TimedAction { at, action, .. }) in (1..).zip(&self.actions) {
            let invalid = |reason| LinkError::Action { number, reason };
            if matches!(
                action,
                Action::Command(Command::Settle | Command::Inspect(_))
            ) {
                return Err(invalid(
                    "settling and inspecting cannot be replayed".to_owned(),
                ));
            }
            check_range("its time in microseconds", at.0, previous.0, self.at.0)
                .and(action.check())
                .map_err(|error| invalid(error.to_string()))?;
            previous = *at;
        }
        Ok(())
    }
}

impl From<SpecError> for LinkError {
    fn from(error: SpecError) -> Self {
        Self::Cluster(CommandError::Situation(error))
    }
}

impl From<FragmentError> for LinkError {
    fn from(error: FragmentError) -> Self {
        match error {
            FragmentError::TooLong { .. } => Self::TooLong,
            FragmentError::Version(version) => Self::Version(version),
            FragmentError::Broken => Self::Broken,
            FragmentError::Impossible(error) => error.into(),
        }
    }
}

/// Formats a history digest as the dashboard and `sim --link` show it.
#[must_use]
pub fn format_digest(digest: u64) -> String {
    format!("{digest:016x}")
}
