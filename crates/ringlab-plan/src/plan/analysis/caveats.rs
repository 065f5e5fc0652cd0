//! Notices keys that a topology does not hash, hashes in another form, or probably hashes wrongly.

use ringlab_core::keyspace::Load;

use crate::placement::system::kafka::Partitioner;
use crate::placement::topology::{Altered, KeyKind, LogField, Topology, Unhashed};
use crate::plan::dump::Recorded;
use crate::plan::format::{count, plural, quoted, verb};
use crate::plan::headline::{Headline, Rank};
use crate::plan::options::invalid;
use crate::plan::{Dump, PartitionCheck, PlanError};

/// The number of keys from which their type is guessed.
pub(crate) const GUESSES_MAX: u64 = 1_000;

#[derive(Debug)]
pub(crate) struct Caveats {
    topology: Topology,
    has_records: bool,
    total: Load,
    /// The requests that lack the hashed part.
    absent: u64,
    /// The keys of the wrong kind.
    mismatched: u64,
    /// The numbers of Kafka records with no key, an empty one and a binary one.
    pub(crate) keyless: u64,
    empty: u64,
    pub(crate) unread: u64,
    /// The first key of each kind, and the number of such keys.
    unrouted: Option<(String, u64)>,
    padded: Option<(String, u64)>,
    altered: Option<((String, Altered), u64)>,
    /// The type that the last unusual key seemed to have, and the number of such keys.
    suspected: Option<(&'static str, u64)>,
    pub(crate) partition_check: Option<PartitionCheck>,
    /// Today's loads if a dump records them, or the reason that its partitions are not used.
    recorded: Result<Option<Recorded>, String>,
}

impl Caveats {
    pub(crate) fn new(topology: &Topology) -> Self {
        Self {
            topology: topology.clone(),
            has_records: topology.hashed().kind == KeyKind::Record,
            total: Load::default(),
            absent: 0,
            mismatched: 0,
            keyless: 0,
            empty: 0,
            unread: 0,
            unrouted: None,
            padded: None,
            altered: None,
            suspected: None,
            partition_check: None,
            recorded: Ok(None),
        }
    }

    /// Returns what [`Self::require_settings`] needs to check the same keys against another topology.
    pub(crate) fn for_target(&self, target: &Topology) -> Self {
        Self {
            total: self.total,
            partition_check: self.partition_check.clone(),
            ..Self::new(target)
        }
    }

    /// Counts a row, and returns whether its key is hashed.
    pub(crate) fn check(&mut self, key: &[u8], load: Load) -> bool {
        if self.total.keys < GUESSES_MAX
            && let Some(kind) = self.topology.suspected_type(key)
        {
            self.suspected = Some((kind, self.suspected.map_or(0, |(_, keys)| keys) + load.keys));
        }
        self.total.keys += load.keys;
        self.total.requests = self.total.requests.saturating_add(load.requests);
        let unhashed = self.topology.unhashed(key);
        match unhashed {
            _ if key.is_empty() && self.has_records => {
                self.empty = self.empty.saturating_add(load.requests)
            }
            None => {
                if let Some(altered) = self.topology.altered(key) {
                    self.altered
                        .get_or_insert_with(|| ((quoted(key), altered), 0))
                        .1 += load.keys;
                } else if self.is_moved_by_spaces(key) {
                    self.padded.get_or_insert_with(|| (quoted(key), 0)).1 += load.keys;
                }
            }
            Some(Unhashed::Absent) => self.absent = self.absent.saturating_add(load.requests),
            Some(Unhashed::Mismatched) => self.mismatched += load.keys,
            Some(Unhashed::Unrouted) => {
                self.unrouted.get_or_insert_with(|| (quoted(key), 0)).1 += load.keys;
            }
        }
        unhashed.is_none()
    }

    /// Whether a text key would have another owner without the white space around it.
    fn is_moved_by_spaces(&self, key: &[u8]) -> bool {
        let trimmed = key.trim_ascii();
        (1..key.len()).contains(&trimmed.len())
            && str::from_utf8(trimmed).is_ok_and(|text| !text.contains(char::is_control))
            && self.topology.owner(key) != self.topology.owner(trimmed)
    }

