//! What the dashboard, the npm package and Ringlab's own tests need from this crate.
//!
//! Any release may change these items, so those crates depend on this one's exact version.

#![allow(
    missing_docs,
    reason = "each inner module mirrors the one that has its name"
)]

/// Real nodes on a simulated network, disks and clocks.
pub mod world {
    pub mod clock {
        pub use crate::world::clock::Strobe;
    }

    pub mod cluster {
        pub use crate::world::cluster::{
            Cluster, Detail, InitialState, Interceptor, Node, NodeDisk, Observed, Tampered,
            WorldOptions,
        };
    }

    pub mod disk {
        pub use crate::world::disk::{
            DiskFaultCounts, DiskFaults, DiskOptions, LogLoss, MILLION, ReadOutage, SimulatedDisk,
        };
    }

    pub mod fault {
        pub use crate::world::fault::{ClockFault, DiskFault, Fault};
    }

    pub mod network {
        pub use crate::world::network::{
            Endpoint, LinkSelector, NetworkFault, NetworkFaultCounts, NetworkOptions,
        };
    }

    pub mod origin {
        pub use crate::world::origin::{START_TIME, node_spec, steady_cluster, uniform_ring};
    }

    pub mod random {
        pub use crate::world::random::SimRng;
    }

    pub mod session {
        pub use crate::world::session::{Action, Retries, Session};
    }

    pub mod settings {
        pub use crate::world::settings::{BASE_SETTINGS, SMALL_SETTINGS};
    }
}

/// The stand-in for the server's process.
pub mod server {
    pub use crate::server::{Call, Event, Host, Response, Round, Server};
}

/// The initial state of a cluster.
pub mod spec {
    pub use crate::spec::{
        ClusterSpec, DatasetSpec, EXPONENT_MAX, FRAGMENT_BYTES_MAX, FragmentError, KEYS_MAX,
        KeySource, NODE_POINTS, NODES_MAX, Settings, Shape, SpecError, VIRTUAL_NODES,
        VIRTUAL_NODES_MAX,
    };
}

/// Key sets, read from a file or generated.
pub mod dataset {
    pub mod keyfile {
        pub use crate::dataset::keyfile::{FILE_BYTES_MAX, HEAD_BYTES, KeyFile};
    }

    pub mod loading {
        pub use crate::dataset::loading::{
            BadRow, Format, ImportError, ImportReport, Loaded, Loader, Loading, SAMPLE, Stage,
        };
    }

    pub mod packed {
        pub use crate::dataset::packed::{pack, unpack};
    }

    pub mod reader {
        pub use crate::dataset::reader::{
            Options, ReadError, Reader, Reading, Report, Role, Syntax, Transcoder,
        };
    }

    pub mod transfer {
        pub use crate::dataset::transfer::{Part, Receiver};
    }
}

/// A cluster that takes interactive commands.
pub mod engine {
    pub use crate::engine::{COORDINATOR, COORDINATOR_NAME, ClientId, Engine};

    pub mod protocol {
        pub use crate::engine::protocol::{
            Answer, COORDINATOR, Cause, ChangeReport, ClusterSpec, Command, CommandError,
            Condition, CurrentSettings, DatasetSpec, Fallback, Fault, Flow, HISTORY_MAX, Health,
            HistoryEntry, Hottest, Impact, Inspect, Inspection, KeyLoad, KeyMove, KeySource,
            Member, NAMED_KEYS_MAX, NewNode, NodeRow, NodeState, NodeTable, NotTried, Phase,
            PossibleDataLoss, Redistribution, Refusal, Request, Revisions, Setting, Shape,
            Snapshot, SpecError, Step, StepKind, Subject, Trace, TransferProgress, UndoAction,
            Unit, User, WAITING_MAX, fair_shares, pair_replicas,
        };
    }
}

/// An engine with background traffic, metrics, a timeline and applications' tests.
pub mod lab {
    pub use crate::lab::{Lab, SavedTimeline};

    pub mod protocol {
        pub use crate::lab::protocol::{
            Abandonment, Action, ActionKind, BranchId, BranchInfo, ClientFault, ClusterHealth,
            Contact, ContactPurpose, ContactResult, Control, DELAY_MS_MAX, Delivery, Disconnect,
            FILE_BYTES_MAX, FILE_EXTENSION, Fate, Finding, Fingerprint, Frame, GossipTrace,
            HELD_DELAY_SECONDS, HeldMessage, Impairments, KeyIdentity, KeySample, KeyState,
            KeyVersion, KeyWindow, KeyWrite, Link, LinkError, LogLine, Marker, MarkerKind,
            MerkleComparison, MerkleLevel, MessageKind, MessageSample, Moment, NodeDetails,
            Operation, OperationKind, OperationResult, OperationSummary, Ownership, Party,
            PastChange, Poll, RATE_MAX, ReplicaVersions, Round, RoundEnd, RunSummary, Sample,
            SampledKey, Seeking, Sequence, Series, SettingState, Skew, StorageDetails, TIME_MAX,
            TestFailure, TestFault, TestHistory, TimedAction, USER_REQUESTS_MAX, UserRequest,
            VectorEntry, Watch, Workload, WriteCondition, WrongRead, WrongReadCause, format_digest,
        };
    }

    pub mod sampling {
        pub use crate::lab::sampling::{SAMPLE_KEYS, select, stride};
    }

    pub mod test_run {
        pub use crate::lab::test_run::{Scheduler, TestError, TestOptions, TestRun};
    }

    pub mod words {
        pub use crate::lab::words::keyspace;
    }
}

/// Text scripts and their expected output.
pub mod scenario {
    pub use crate::scenario::{Scenario, ScenarioResult};
}
