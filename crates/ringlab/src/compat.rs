//! Aliases that keep released paths and names working. New code should not use them.
//!
//! Aliases in modules that have not moved are declared in those modules.

#[doc(hidden)]
pub mod client {
    pub use crate::store::client::*;
    pub use crate::store::client::{
        ClientRequest as Wish, DEFAULT_TIMEOUT as PATIENCE, REQUESTS_PER_RETRY as WISHES_PER_RETRY,
        RETRY_BUDGET_MAX as RETRIES_SAVED_MAX,
    };
}

#[doc(hidden)]
pub mod collection {
    pub use crate::store::tombstone_gc::*;
    pub use crate::store::tombstone_gc::{
        BYTES_PER_CHECK_MAX as BYTES_PER_QUESTION_MAX, GC_INTERVAL as COLLECTION_INTERVAL,
        RECORDS_PER_ROUND as CELLS_PER_ROUND,
        TOMBSTONES_PER_CHECK_MAX as TOMBSTONES_PER_QUESTION_MAX,
    };
}

#[doc(hidden)]
pub mod coordinator {
    pub use crate::store::coordinator::TRACKED_PEERS_MAX as LIVES_MAX;
    pub use crate::store::coordinator::*;
}

#[doc(hidden)]
pub mod disk {
    pub use crate::store::storage::disk::*;
}

#[doc(hidden)]
pub mod event {
    pub use crate::store::protocol::event::*;
    pub use crate::store::protocol::event::{
        ExchangeRefusal as Unequal, ExchangeStats as ExchangeTally,
        LOST_RANGES_REPORTED_MAX as LOST_RANGES_TOLD_MAX, OutcomeSummary as Answered,
    };
}

#[doc(hidden)]
pub mod gossip {
    pub use crate::store::gossip::*;
    pub use crate::store::gossip::{
        ISOLATION_THRESHOLD as DOUBT_AFTER, RETRANSMIT_MULTIPLIER as TELLINGS_MULTIPLIER,
        UPDATES_PER_MESSAGE_MAX as RUMOURS_MAX,
    };
}

#[doc(hidden)]
pub mod handoff {
    pub use crate::store::replica::handoff::*;
}

#[doc(hidden)]
pub mod hash {
    pub use crate::ring::hash::*;
}

#[doc(hidden)]
pub mod health {
    pub use crate::store::model::health::GossipUpdate as Rumour;
    pub use crate::store::model::health::*;
}

#[doc(hidden)]
pub mod journal {
    pub use crate::store::replica::journal::*;
}

#[doc(hidden)]
pub mod layout {
    pub use crate::store::protocol::layout::PossibleDataLoss as Bereft;
    pub use crate::store::protocol::layout::*;
}

#[doc(hidden)]
pub mod merkle {
    pub use crate::store::protocol::merkle::ScopeMismatch as Incomparable;
    pub use crate::store::protocol::merkle::*;
}

#[doc(hidden)]
pub mod message {
    pub use crate::store::protocol::message::*;
    pub use crate::store::protocol::message::{
        AntiEntropyMessage as Comparison, ExchangeHeader as Question, ExchangeRefusal as Unequal,
        ExchangeStats as ExchangeTally, MembershipMessage as Membership,
        OutcomeSummary as Answered, SettingsMessage as SettingsNews,
        TombstoneGcMessage as Collection,
    };
}

#[doc(hidden)]
pub mod movement {
    pub use crate::ring::movement::*;
}

#[doc(hidden)]
pub mod node {
    pub use crate::store::node::NodeResources as Machine;
    pub use crate::store::node::*;
}

#[doc(hidden)]
pub mod pair {
    pub use crate::store::model::pair::*;
}

#[doc(hidden)]
pub mod quorum {
    pub use crate::store::model::quorum::*;
    pub use crate::store::model::quorum::{QuorumConfig as Sizes, QuorumConfigError as SizesError};
}

#[doc(hidden)]
pub mod replica {
    pub use crate::store::replica::*;
    pub use crate::store::replica::{
        DEDUP_WINDOW as NAMED_MAX, DISK_FULL_RETRY_INTERVAL as FULL_PATIENCE,
        RESYNC_RETRY_INTERVAL as REFETCH_PATIENCE,
    };
}

#[doc(hidden)]
pub mod settings {
    pub use crate::store::model::settings::*;
    pub use crate::store::model::settings::{
        AntiEntropySettingsError as SettingsError, FALLBACK_TIMEOUT as FALLBACK_PATIENCE,
        VersionedSettings as Adopted,
    };
}

#[doc(hidden)]
pub mod storage {
    pub use crate::store::storage::*;
    pub use crate::store::storage::{
        Corruption as Damage, MemoryEngine as MemoryCells, SequenceNumber as Ticket,
        StorageEngine as Cells, TornTail as Torn,
    };

    #[cfg(feature = "testing")]
    pub mod conformance {
        pub use crate::store::storage::conformance::*;
        pub use crate::store::storage::conformance::{
            EngineFixture as Ground, EngineOp as Act, LsmFixture as LsmGround, any_op as act,
            finds_bug as is_caught,
        };
    }
}

#[doc(hidden)]
pub mod transfer {
    pub use crate::store::membership::transfer::BATCH_TIMEOUT as BATCH_PATIENCE;
    pub use crate::store::membership::transfer::*;
}

#[doc(hidden)]
pub mod version {
    pub use crate::store::model::version::*;
}
