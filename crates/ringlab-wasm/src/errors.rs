//! Converts Rust errors to JavaScript errors.
//!
//! An error's `name` is a stable code and its `message` is for humans. The npm package builds its
//! `RingError` from the two.

use std::fmt::Display;

use js_sys::Error;
use ringlab_core::keyspace::KeyError;
use ringlab_core::ring::RingError;
#[cfg(feature = "placement")]
use ringlab_plan::placement::PlacementError;
#[cfg(feature = "import")]
use ringlab_plan::placement::topology::ImportError;
use wasm_bindgen::JsValue;

/// The remedy for more keys than fit.
pub(crate) const USE_A_SAMPLE: &str = "use a sample of the keys";

/// Creates a JavaScript error named `code`.
pub(crate) fn error(code: &str, message: &str) -> JsValue {
    let error = Error::new(message);
    error.set_name(code);
    error.into()
}

/// Creates the error for an exceeded limit, whose `cause` names the limit.
pub(crate) fn limit_error(code: &str, cause: &dyn Display, remedy: &str) -> JsValue {
    error(code, &format!("{cause}; {remedy}"))
}

/// Creates the error for an invalid or missing option, whose name may be in snake case.
#[cfg(any(feature = "keyfile", feature = "import"))]
pub(crate) fn option_error(option: &str, message: &str) -> JsValue {
    let mut words = option.split('_');
    let mut name = words.next().unwrap_or_default().to_owned();
    for (initial, rest) in words.filter_map(|word| word.split_at_checked(1)) {
        name += &(initial.to_ascii_uppercase() + rest);
    }
    error("BAD_OPTION", &format!("option `{name}`: {message}"))
}

pub(crate) fn ring_error(cause: &RingError) -> JsValue {
    let code = match cause {
        RingError::NameEmpty | RingError::NameControlCharacter { .. } => "BAD_NAME",
        RingError::NameTooLong { .. } => return limit_error("BAD_NAME", cause, "shorten it"),
        RingError::NameTaken(_) => "NODE_EXISTS",
        RingError::UnknownNode(_) | RingError::UnknownName(_) => "UNKNOWN_NODE",
        RingError::Weight(_) => "BAD_WEIGHT",
        RingError::VirtualNodes { .. } => "BAD_VIRTUAL_NODES",
        RingError::Full { what, .. } if what == "nodes" => {
            return limit_error("FULL", cause, "remove a node first");
        }
        RingError::Full { .. } => {
            return limit_error("FULL", cause, "lower `virtualNodes` or the weights");
        }
        RingError::IdTaken(_) => "FULL",
    };
    error(code, &cause.to_string())
}

pub(crate) fn key_error(cause: KeyError) -> JsValue {
    let (code, remedy) = match cause {
        KeyError::Empty => return error("BAD_KEY", &cause.to_string()),
        KeyError::TooLong { .. } => ("BAD_KEY", "use a shorter key, such as a hash of this one"),
        KeyError::TooMany { .. } | KeyError::TooManyBytes { .. } => ("FULL", USE_A_SAMPLE),
        KeyError::TooMuchLoad { .. } => ("FULL", "count them in larger units"),
    };
    limit_error(code, &cause, remedy)
}

#[cfg(feature = "placement")]
pub(crate) fn placement_error(cause: &PlacementError) -> JsValue {
    let code = match cause {
        PlacementError::Name(error) => return ring_error(error),
        PlacementError::NameTaken(_) => "NODE_EXISTS",
        PlacementError::UnknownNode(_) => "UNKNOWN_NODE",
        PlacementError::UnknownAlgorithm(_) => "UNKNOWN_ALGORITHM",
        PlacementError::Unable { .. } => "UNABLE",
        PlacementError::Weight { .. } => "BAD_WEIGHT",
        PlacementError::Topology(_) => "BAD_TOPOLOGY",
        PlacementError::Full { what, .. } => return limit_error("FULL", cause, remedy_for(what)),
    };
    error(code, &cause.to_string())
}

/// Says how to stay within a placement's limit on `what`.
#[cfg(feature = "placement")]
fn remedy_for(what: &str) -> &'static str {
    if what.contains("points") || what.contains("weight") {
        "use lower weights or fewer nodes"
    } else {
        "use fewer"
    }
}

/// Converts an import error, exposing its position as the properties `line` and `column`.
#[cfg(feature = "import")]
pub(crate) fn import_error(cause: &ImportError) -> JsValue {
    let error = error("BAD_TOPOLOGY", &cause.to_string());
    for (name, number) in [("line", cause.line), ("column", cause.column)] {
        // Setting a property on a new `Error` cannot fail.
        let _ = js_sys::Reflect::set(&error, &name.into(), &number.into());
    }
    error
}
