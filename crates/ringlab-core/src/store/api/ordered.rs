//! Lists a cluster's keys in byte order. A page is read in rounds:
//!
//! 1. Every node reads the first keys of the range from its index, each with a [`Summary`] of its record. The
//!    page ends where the first of them stopped, because only up to there has every node been heard. A listing
//!    of only keys goes on as soon as a quorum has answered.
//! 2. If a key's replicas gave the same summary, one of them is asked for the record, unless the summary is
//!    all that the listing needs. Otherwise all are asked, and their records are merged. That includes a
//!    replica that did not report the key: an index omits tombstones, and the others may have missed this one.
//! 3. If a record no longer matches its summary, or its replica has failed, the other replicas are asked too.

mod request;

use std::mem::take;

use smallvec::SmallVec;

use self::request::Selection;
use super::scan::{Presentation, SLICE_BYTES, check_coverage};
use super::{ApiResult, Content, Entry, Object, Page, Scan};
use crate::ring::NodeId;
use crate::ring::hash::{Token, token};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::node::held_ranges;
use crate::store::protocol::layout::Placement;
use crate::store::storage::{KeyMerge, KeyRange, Lookahead, RangeSet, Summary, boundary};

pub use self::request::{IndexAnswer, IndexRequest, IndexSlice};

/// The reading of one page under one placement.
///
/// The driver calls [`Self::next_round`] until that returns `None`, and passes the outcome of each request
/// to [`Self::add_answer`], until the plan [has enough](Self::has_enough_answers).
#[derive(Debug)]
pub struct OrderedPlan<'a> {
    scan: &'a Scan,
    version: u64,
    placement: &'a Placement,
    /// The number of nodes that must answer for each token.
    needed: u32,
    /// The keys that the page can still hold.
    range: KeyRange,
    /// Whether keys may follow `range`.
    has_more: bool,
    round: Round,
    /// The nodes that have answered in the first round.
    sources: Vec<Source>,
    /// The page's keys, in the listing's order. Those beyond `range` no longer count.
    candidates: Vec<Candidate>,
}

#[derive(Debug)]
enum Round {
    Start,
    /// The first round, with the answer of each source.
    Keys(Vec<IndexAnswer>),
    Records,
}

#[derive(Debug)]
struct Source {
    node: NodeId,
    /// The tokens that the node answers for, which are none once it has failed.
    tokens: RangeSet,
    /// The candidates whose records it is to be asked for in the next round, by position.
    due: Vec<usize>,
    /// Those that it has been asked for in this round.
    asked: Vec<usize>,
}

#[derive(Debug)]
enum Candidate {
    /// The replicas agree that the key has a value until `deadline`, and the listing needs no more.
    Known { key: Vec<u8>, deadline: u64 },
    Lookup {
        key: Key,
        /// The merge of the records that have arrived.
        record: Siblings,
        /// The summary that all replicas gave, while one of them is asked for the record.
        expected: Option<Summary>,
    },
}

/// What one source said about a key in the first round.
struct Report<'a> {
    source: usize,
    summary: Summary,
    record: Option<&'a Siblings>,
}

impl<'a> OrderedPlan<'a> {
    /// Plans the next page of `scan`, under the placement of layout `version`.
    ///
    /// # Errors
    ///
    /// Fails if the cursor or the quorum is invalid.
    pub fn new(scan: &'a Scan, version: u64, placement: &'a Placement) -> ApiResult<Self> {
        Ok(Self {
            scan,
            version,
            placement,
            needed: scan.replicas_needed(placement)?,
            range: scan.range()?,
            has_more: false,
            round: Round::Start,
            sources: Vec::new(),
            candidates: Vec::new(),
        })
    }

    /// Runs all rounds, for a driver to which `ask` returns each node's answer immediately.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::finish`].
    pub fn run(
        mut self,
        presentation: Presentation,
        mut ask: impl FnMut(NodeId, IndexRequest) -> Option<IndexAnswer>,
    ) -> ApiResult<Page> {
        while let Some(requests) = self.next_round() {
            for (node, request) in requests {
                if self.has_enough_answers() {
                    break;
                }
                self.add_answer(node, ask(node, request));
            }
        }
        self.finish(presentation)
    }

