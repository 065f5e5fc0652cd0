//! Maps the simulator's rejections to JavaScript error codes.

use ringlab::store::model::settings::SettingError;
use ringlab_sim::engine::protocol::{Refused, SituationError};
use ringlab_sim::engine::spec::{NODE_POINTS, VIRTUAL_NODES};
use wasm_bindgen::JsValue;

use crate::errors::{error, key_error, ring_error};

pub(super) fn setting(cause: &SettingError) -> JsValue {
    error("BAD_SETTING", &cause.to_string())
}

pub(super) fn to_error(cause: &Refused) -> JsValue {
    let code = match cause {
        Refused::Ring(error) => return ring_error(error),
        Refused::Key(error) => return key_error(*error),
        Refused::Situation(SituationError::NameTwice(_)) => "NODE_EXISTS",
        Refused::Setting(_) | Refused::Situation(SituationError::Setting(_)) => "BAD_SETTING",
        Refused::Situation(SituationError::NoStorage) => "EMPTY_RING",
        Refused::Situation(SituationError::OutOfBounds { name, .. }) => match name.as_str() {
            VIRTUAL_NODES => "BAD_VIRTUAL_NODES",
            NODE_POINTS => "FULL",
            _ => "BAD_OPTION",
        },
        Refused::Situation(_) | Refused::OtherKeys => "BAD_OPTION",
        Refused::ValueTooLong { .. } => "BAD_VALUE",
        Refused::NoSuchNode(_) => "UNKNOWN_NODE",
        Refused::TooManyWaiting | Refused::TooManyWrites => "FULL",
        Refused::LastNode(_)
        | Refused::NothingToUndo
        | Refused::Crashed(_)
        | Refused::CannotRestart(..)
        | Refused::Runs(_)
        | Refused::IsWaitedFor(_) => "REFUSED",
    };
    error(code, &cause.to_string())
}
