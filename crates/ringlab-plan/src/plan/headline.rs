//! Keeps a result's summary short. The sentences that do not fit become notes.

const SENTENCES_MAX: usize = 4;
/// Only an answer or a warning may take a summary beyond this many words.
const WORDS_MAX: usize = 80;

/// A sentence's claim to a place in the summary, the strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// What was asked for. A summary has at most two.
    Answer,
    /// What could invalidate the answer.
    Warning,
    /// A further finding.
    Finding,
    /// What helps to understand the answer.
    Context,
    /// Anything else.
    Detail,
}

/// Single sentences in reading order. Each must make sense without those of a weaker rank.
#[derive(Debug, Default)]
pub(super) struct Headline(Vec<(Rank, String)>);

impl Headline {
    pub(super) fn push(&mut self, rank: Rank, sentence: impl Into<String>) {
        self.0.push((rank, sentence.into()));
    }

    /// Adds `sentence` as the answer, or as a further finding if another comes before it.
    pub(super) fn lead_or_follow(&mut self, sentence: String) {
        let rank = if self.is_empty() {
            Rank::Answer
        } else {
            Rank::Finding
        };
        self.push(rank, sentence);
    }

    pub(super) fn extend(&mut self, rank: Rank, sentences: impl IntoIterator<Item = String>) {
        self.extend_led(rank, rank, sentences);
    }

    /// Adds `sentences`, the first with the rank `lead`.
    pub(super) fn extend_led(
        &mut self,
        lead: Rank,
        others: Rank,
        sentences: impl IntoIterator<Item = String>,
    ) {
        let ranks = [lead].into_iter().chain(std::iter::repeat(others));
        self.0.extend(ranks.zip(sentences));
    }

    pub(super) fn append(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the summary, and puts the sentences that do not fit in front of `notes`.
    pub(super) fn finish(self, notes: &mut Vec<String>) -> String {
        let mut by_rank: Vec<_> = (0..self.0.len()).collect();
        by_rank.sort_by_key(|&index| self.0[index].0);
        let mut words = 0;
        let fitting = by_rank
            .into_iter()
            .take(SENTENCES_MAX)
            .take_while(|&index| {
                let (rank, sentence) = &self.0[index];
                words += sentence.split_whitespace().count();
                words <= WORDS_MAX || *rank <= Rank::Warning
            });
        let chosen: Vec<_> = fitting.collect();
        let (mut summary, mut others) = (Vec::new(), Vec::new());
        for (index, (_, sentence)) in self.0.into_iter().enumerate() {
            if chosen.contains(&index) {
                summary.push(sentence);
            } else {
                others.push(sentence);
            }
        }
        notes.splice(..0, others);
        summary.join(" ")
    }
}
