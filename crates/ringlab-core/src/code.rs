//! The kinds of error, which every interface and both languages share.

/// Declares [`Code`] from two tables of variants, names and statuses.
macro_rules! codes {
    (
        server { $($served:ident $served_name:literal $served_status:literal,)* }
        client { $($(#[$doc:meta])* $own:ident $own_name:literal $own_status:literal,)* }
    ) => {
        /// The kind of an error. The HTTP API and the JavaScript client use the same names.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Code {
            $(#[doc = concat!("`", $served_name, "`, with status ", $served_status, ".")] $served,)*
            $(#[doc = concat!("`", $own_name, "`:")] $(#[$doc])* $own,)*
        }

        impl Code {
            /// Every code that the server sends.
            pub const ALL: &[Self] = &[$(Self::$served),*];

            /// Returns the code with this [name](Self::name). JavaScript's `invalid_argument` is
            /// [`Self::BadRequest`].
            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                match name {
                    $($served_name => Some(Self::$served),)*
                    $($own_name => Some(Self::$own),)*
                    "invalid_argument" => Some(Self::BadRequest),
                    _ => None,
                }
            }

            /// Returns the name that clients see.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$served => $served_name,)*
                    $(Self::$own => $own_name,)*
                }
            }

            /// Returns the HTTP status. For a code that the server never sends, it is the one with which
            /// an application could pass the error on.
            #[must_use]
            pub const fn status(self) -> u16 {
                match self {
                    $(Self::$served => $served_status,)*
                    $(Self::$own => $own_status,)*
                }
            }
        }
    };
}

codes! {
    server {
        BadRequest "bad_request" 400,
        Unauthorized "unauthorized" 401,
        Forbidden "forbidden" 403,
        NotFound "not_found" 404,
        MethodNotAllowed "method_not_allowed" 405,
        RequestTimeout "request_timeout" 408,
        Conflict "conflict" 409,
        TooManySiblings "too_many_siblings" 409,
        ChangeBlocked "change_blocked" 409,
        NotAnInteger "not_an_integer" 409,
        Overflow "overflow" 409,
        PreconditionFailed "precondition_failed" 412,
        TooLarge "too_large" 413,
        KeyTooLong "key_too_long" 414,
        Internal "internal" 500,
        Unsupported "unsupported" 501,
        Unavailable "unavailable" 503,
        Overloaded "overloaded" 503,
        QuorumUnreachable "quorum_unreachable" 503,
        Timeout "timeout" 504,
        DiskFull "disk_full" 507,
    }
    client {
        /// the key has concurrent values, and the call needs one.
        Siblings "siblings" 409,
        /// an update has lost against other writers in every attempt.
        Contention "contention" 409,
        /// a typed value does not parse, or cannot be written as JSON.
        InvalidValue "invalid_value" 500,
        /// the connection has failed.
        Network "network" 502,
        /// the response is a redirect, or is not Ringlab's.
        BadResponse "bad_response" 502,
        /// the store has been closed.
        Closed "closed" 503,
        /// the call was cancelled, or the store was cleared after it began.
        Aborted "aborted" 409,
        /// another tab has the saved store open.
        Locked "locked" 423,
        /// a record of the saved store cannot be read.
        Damaged "damaged" 500,
        /// a later release has written the saved store.
        NewerFormat "newer_format" 500,
        /// the browser denies the page storage.
        StorageDenied "storage_denied" 500,
        /// IndexedDB has failed.
        StorageFailed "storage_failed" 500,
    }
}

impl Code {
    /// Returns whether the same request may succeed shortly. Repeat a write only if it also cannot have
    /// been stored.
    #[must_use]
    pub const fn is_transient(self) -> bool {
        matches!(
            self,
            Self::Network
                | Self::Timeout
                | Self::RequestTimeout
                | Self::Overloaded
                | Self::Unavailable
                | Self::QuorumUnreachable
        )
    }
}
