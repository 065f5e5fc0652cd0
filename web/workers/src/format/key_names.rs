//! Shortens the names of a few keys, so that they can still be told apart.

use ringlab_core::internal::sorted;

/// The most characters that a name keeps.
const CHARACTERS_MAX: usize = 24;
/// How much of the word around a distinguishing character is kept, on each side.
const CONTEXT: usize = 6;

/// Returns a name for each key that `fits`, in the same order. No two are equal.
pub fn distinct(keys: &[&[u8]], fits: &dyn Fn(&str) -> bool) -> Vec<String> {
    let texts = Vec::from_iter(keys.iter().map(|key| characters(key)));
    let names = Vec::from_iter(texts.iter().map(|text| shorten(text, &texts, fits)));
    // Where even the differences do not fit, or cannot be printed, a number tells the keys apart.
    let numbered = names.iter().enumerate().map(|(index, name)| {
        if names.iter().filter(|other| *other == name).count() == 1 {
            return name.clone();
        }
        let number = format!("#{}", index + 1);
        shorten(&texts[index], &[], &|text| fits(&format!("{text}{number}"))) + &number
    });
    numbered.collect()
}

/// Decodes a key, without the characters that would break or reorder a line.
fn characters(key: &[u8]) -> Vec<char> {
    let is_invisible = |it: char| {
        it.is_control() || matches!(it, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    String::from_utf8_lossy(key)
        .replace(is_invisible, "\u{fffd}")
        .chars()
        .collect()
}

/// Keeps as much as fits of: the first difference from each of the `others`, the words around those, and both ends.
fn shorten(text: &[char], others: &[Vec<char>], fits: &dyn Fn(&str) -> bool) -> String {
    let mut kept = Vec::new();
    let keep = |kept: &mut Vec<usize>, index: usize| {
        if index < text.len() && kept.len() < CHARACTERS_MAX && !kept.contains(&index) {
            kept.push(index);
        }
    };
    for other in others {
        keep(
            &mut kept,
            text.iter().zip(other).take_while(|(a, b)| a == b).count(),
        );
    }
    let differences = kept.clone();
    let is_word = |first: usize, last: usize| {
        text.get(first..=last)
            .is_some_and(|part| part.iter().all(|it| it.is_alphanumeric()))
    };
    for distance in 1..=CONTEXT {
        for &index in &differences {
            for near in [index.saturating_sub(distance), index + distance] {
                if is_word(near.min(index), near.max(index)) {
                    keep(&mut kept, near);
                }
            }
        }
    }
    for index in 0..text.len().min(CHARACTERS_MAX) {
        keep(&mut kept, index);
        keep(&mut kept, text.len() - 1 - index);
    }
    let marked = (differences.len()..=kept.len())
        .rev()
        .map(|count| excerpt(text, &kept[..count]));
    // An ellipsis is wide, so those at the ends go before any difference does.
    let bare = (1..=differences.len())
        .rev()
        .map(|count| excerpt(text, &kept[..count]).trim_matches('…').to_owned());
    marked
        .chain(bare)
        .find(|name| fits(name))
        .unwrap_or_default()
}

/// Writes the characters at `indices`, with an ellipsis for each gap.
fn excerpt(text: &[char], indices: &[usize]) -> String {
    let mut indices = indices.to_vec();
    sorted::sort(&mut indices);
    let (mut excerpt, mut next) = (String::new(), 0);
    for index in indices {
        excerpt.extend((index > next).then_some('…'));
        excerpt.push(text[index]);
        next = index + 1;
    }
    excerpt.extend((next < text.len()).then_some('…'));
    excerpt
}

#[cfg(test)]
mod tests {
    fn names(key: fn(usize) -> String, room: usize) -> Vec<String> {
        let keys = Vec::from_iter((0..24).map(key));
        super::distinct(
            &Vec::from_iter(keys.iter().map(String::as_bytes)),
            &|name| name.chars().count() <= room,
        )
    }

    #[test]
    fn names_keep_what_differs_at_any_width() {
        let kinds: [fn(usize) -> String; 5] = [
            |it| format!("tenant/europe-west/{it:04}/profile/settings.json"),
            |it| format!("region-{}/a-long-shared-part/shard-{}/data", it % 4, it / 4),
            |it| format!("{}b{}", "a".repeat(30 + it), "a".repeat(60 - it)),
            |it| "東".repeat(1 + 3 * it),
            |it| format!("a{}", char::from(it as u8)),
        ];
        assert_eq!(names(kinds[0], 12)[17], "ten…0017…son");
        assert_eq!(names(kinds[1], 5)[9], "…1…2…");
        for kind in kinds {
            for room in 3..30 {
                let names = names(kind, room);
                for (index, name) in names.iter().enumerate() {
                    assert!(
                        (1..=room).contains(&name.chars().count())
                            && !names[..index].contains(name),
                        "{names:?}"
                    );
                }
            }
        }
    }
}