    /// Returns whether the round can end without the outcomes of its other requests.
    #[must_use]
    pub fn has_enough_answers(&self) -> bool {
        let whole_copies = self.sources.iter().filter(|it| it.tokens.is_everything());
        matches!(self.round, Round::Keys(_))
            && self.may_skip_nodes()
            && whole_copies.count() >= self.needed as usize
    }

    /// Returns whether nodes beyond a quorum may be left out although they could answer.
    ///
    /// That needs R + W > N, or else such a node may be the only one with an acknowledged write. A listing of
    /// values asks all nodes anyway, because they share the reading of the records.
    #[must_use]
    pub fn may_skip_nodes(&self) -> bool {
        let quorum = self.placement.effective_quorum();
        self.scan.content == Content::Keys && self.needed + quorum.w > quorum.replication.n
    }

    /// Ends the current round, and returns the requests of the next, if the page needs another.
    pub fn next_round(&mut self) -> Option<Vec<(NodeId, IndexRequest)>> {
        match std::mem::replace(&mut self.round, Round::Records) {
            Round::Start => {
                self.round = Round::Keys(Vec::new());
                return Some(self.key_requests());
            }
            Round::Keys(answers) => self.merge_keys(&answers),
            Round::Records => {}
        }
        let sources = 0..self.sources.len();
        let requests = Vec::from_iter(sources.filter_map(|source| self.record_request(source)));
        (!requests.is_empty()).then_some(requests)
    }

    /// Adds the outcome of a request. A node without an answer no longer counts towards the quorum.
    pub fn add_answer(&mut self, node: NodeId, answer: Option<IndexAnswer>) {
        if let Round::Keys(answers) = &mut self.round {
            if let Some(mut answer) = answer {
                answer.summarize_records();
                let source = Source {
                    node,
                    tokens: take(&mut answer.complete),
                    due: Vec::new(),
                    asked: Vec::new(),
                };
                // A node's share of the records follows from its position, which must not depend on timing.
                let position = self.sources.partition_point(|other| other.node < node);
                self.sources.insert(position, source);
                answers.insert(position, answer);
            }
        } else if let Some(source) = self.sources.iter().position(|it| it.node == node) {
            self.add_records(source, answer.unwrap_or_default());
        }
    }

    /// Returns the page, without deleted and expired keys.
    ///
    /// # Errors
    ///
    /// Fails with [`QuorumUnreachable`](super::Code::QuorumUnreachable) if too few nodes answered for some
    /// token, or with another code if a value cannot be decoded.
    pub fn finish(mut self, presentation: Presentation) -> ApiResult<Page> {
        let answered = take(&mut self.sources).into_iter().map(|it| it.tokens);
        check_coverage(&RangeSet::default().complement(), self.needed, answered)?;
        let mut candidates = take(&mut self.candidates);
        candidates.truncate(candidates.partition_point(|it| self.range.contains(it.key())));
        let mut entries = Vec::<Entry>::with_capacity(candidates.len().min(self.scan.limit));
        let mut bytes = 0;
        for candidate in candidates {
            let Some(entry) = candidate.into_entry(presentation, self.scan.content)? else {
                continue;
            };
            let is_full = entries.len() >= self.scan.limit || bytes >= SLICE_BYTES;
            if is_full && let Some(last) = entries.last() {
                self.stop_at(boundary(&last.key, &entry.key));
                break;
            }
            bytes += Object::json_bytes(&entry.objects) as u64;
            entries.push(entry);
        }
        let stop = match self.range.reverse {
            true => self.range.start,
            false => self.range.end.unwrap_or_default(),
        };
        let cursor = (self.has_more && stop.starts_with(&self.scan.prefix))
            .then(|| self.scan.cursor_at(Some(&stop)));
        Ok(Page { entries, cursor })
    }

