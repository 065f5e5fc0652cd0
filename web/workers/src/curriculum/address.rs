//! The chapters of the course, and the addresses that open their steps and challenges.
//!
//! Links and saved progress name them by their slugs, so do not rename one.

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::{Deserialize, Serialize};

/// Another address of the first step.
const START: &str = "start";
/// The fragment that leaves the course, for the user's own cluster.
pub const PLAY: &str = "play";
/// Put before an address, this returns to its run if the page still has that.
pub const RESUME: &str = "resume/";
/// The longest name of a student, in characters. In any script, it fits in a link's view.
const NAME_LENGTH_MAX: usize = 100;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Chapter {
    #[default]
    Ring,
    VirtualNodes,
    Quorums,
    LostWrites,
    Siblings,
    Repair,
    Zones,
    Replacement,
}

/// A step of a chapter, counted from 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Place {
    pub chapter: Chapter,
    pub step: usize,
}

/// A URL fragment that starts a run of the course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Address {
    /// Such as `learn/quorums/2`.
    Step(Place),
    /// A chapter's challenge and the student's name, such as `challenge/stale-read?name=Ada`.
    Challenge(Chapter, String),
}

/// The subjects of 0.3.0's lessons that are now a step of a chapter with another name.
const LESSONS: [(&str, Chapter, usize); 4] = [
    ("hot-key", Chapter::VirtualNodes, 1),
    ("gossip", Chapter::Repair, 0),
    ("hinted-handoff", Chapter::Repair, 1),
    ("merkle-repair", Chapter::Repair, 3),
];

impl Chapter {
    pub const ALL: [Self; 8] = [
        Self::Ring,
        Self::VirtualNodes,
        Self::Quorums,
        Self::LostWrites,
        Self::Siblings,
        Self::Repair,
        Self::Zones,
        Self::Replacement,
    ];

    pub const fn slug(self) -> &'static str {
        self.names().0
    }

    pub(crate) const fn challenge_slug(self) -> &'static str {
        self.names().1
    }

    pub const fn challenge_title(self) -> &'static str {
        self.names().2
    }

    const fn names(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Ring => ("ring", "next-node", "Hand a key on"),
            Self::VirtualNodes => ("virtual-nodes", "balance", "Fill a bigger node"),
            Self::Quorums => ("quorums", "stale-read", "Cause a stale read"),
            Self::LostWrites => ("lost-writes", "lost-write", "Lose an acknowledged write"),
            Self::Siblings => ("siblings", "siblings", "Create siblings and merge them"),
            Self::Repair => ("repair", "hint", "Save a write with a hint"),
            Self::Zones => ("zones", "zone", "Outlive a zone"),
            Self::Replacement => ("replacement", "replace-all", "Replace every node"),
        }
    }

    pub(crate) fn of_challenge(slug: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.challenge_slug() == slug)
    }

    pub const fn start(self) -> Place {
        Place {
            chapter: self,
            step: 0,
        }
    }

    pub fn next(self) -> Option<Self> {
        Self::ALL.get(self as usize + 1).copied()
    }
}

impl Place {
    /// Parses `quorums` or `quorums/2`, where steps count from 1.
    pub fn parse(text: &str) -> Option<Self> {
        let (slug, step) = text.split_once('/').unwrap_or((text, "1"));
        if let Some(&(_, chapter, step)) = LESSONS.iter().find(|lesson| lesson.0 == slug) {
            return Some(Self { chapter, step });
        }
        Some(Self {
            chapter: Chapter::ALL.into_iter().find(|it| it.slug() == slug)?,
            step: usize::from(step.parse::<u8>().ok()?.checked_sub(1)?),
        })
    }
}

impl std::fmt::Display for Place {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.step {
            0 => out.write_str(self.chapter.slug()),
            step => write!(out, "{}/{}", self.chapter.slug(), step + 1),
        }
    }
}

impl Address {
    pub const fn chapter(&self) -> Chapter {
        match self {
            Self::Step(place) => place.chapter,
            Self::Challenge(chapter, _) => *chapter,
        }
    }

    pub fn parse(fragment: &str) -> Option<Self> {
        if fragment == START {
            return Some(Self::Step(Place::default()));
        }
        if let Some(place) = fragment.strip_prefix("learn/") {
            return Place::parse(place).map(Self::Step);
        }
        let challenge = fragment.strip_prefix("challenge/")?;
        let (slug, name) = challenge.split_once("?name=").unwrap_or((challenge, ""));
        let name = clean_name(&percent_decode_str(name).decode_utf8_lossy()).ok()?;
        Some(Self::Challenge(Chapter::of_challenge(slug)?, name))
    }
}

impl std::fmt::Display for Address {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Step(place) => write!(out, "learn/{place}"),
            Self::Challenge(chapter, name) => {
                let option = if name.is_empty() { "" } else { "?name=" };
                let name = utf8_percent_encode(name, NON_ALPHANUMERIC);
                write!(out, "challenge/{}{option}{name}", chapter.challenge_slug())
            }
        }
    }
}

/// Returns a student's name with single spaces between its words, or why it is too long.
pub fn clean_name(text: &str) -> Result<String, String> {
    let words = text.split(|it: char| it.is_whitespace() || it.is_control());
    let name = Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ");
    if name.chars().count() > NAME_LENGTH_MAX {
        return Err(format!(
            "Shorten this: it has {} characters, and a link holds {NAME_LENGTH_MAX}.",
            name.chars().count()
        ));
    }
    Ok(name)
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn addresses_survive_a_round_trip_and_released_ones_lead_to_their_subject() {
        let parsed = |text| Address::parse(text).map(|address| address.to_string());
        for text in [
            "learn/ring",
            "learn/quorums/3",
            "challenge/zone",
            "challenge/hint?name=Zo%C3%AB%20%26%20co",
        ] {
            assert_eq!(parsed(text).as_deref(), Some(text));
        }
        assert_eq!(
            parsed("learn/merkle-repair").as_deref(),
            Some("learn/repair/4")
        );
        assert_eq!(parsed(START).as_deref(), Some("learn/ring"));
        for text in [
            "learn",
            "learn/challenges",
            "learn/ring/0",
            "challenge/none",
        ] {
            assert_eq!(parsed(text), None);
        }
    }
}
