//! Parser for the output of `redis-cli --cluster check`.

use super::{Entry, ImportError, REDIS_SLOTS, Word, is_node_id, lines, range};

pub(super) fn matches(text: &str) -> bool {
    let mut masters = text
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("M: "));
    masters.any(|rest| rest.get(..40).is_some_and(is_node_id))
}

pub(super) fn read(text: &str) -> Result<Vec<Entry<'_>>, ImportError> {
    let mut entries: Vec<Entry<'_>> = Vec::new();
    let mut taken = [false; REDIS_SLOTS as usize];
    let mut missing_replicas = 0_i64;
    for words in lines(text) {
        let texts: Vec<_> = words.iter().map(|word| word.text).collect();
        match (&texts[..], entries.last_mut()) {
            // `--cluster create` prints its proposal before the result.
            ([">>>", "Performing", "Cluster", "Check", ..], Some(_)) => {
                entries.clear();
                taken.fill(false);
                missing_replicas = 0;
            }
            (["M:" | "S:", id, address], _) => entries.push(Entry::new(id, *address, words[2])),
            (["M:" | "S:", ..], _) => return Err(words[0].expected_after("an id and an address")),
            (["replicates", master], Some(entry)) if is_node_id(master) => {
                entry.master = Some(master);
                missing_replicas -= 1;
            }
            ([_, "additional", ..], _) => {
                missing_replicas += i64::from(words[0].number::<u16>("a count")?)
            }
            (["[ERR]", "Nodes", "don't", "agree", ..], _) => {
                return Err(words[0]
                    .error("the nodes disagree about the slots: check again once they agree"));
            }
            ([first, ..], Some(entry)) if first.starts_with("slots:") => {
                for word in ranges(words[0].slice_from("slots:".len())) {
                    entry.slots.push(range(word, &mut taken)?);
                }
            }
            _ => {}
        }
    }
    match entries.last() {
        Some(last) if missing_replicas > 0 => Err(last
            .source
            .error("the text is truncated: replicas are missing from here on")),
        _ => Ok(entries),
    }
}

/// Splits `[0-5],[7]`.
fn ranges(list: Word<'_>) -> impl Iterator<Item = Word<'_>> {
    let texts = list
        .text
        .split([',', '[', ']'])
        .filter(|text| !text.is_empty());
    texts.map(move |text| list.with_text(text))
}