    fn key_requests(&self) -> Vec<(NodeId, IndexRequest)> {
        let limit = u32::try_from(self.scan.window()).unwrap_or(u32::MAX);
        let owners = held_ranges(&self.placement.ring, self.placement.sizes.replication);
        let selection = || Selection::First(self.range.clone(), limit);
        let request = |(id, tokens)| (id, self.request(tokens, selection()));
        owners.into_iter().map(request).collect()
    }

    /// Turns the keys that the sources have reported into candidates, up to the page's end or its window.
    fn merge_keys(&mut self, answers: &[IndexAnswer]) {
        let most_keys = answers.iter().map(|answer| answer.keys.len()).max();
        self.candidates.reserve(most_keys.unwrap_or_default());
        // The answers cover the range as it was before their boundaries shorten it.
        let asked = self.range.clone();
        for boundary in answers.iter().filter_map(|answer| answer.boundary.clone()) {
            self.stop_at(boundary);
        }
        // Replicas usually agree, and comparing their answers whole is much faster than merging them.
        if let [first, others @ ..] = answers
            && answers.iter().all(|answer| answer.records.is_empty())
            && others.iter().all(|other| other.keys == first.keys)
        {
            for (key, summary) in first.keys.iter() {
                if !self.admits(key) {
                    break;
                }
                self.add_agreed(key, summary, 0..answers.len());
            }
            return;
        }
        let reports = answers.iter().enumerate().map(|(source, answer)| {
            let mut records = answer.records.iter().map(|(_, record)| record);
            Lookahead::new(answer.keys.iter().map(move |(key, summary)| {
                let record = records.next();
                let report = Report {
                    source,
                    summary,
                    record,
                };
                (key, report)
            }))
        });
        let mut merge = KeyMerge::new(reports.collect(), &asked);
        while let Some(&(key, _)) = merge.first().and_then(|(_, it)| it.current.as_ref())
            && self.admits(key)
        {
            let holders = merge.holders().filter_map(|(_, it)| it.current.as_ref());
            let reports = SmallVec::<_, 4>::from_iter(holders.map(|(_, report)| report));
            self.add_candidate(key, &reports);
            drop(reports);
            merge.skip();
        }
    }

    /// Returns whether the next key still belongs to the page. A full window ends the page before it.
    fn admits(&mut self, key: &[u8]) -> bool {
        if self.has_more && !self.range.contains(key) {
            return false;
        }
        if self.candidates.len() >= self.scan.window()
            && let Some(last) = self.candidates.last()
        {
            self.stop_at(boundary(last.key(), key));
            return false;
        }
        true
    }

