//! Fuzz target for scenarios: errors must point into the input, and steps must report the correct
//! line numbers.

use ringlab_sim::internal::scenario::Scenario;

use crate::text::{assert_within, text};

/// Checks the scenario parser.
pub fn scenario(bytes: &[u8]) {
    let Some(text) = text(bytes) else {
        return;
    };
    let parsed = match Scenario::parse(&text) {
        Ok(parsed) => parsed,
        Err(error) => {
            assert_within(&text, error.line, error.column);
            assert!(!error.expected.is_empty(), "empty error message");
            return;
        }
    };
    let steps = (1..).zip(text.lines());
    let steps = steps.filter(|(_, line)| line.starts_with("> "));
    let lines: Vec<usize> = steps.map(|(number, _)| number).collect();
    assert_eq!(parsed.lines().collect::<Vec<_>>(), lines);
    let reparsed = Scenario::parse(&text).expect("the same text parsed above");
    assert_eq!(format!("{parsed:?}"), format!("{reparsed:?}"));
}