    /// Checks the dump's partitions, and counts its records without a key. Returns the number of
    /// records that the caller must still count under the empty key.
    pub(crate) fn add_dump(&mut self, dump: &Dump) -> u64 {
        let empty = if self.has_records { dump.empty } else { 0 };
        let keyless = dump.keyless.saturating_add(dump.empty - empty);
        self.keyless = self.keyless.saturating_add(keyless);
        self.unread = self.unread.saturating_add(dump.unread);
        self.partition_check = dump.check(&self.topology);
        empty
    }

    /// Takes today's loads from the dump's partitions, if it has them. `total` is the input's load.
    pub(crate) fn use_partitions(&mut self, dump: &Dump, total: Load) {
        if self.topology.is_kafka() {
            let (partitions, check) = (self.topology.nodes().len(), self.partition_check.as_ref());
            let agrees = check.map_or(total.keys <= u64::from(dump.empty > 0), |check| {
                check.matching == check.checked
            });
            self.recorded = Recorded::new(dump, partitions, total, agrees);
        }
    }

    pub(crate) fn recorded(&self) -> Option<&Recorded> {
        self.recorded.as_ref().ok()?.as_ref()
    }

    /// Puts the warnings in front of `answer`, and what a dump confirms after it.
    pub(crate) fn around(&self, answer: Headline) -> Headline {
        let mut headline = Headline::default();
        headline.extend(Rank::Warning, self.warnings());
        headline.append(answer);
        headline.append(self.about_dump());
        headline
    }

    /// Says what a dump's partitions add, besides any warning.
    pub(crate) fn about_dump(&self) -> Headline {
        let mut headline = Headline::default();
        if let Some(recorded) = self.recorded() {
            let without_key = self.without_key().into_iter();
            headline.extend(
                Rank::Context,
                without_key.map(|subject| {
                    format!("{subject}; such records count where the dump has them.")
                }),
            );
            if !recorded.agrees() {
                headline.push(Rank::Context, "Today's load is as the dump records it.");
            }
        }
        let check = self.partition_check.iter();
        let passed = check.filter(|check| check.matching == check.checked);
        headline.extend(Rank::Context, passed.map(|check| check.summary.clone()));
        headline
    }

    /// Returns whatever could invalidate a result, one sentence each.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let (hashed, mut sentences) = (self.topology.hashed(), Vec::new());
        let keys = plural(self.total.keys, "key");
        let check = self.partition_check.iter();
        let failed = check.filter(|check| check.matching < check.checked);
        let failed = failed.flat_map(|check| check.summary.split_inclusive(". "));
        sentences.extend(failed.map(|sentence| sentence.trim_end().to_owned()));
        sentences.extend(self.recorded.as_ref().err().cloned());
        if self.recorded().is_some() {
            // Every record counts for its partition, whatever its key.
            return sentences;
        }
        if self.mismatched > 0 {
            let remedy = if hashed.field == LogField::Client {
                "; in a log, choose the column \"client\""
            } else {
                ""
            };
            sentences.push(format!(
                "No {} is known for {} of {keys}, because the system hashes {}, which they \
                 do not give{remedy}.",
                self.topology.profile().owner,
                count(self.mismatched),
                hashed.description
            ));
        }
        if self.absent > 0 {
            sentences.push(format!(
                "{} of {} lack {}, so the proxy sends them to its servers in turn or at \
                 random; they count for no node.",
                count(self.absent),
                plural(self.total.requests, "request"),
                hashed.description
            ));
        }
        sentences.extend(self.unrouted.as_ref().map(|(example, number)| {
            format!(
                "The relay's rules keep {} of {keys} from this cluster, such as {example}.",
                count(*number)
            )
        }));
        sentences.extend(self.about_records());
        sentences
    }

    /// Starts a sentence about some of the records.
    fn records_have(&self, number: u64) -> String {
        let without_key = self.keyless.saturating_add(self.unread);
        let records = plural(self.total.requests.saturating_add(without_key), "record");
        format!(
            "{} of {records} {}",
            count(number),
            verb(number, "has", "have")
        )
    }

    /// Starts a sentence about each kind of record whose key cannot be hashed.
    fn without_key(&self) -> Vec<String> {
        let kinds = [(self.keyless, "no key"), (self.unread, "a binary key")].into_iter();
        kinds
            .filter(|&(number, _)| number > 0)
            .map(|(number, key)| format!("{} {key}", self.records_have(number)))
            .collect()
    }