    /// Adds a key that at least one source has reported, and notes whose records it needs.
    fn add_candidate(&mut self, key: &[u8], reports: &[&Report<'_>]) {
        let summary = reports[0].summary;
        // The first test saves hashing the key where every node has every key.
        let is_reported_by_all = reports.len() == self.sources.len()
            || reports.len() == self.replicas(token(key)).count();
        let is_agreed = is_reported_by_all && reports.iter().all(|it| it.summary == summary);
        if is_agreed && reports.iter().all(|report| report.record.is_none()) {
            return self.add_agreed(key, summary, reports.iter().map(|report| report.source));
        }
        let Ok(key) = Key::new(key) else { return };
        let mut record = Siblings::default();
        let sent = reports.iter().filter_map(|report| report.record);
        sent.for_each(|sent| record.join(sent));
        if !is_agreed {
            let has_sent = |source| {
                reports
                    .iter()
                    .any(|it| it.source == source && it.record.is_some())
            };
            self.ask_replicas(self.candidates.len(), key.token(), has_sent);
        }
        self.candidates.push(Candidate::Lookup {
            key,
            record,
            expected: None,
        });
    }

    /// Adds a key for which all replicas, the `holders`, gave the same summary and no record.
    #[inline]
    fn add_agreed(
        &mut self,
        key: &[u8],
        summary: Summary,
        mut holders: impl ExactSizeIterator<Item = usize>,
    ) {
        if self.scan.content == Content::Keys
            && let Some(deadline) = summary.deadline()
        {
            let key = key.to_vec();
            return self.candidates.push(Candidate::Known { key, deadline });
        }
        let Ok(key) = Key::new(key) else { return };
        // Records are stored in token order, so each replica then caches only its share of the blocks.
        let share = (u128::from(key.token().0) * holders.len() as u128) >> u64::BITS;
        let source = holders.nth(share as usize);
        let source = source.expect("the share is below the number of holders");
        self.sources[source].due.push(self.candidates.len());
        self.candidates.push(Candidate::Lookup {
            key,
            record: Siblings::default(),
            expected: Some(summary),
        });
    }

    /// Returns the request for the records that are due from a source, if any are.
    fn record_request(&mut self, source: usize) -> Option<(NodeId, IndexRequest)> {
        let mut due = take(&mut self.sources[source].due);
        due.sort_unstable();
        due.truncate(due.partition_point(|&it| self.range.contains(self.candidates[it].key())));
        let keys = due.iter().filter_map(|&it| match &self.candidates[it] {
            Candidate::Lookup { key, .. } => Some(key.clone()),
            Candidate::Known { .. } => None,
        });
        let keys = Vec::from_iter(keys);
        self.sources[source].asked = due;
        let Source { node, tokens, .. } = &self.sources[source];
        (!keys.is_empty()).then(|| (*node, self.request(tokens.clone(), Selection::Keys(keys))))
    }

    fn add_records(&mut self, source: usize, answer: IndexAnswer) {
        self.sources[source].tokens = answer.complete;
        if let Some(boundary) = answer.boundary {
            self.stop_at(boundary);
        }
        let mut records = answer.records.into_iter().peekable();
        for position in take(&mut self.sources[source].asked) {
            let Candidate::Lookup {
                key,
                record,
                expected,
            } = &mut self.candidates[position]
            else {
                continue;
            };
            match records.next_if(|(sent, _)| sent == key) {
                Some((_, sent)) if record.is_empty() => *record = sent,
                Some((_, sent)) => record.join(&sent),
                None => {}
            }
            // A record that is missing because the node stopped before it lies beyond the page, and is not
            // asked for again.
            if expected.take().is_some_and(|it| it != Summary::of(record)) {
                let token = key.token();
                self.ask_replicas(position, token, |other| other == source);
            }
        }
    }

    /// Notes that the record of a candidate is due from each of its replicas that has not sent it.
    fn ask_replicas(&mut self, position: usize, token: Token, has_sent: impl Fn(usize) -> bool) {
        for (index, source) in self.sources.iter_mut().enumerate() {
            if source.tokens.contains(token) && !has_sent(index) {
                source.due.push(position);
            }
        }
    }

    fn replicas(&self, token: Token) -> impl Iterator<Item = &Source> {
        self.sources
            .iter()
            .filter(move |it| it.tokens.contains(token))
    }

    fn stop_at(&mut self, boundary: Vec<u8>) {
        self.range.stop_at(boundary);
        self.has_more = true;
    }

    fn request(&self, tokens: RangeSet, selection: Selection) -> IndexRequest {
        IndexRequest {
            version: self.version,
            placement: self.placement.clone(),
            tokens,
            selection,
        }
    }
}

impl Candidate {
    fn key(&self) -> &[u8] {
        match self {
            Self::Known { key, .. } => key,
            Self::Lookup { key, .. } => key.bytes(),
        }
    }

    /// Returns `None` if the key is deleted or has expired.
    fn into_entry(self, presentation: Presentation, content: Content) -> ApiResult<Option<Entry>> {
        match self {
            Self::Known { key, deadline } => {
                Ok((presentation.unix_millis < deadline).then(|| Entry {
                    key,
                    ..Entry::default()
                }))
            }
            Self::Lookup { key, record, .. } => presentation.entry(&key, record, content),
        }
    }
}
