//! Aliases that keep released paths and names working. New code should not use them.
//!
//! They are hidden from the documentation, except under `cargo xtask semver`, which would treat a
//! hidden item as removed. Aliases in modules that have not moved are declared in those modules.

#![cfg_attr(semver_checks, allow(missing_docs, reason = "normally hidden"))]

mod methods;

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod checker {
    pub use crate::campaign::checker::*;
    pub use crate::campaign::checker::{CheckContext as Scene, Violations as Found};
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod chosen {
    pub use crate::campaign::settings_bounds::SettingsBounds as Chosen;
    pub use crate::campaign::settings_bounds::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod chronicle {
    pub use crate::campaign::operation_history::*;
    pub use crate::campaign::operation_history::{
        Guarantees as Promises, OPERATIONS_MAX as DEEDS_MAX, OperationHistory as Chronicle,
        ParseHistoryError as NoChronicle,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod clock {
    pub use crate::world::clock::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod cluster {
    pub use crate::world::cluster::*;
    pub use crate::world::cluster::{
        CompletedRequest as WishAnswered, InitialState as Origin, Observation as Sight,
        TimedEvent as Seen,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod diagram {
    pub use crate::scenario::diagram::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod disk {
    pub use crate::world::disk::DiskFaultCounts as DiskFaultsSeen;
    pub use crate::world::disk::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod fault {
    pub use crate::campaign::fault::*;
    pub use crate::campaign::fault::{ActiveFault as Ongoing, NodeIndex as Place};
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod history {
    pub use crate::world::history::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod judge {
    pub use crate::campaign::history_checker::*;
    pub use crate::campaign::history_checker::{
        HistoryViolation as Breach, check_history as judge,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod keyfile {
    pub use crate::dataset::keyfile::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod loading {
    pub use crate::dataset::loading::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod network {
    pub use crate::world::network::*;
    pub use crate::world::network::{
        Endpoint as End, LinkSelector as Ways, NetworkFault as Trouble,
        NetworkFaultCounts as NetworkFaultsSeen,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod oracle {
    pub use crate::campaign::oracle::KeyHistory as Past;
    pub use crate::campaign::oracle::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod population {
    pub use crate::dataset::population::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod protocol {
    pub use crate::engine::protocol::*;
    pub use crate::engine::protocol::{
        ClusterSpec as Situation, CommandError as Refused, CurrentSetting as SettingInForce,
        CurrentSettings as SettingsInForce, DatasetSpec as Population, PollRequest as Ask,
        PossibleDataLoss as Bereft, SpecError as SituationError, UndoAction as Deed,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod random {
    pub use crate::world::random::SimRng as Chance;
    pub use crate::world::random::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod run {
    pub use crate::campaign::run::START_TIME as BEGINNING;
    pub use crate::campaign::run::run_traced as told;
    pub use crate::campaign::run::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod sabotage {
    pub use crate::campaign::injected_bug::InjectedBug as Sabotage;
    pub use crate::campaign::injected_bug::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod schedule {
    pub use crate::world::schedule::Slot as Moment;
    pub use crate::world::schedule::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod script {
    pub use crate::campaign::script::*;
    pub use crate::campaign::script::{
        Action as Act, MembershipAction as Move, Recipients as Half,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod shrink {
    pub use crate::campaign::shrink::*;
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod situation {
    pub use crate::spec::*;
    pub use crate::spec::{
        ClusterSpec as Situation, DatasetSpec as Population, SpecError as SituationError,
    };
}

#[cfg_attr(not(semver_checks), doc(hidden))]
pub mod workload {
    pub use crate::campaign::workload::*;
    pub use crate::campaign::workload::{
        OperationData as What, OperationRecord as Deed, OperationStatus as End,
    };
}
