//! Bindings for the planner: topologies, the analyses of keys on them, and their reports.

mod job;
mod topology;

use ringlab_plan::plan::{Document, PlanError, Table};
use wasm_bindgen::prelude::*;

pub use self::job::Job;
pub use self::topology::{Change, Topology};
use crate::errors::{error, key_error, option_error, placement_error};

/// Renders a report's document as text or Markdown, with at most `max_rows` rows a table.
///
/// # Errors
///
/// Fails if `document` is not a serialized [`Document`].
#[wasm_bindgen]
pub fn render(document: JsValue, as_markdown: bool, max_rows: usize) -> Result<String, JsValue> {
    let document: Document = serde_wasm_bindgen::from_value(document)?;
    Ok(if as_markdown {
        document.markdown(max_rows)
    } else {
        document.text(max_rows)
    })
}

/// Renders one table of a report's document as CSV, or all of them.
///
/// # Errors
///
/// Fails if `document` is not a serialized [`Document`] with such a table.
#[wasm_bindgen(js_name = renderCsv)]
pub fn render_csv(document: JsValue, table: Option<String>) -> Result<String, JsValue> {
    let document: Document = serde_wasm_bindgen::from_value(document)?;
    let Some(id) = table else {
        return Ok(document.csv());
    };
    document.table(&id).map(Table::csv).ok_or_else(|| {
        let ids: Vec<_> = document.tables.iter().map(|table| &*table.id).collect();
        error(
            "BAD_OPTION",
            &format!(
                "no table is named {id:?}; choose one of: {}",
                ids.join(", ")
            ),
        )
    })
}

fn plan_error(cause: PlanError) -> JsValue {
    let code = match cause {
        PlanError::Placement(cause) => return placement_error(&cause),
        PlanError::Keys(cause) => return key_error(cause),
        PlanError::Option {
            option: "partitioner",
            message,
        } => return option_error("algorithm", &message),
        PlanError::Option { option, message } => return option_error(option, &message),
        PlanError::NoNodes => "EMPTY_RING",
        _ => "BAD_ARGUMENT",
    };
    error(code, &cause.to_string())
}
