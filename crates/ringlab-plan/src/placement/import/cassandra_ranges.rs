//! Parser for Cassandra's `nodetool describering` output, which lists the replicas of each token
//! range in a keyspace.

use super::cassandra::{NodeCollector, TokenRing, join};
use super::words::{Word, lines};
use super::{ImportError, Position};
use crate::placement::cassandra::CassandraStrategy;

/// Parses the nodes and their replica lists. The end token of a range belongs to its first replica.
pub(super) fn read(text: &str) -> Result<TokenRing, ImportError> {
    let mut collector = NodeCollector::default();
    let mut ranges = Vec::new();
    // Ignore line breaks, because web pages and terminals wrap these long lines.
    let mut words = lines(text).flatten();
    while let Some(start) = find_field(&mut words, "TokenRange(start_token:") {
        let end = expect_field(words.next(), start, "end_token:")?;
        let token = collector.token(trim_delimiters(end))?;
        let replicas = replicas(&mut words, &mut collector, end)?;
        collector.nodes[replicas[0]].tokens.push(token);
        ranges.push((token, trim_delimiters(start), replicas));
    }
    let lists = sorted_replica_lists(ranges)?;
    Ok(TokenRing {
        listed: Some(CassandraStrategy::Listed(lists)),
        ..collector.finish()
    })
}

/// Parses the replicas that follow a range's end token and returns at least one node index.
fn replicas<'a>(
    words: &mut impl Iterator<Item = Word<'a>>,
    collector: &mut NodeCollector<'a>,
    end: Word<'a>,
) -> Result<Vec<usize>, ImportError> {
    // Skip the two lists of bare addresses that precede the details.
    let mut detail = find_field(words, "endpoint_details:[");
    let mut previous = end;
    let mut replicas = Vec::new();
    loop {
        let host = expect_field(detail, previous, "EndpointDetails(host:")?;
        let datacenter = expect_field(words.next(), host, "datacenter:")?;
        let (datacenter_name, datacenter) = spaced_name(datacenter, words, &[","])?;
        let rack = expect_field(words.next(), datacenter, "rack:")?;
        let (rack_name, rack) = spaced_name(rack, words, &["),", "])"])?;
        replicas.push(collector.node(trim_delimiters(host), &datacenter_name, &rack_name)?);
        if !rack.text.ends_with(',') || rack.text.contains(']') {
            return Ok(replicas);
        }
        (detail, previous) = (words.next(), rack);
    }
}

/// Reads a name that may contain spaces, up to one of `ends`. Returns it with its last word.
fn spaced_name<'a>(
    mut last: Word<'a>,
    words: &mut impl Iterator<Item = Word<'a>>,
    ends: &[&str],
) -> Result<(String, Word<'a>), ImportError> {
    let mut parts = vec![trim_delimiters(last)];
    while !ends.iter().any(|end| last.text.ends_with(end)) {
        last = words
            .next()
            .filter(|word| !word.text.contains(':'))
            .ok_or_else(|| last.expected_after("the rest of the range"))?;
        parts.push(trim_delimiters(last));
    }
    Ok((join(&parts), last))
}

/// Sorts `(end token, start token, replicas)` entries, checks that they cover the whole ring, and
/// returns the replica lists.
fn sorted_replica_lists(
    mut ranges: Vec<(i128, Word<'_>, Vec<usize>)>,
) -> Result<Vec<Vec<usize>>, ImportError> {
    ranges.sort_by_key(|&(token, ..)| token);
    let Some(&(mut previous, ..)) = ranges.last() else {
        let message = "the input contains no `nodetool describering` ranges";
        return Err(ImportError::new(Position::START, message));
    };
    let mut lists = Vec::new();
    for (token, start, replicas) in ranges {
        if start.text.parse() != Ok(previous) {
            return Err(start.expected(&format!("{previous} (the end of the previous range)")));
        }
        previous = token;
        lists.push(replicas);
    }
    Ok(lists)
}

/// Skips to the next word that starts with `prefix` and returns the rest of that word.
fn find_field<'a>(words: &mut impl Iterator<Item = Word<'a>>, prefix: &str) -> Option<Word<'a>> {
    let word = words.find(|word| word.text.starts_with(prefix))?;
    Some(word.slice_from(prefix.len()))
}

/// Strips the required `prefix` from `word`. A missing word is reported at `previous`.
fn expect_field<'a>(
    word: Option<Word<'a>>,
    previous: Word<'a>,
    prefix: &str,
) -> Result<Word<'a>, ImportError> {
    match word {
        Some(word) if word.text.starts_with(prefix) => Ok(word.slice_from(prefix.len())),
        Some(word) => Err(word.expected(prefix)),
        None => Err(previous.expected_after(prefix)),
    }
}

/// Strips trailing commas and closing brackets.
fn trim_delimiters(word: Word<'_>) -> Word<'_> {
    word.with_text(word.text.trim_end_matches([',', ')', ']']))
}