    fn about_records(&self) -> Vec<String> {
        let keyless = (self.keyless > 0).then(|| {
            format!(
                "{} no key; by default a producer spreads such records over the partitions, so \
                 they count for none here.",
                self.records_have(self.keyless)
            )
        });
        let empty = (self.empty > 0).then(|| match self.topology.owner(b"") {
            Some(partition) => format!(
                "{} an empty key, which this partitioner always sends to partition {partition}; \
                 librdkafka's default would pick one at random.",
                self.records_have(self.empty)
            ),
            None => format!(
                "{} an empty key, which counts for no partition here{}.",
                self.records_have(self.empty),
                self.topology.unhashed(b"").map_or("", |_| {
                    "; librdkafka picks one at random, while Java always picks the same"
                })
            ),
        });
        [keyless, self.about_binary_keys(), empty]
            .into_iter()
            .flatten()
            .collect()
    }

    pub(crate) fn about_binary_keys(&self) -> Option<String> {
        (self.unread > 0).then(|| {
            format!(
                "{} a binary key, which cannot be hashed from this dump; print binary keys with a \
                 key.deserializer or as hexadecimal, and set the key type.",
                self.records_have(self.unread)
            )
        })
    }

    /// Returns what is worth knowing about the keys, but leaves the result valid.
    pub(crate) fn notes(&self) -> Vec<String> {
        let altered = self.altered.as_ref().map(|((example, altered), number)| {
            format!(
                "{} of {} {} hashed in another form, such as {example} as {}. {}.",
                count(*number),
                plural(self.total.keys, "key"),
                verb(*number, "is", "are"),
                quoted(&altered.hashed),
                altered.reason
            )
        });
        let padded = self.padded.as_ref().map(|(example, number)| {
            format!(
                "Trailing or leading spaces change the owner of {} of {}, such as {example}. If the \
                 real keys have no such spaces, remove them from the file.",
                count(*number),
                plural(self.total.keys, "key"),
            )
        });
        [padded, altered].into_iter().flatten().collect()
    }

    /// Asks for a setting that was only assumed, if the keys' owners depend on it.
    pub(crate) fn require_settings(&self) -> Result<(), PlanError> {
        self.open_settings().into_iter().next().map_or(Ok(()), Err)
    }

    /// Returns a question about each such setting.
    pub(crate) fn open_settings(&self) -> Vec<PlanError> {
        let check = self.partition_check.as_ref();
        if self.total.keys == 0 || check.is_some_and(|check| check.matching == check.checked) {
            return Vec::new();
        }
        let partitioner = self.topology.assumes_partitioner().then(|| {
            let names = Partitioner::PRODUCERS
                .map(Partitioner::short_name)
                .join(", ");
            let mut message =
                format!("a key's partition depends on the producer's partitioner, one of: {names}");
            let writer = check.and_then(|check| Partitioner::named(check.writer.as_ref()?));
            message.extend(writer.map(|writer| format!("; the dump fits {}", writer.short_name())));
            invalid("partitioner", message)
        });
        let key_type = self.key_type_question();
        let key_type = key_type.map(|message| invalid("keyType", message));
        partitioner.into_iter().chain(key_type).collect()
    }

    fn key_type_question(&self) -> Option<String> {
        let kind = self.suspected_type();
        if !self.has_records {
            let hint = kind.map(|kind| format!(" (these keys look like {kind} values)"));
            return self.topology.assumes_text().then(|| {
                format!(
                    "a key's owner depends on the type of the partition key{}, so give that type, \
                     such as uuid, int, text,int or text",
                    hint.unwrap_or_default()
                )
            });
        }
        let types = match kind? {
            "int or bigint" => "integer, long or string",
            "float or double" => "float, double or string",
            "blob" => "hex or string",
            // Kafka has only a string serializer for the other kinds.
            _ => return None,
        };
        Some(format!(
            "these keys look like {} values, and their partitions depend on the producer's \
             serializer, so give {types}",
            kind?
        ))
    }

    fn suspected_type(&self) -> Option<&'static str> {
        let (kind, keys) = self.suspected?;
        (2 * keys > self.total.keys.min(GUESSES_MAX)).then_some(kind)
    }
}
