//! The few characters that stand for a node's name in pictures.

use ringlab_core::internal::sorted::SortedMap;

/// The maximum length of a node's tag, in characters.
const TAG_CHARACTERS: usize = 4;

/// Distinct tags for the nodes of a cluster. Holds only those whose plain [`tag`] is ambiguous.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tags(SortedMap<String, String>);

impl Tags {
    /// Extends each ambiguous tag with the character at which the names first differ, or else with
    /// a count.
    #[must_use]
    pub fn new<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        let mut groups = SortedMap::<_, Vec<_>>::new();
        for name in names {
            groups.entry(tag(name)).or_default().push(name);
        }
        let mut tags = SortedMap::new();
        for (plain, names) in groups.iter().filter(|(_, names)| names.len() > 1) {
            let common = |name: &&str| {
                name.chars()
                    .zip(names[0].chars())
                    .take_while(|(a, b)| a == b)
                    .count()
            };
            let index = names.iter().map(common).min().unwrap_or(0);
            for &name in names {
                let mark = name
                    .chars()
                    .nth(index)
                    .map(String::from)
                    .unwrap_or_default();
                let tag = match (plain.parse::<u32>(), mark.parse::<u32>()) {
                    (Ok(_), Ok(_)) => format!("{mark}.{plain}"),
                    (Ok(_), Err(_)) => format!("{mark}{plain}"),
                    (Err(_), _) => format!("{plain}{mark}"),
                };
                tags.insert(name.to_owned(), tag);
            }
        }
        let mut uses = SortedMap::<String, u32>::new();
        for tag in tags.values_mut() {
            let count = uses.entry(tag.clone()).or_default();
            *count += 1;
            if *count > 1 {
                *tag = format!("{tag}·{count}");
            }
        }
        Self(tags)
    }

    /// Returns the tag of the node with this name.
    #[must_use]
    pub fn of(&self, name: &str) -> String {
        self.0.get(name).cloned().unwrap_or_else(|| tag(name))
    }
}

/// Returns a tag of up to four characters: the number that `name` ends with, or else its first
/// letters. A port is ignored, since many nodes may share it.
#[must_use]
pub fn tag(name: &str) -> String {
    let host = name.rsplit_once(':').map_or(name, |(host, _)| host);
    let before = host.trim_end_matches(|character: char| character.is_ascii_digit());
    let number = &host[before.len()..];
    if (1..=TAG_CHARACTERS).contains(&number.len()) {
        return number.to_owned();
    }
    host.chars().take(2).collect()
}
