//! The tiers of tests, from the quickest to the most thorough.

/// Tells the JavaScript tests which tier is running. `test/tier.mjs` in the npm package reads it.
pub(crate) const VARIABLE: &str = "RINGLAB_TIER";

/// The first command that runs a step or a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tier {
    /// `test`, which shows that the product works.
    Default,
    /// `test --ci`, which shows that a change is safe.
    Ci,
    /// `test --all`.
    Nightly,
    /// `release-check`, which runs all tiers, on the published files where it can.
    Release,
}

impl Tier {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Tier::Default => "default",
            Tier::Ci => "ci",
            Tier::Nightly => "nightly",
            Tier::Release => "release",
        }
    }

    /// Returns the tier of a test marked `#[ignore = "reason"]`. CI runs it unless the reason starts
    /// with the name of a later tier, so a misspelling never turns a test off.
    pub(crate) fn of_ignored(reason: &str) -> Tier {
        [Tier::Nightly, Tier::Release]
            .into_iter()
            .find(|tier| reason.split(':').next() == Some(tier.name()))
            .unwrap_or(Tier::Ci)
    }
}
