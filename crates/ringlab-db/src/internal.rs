//! What `ringlab-server` and the command need from this crate, beyond its public API.
//!
//! Any release may change these items, so those crates depend on this one's exact version.

/// The key operations that every store has, and the limits on them.
pub mod backend {
    pub use crate::backend::{
        BULK_SLOTS, Backend, KeyLimit, Limit, Permit, Refusals, Scheduler, Shard, Shared, Usage,
        WHOLE_STORE, largest_value, run_by_shard, share_of,
    };
}

/// Exports and imports while the store runs.
pub mod backup {
    pub use crate::backup::{Destination, Export, ExportPage, Import, ImportOptions};
}

/// Ringlab's own store and its administration.
pub mod cluster {
    pub use crate::cluster::{
        Admin, ChangeOptions, Edit, HealthCheck, Monitor, NodeHost, PeerPort, RequestGate,
        explain_setting, parse_setting,
    };
}

/// Who has a data directory open.
pub mod database {
    pub use crate::database::Users as DirectoryUsers;
}

/// A node's thread.
pub mod driver {
    pub use crate::driver::relay::install;
}

/// The offline tools, with messages that advise the command's flags.
pub mod offline {
    pub use crate::offline::merge::export_for_command;
    pub use crate::offline::restore::mark_restored_for_command;
}

/// Listening sockets.
pub mod socket {
    pub use crate::socket::listen;
}

/// The choice between Valkey and a cluster.
pub mod store {
    pub use crate::store::Store;
}

/// The keys that callers wait for.
pub mod watches {
    pub use crate::watches::{Subscription, Watches};
}
