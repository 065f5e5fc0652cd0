//! Selects steps by tier or by name.

use super::{STEPS, Step};
use crate::process::Failure;
use crate::profile::Profile;
use crate::tier::Tier;

/// A name for several steps, or for steps on the release build.
pub(crate) struct Group {
    pub(crate) name: &'static str,
    pub(crate) steps: &'static [&'static str],
    pub(crate) profile: Profile,
}

#[rustfmt::skip]
pub(crate) const GROUPS: &[Group] = &[
    group("native-rest", Profile::Test, &["native-core", "native-sim", "native-server", "native-cli", "native-other"]),
    group("e2e-long", Profile::Test, &["e2e-long-1", "e2e-long-2", "e2e-long-3"]),
    group("webkit", Profile::Test, &["browsers-page", "browsers-store"]),
    group("npm-release", Profile::Release, &["npm", "npm-consumers"]),
    group("e2e-release", Profile::Release, &["e2e", "e2e-long-1", "e2e-long-2", "e2e-long-3", "browsers-page", "browsers-store"]),
    group("live-release", Profile::Release, &["live"]),
];

const fn group(name: &'static str, profile: Profile, steps: &'static [&'static str]) -> Group {
    Group {
        name,
        steps,
        profile,
    }
}

/// The steps that a command runs, and the build that they test.
#[derive(Debug)]
pub(crate) struct Selection {
    pub(crate) steps: Vec<&'static Step>,
    pub(crate) profile: Profile,
}

impl Selection {
    pub(crate) const EMPTY: Selection = Selection {
        steps: Vec::new(),
        profile: Profile::Test,
    };

    /// Selects the steps of `tiers`, except those that another of them covers.
    pub(crate) fn of_tiers(tiers: &[Tier]) -> Selection {
        let selected = || STEPS.iter().filter(|step| tiers.contains(&step.tier));
        let is_covered = |step: &Step| selected().any(|other| step.covered_by == Some(other.name));
        Selection {
            steps: selected().filter(|step| !is_covered(step)).collect(),
            ..Selection::EMPTY
        }
    }

    /// Adds the step or the group that is called `name`.
    pub(crate) fn add(&mut self, name: &str) -> Result<(), Failure> {
        if let Some(group) = GROUPS.iter().find(|group| group.name == name) {
            if group.profile == Profile::Release {
                self.profile = Profile::Release;
            }
            return group.steps.iter().try_for_each(|name| self.add(name));
        }
        let step = STEPS.iter().find(|step| step.name == name).ok_or_else(|| {
            Failure::Usage(format!(
                "unknown task or step `{name}`; see `cargo xtask --help`"
            ))
        })?;
        if !self.steps.iter().any(|selected| selected.name == name) {
            self.steps.push(step);
        }
        Ok(())
    }
}
