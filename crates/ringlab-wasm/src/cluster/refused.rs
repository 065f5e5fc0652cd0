//! Maps the simulator's rejections to JavaScript error codes.

use ringlab_sim::internal::engine::protocol::{CommandError, SpecError};
use ringlab_sim::internal::spec::{NODE_POINTS, VIRTUAL_NODES};
use wasm_bindgen::JsValue;

use crate::errors::{error, key_error, limit_error, ring_error};

pub(super) fn setting(cause: &impl std::error::Error) -> JsValue {
    error("BAD_SETTING", &cause.to_string())
}

pub(super) fn to_error(cause: &CommandError) -> JsValue {
    let code = match cause {
        CommandError::Ring(error) => return ring_error(error),
        CommandError::Key(error) => return key_error(*error),
        CommandError::Situation(SpecError::NameTwice(_)) => "NODE_EXISTS",
        CommandError::Setting(_) | CommandError::Situation(SpecError::Setting(_)) => "BAD_SETTING",
        CommandError::Situation(SpecError::NoStorage) => "EMPTY_RING",
        CommandError::Situation(SpecError::OutOfBounds { name, .. }) => match name.as_str() {
            VIRTUAL_NODES => "BAD_VIRTUAL_NODES",
            NODE_POINTS => "FULL",
            _ => "BAD_OPTION",
        },
        CommandError::Situation(_) | CommandError::OtherKeys => "BAD_OPTION",
        CommandError::ValueTooLong { .. } => {
            return limit_error("BAD_VALUE", cause, "split it across several keys");
        }
        CommandError::NoSuchNode(_) => "UNKNOWN_NODE",
        CommandError::TooManyWaiting | CommandError::TooManyWrites => "FULL",
        CommandError::LastNode(_)
        | CommandError::NothingToUndo
        | CommandError::Crashed(_)
        | CommandError::CannotRestart(..)
        | CommandError::Runs(_)
        | CommandError::IsWaitedFor(_) => "REFUSED",
    };
    error(code, &cause.to_string())
}
