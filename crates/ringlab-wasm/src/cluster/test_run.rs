//! Bindings for one run of an application's test. Times are simulated microseconds.

use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{LabError, format_digest};
use ringlab_sim::internal::lab::test_run::{self, TestOptions};
use ringlab_sim::internal::world::random::SimRng;
use serde::Serialize;
use wasm_bindgen::prelude::*;

use super::{options, refused, to_js};
use crate::errors::error;

/// A simulated server whose faults are drawn from a seed.
#[wasm_bindgen]
#[derive(Debug)]
pub struct TestRun {
    run: test_run::TestRun,
    /// The application's random numbers, which do not disturb those of the simulation.
    rng: SimRng,
}

/// A failed run in the forms that the dashboard opens. A form is absent if the run is too large.
#[derive(Serialize)]
struct Recording {
    fragment: Option<String>,
    file: Option<String>,
    digest: String,
}

#[wasm_bindgen]
impl TestRun {
    /// Starts an empty cluster. `faults` is a list of kinds, and `names` and `values` are parallel
    /// lists of settings.
    ///
    /// # Errors
    ///
    /// Fails if an option or setting is invalid.
    #[wasm_bindgen(constructor)]
    pub fn new(
        seed: u32,
        nodes: u32,
        faults: JsValue,
        processes: bool,
        names: Vec<String>,
        values: Vec<String>,
    ) -> Result<Self, JsValue> {
        let faults = serde_wasm_bindgen::from_value(faults)?;
        let mut options = TestOptions::new(seed.into(), nodes, faults);
        let settings = options
            .spec
            .settings
            .with(&options::settings(&names, &values)?);
        options.spec.settings = settings.map_err(|cause| refused::setting(&cause))?;
        options.processes = processes;
        let run = test_run::TestRun::new(options);
        Ok(Self {
            run: run.map_err(|cause| error("BAD_OPTION", &cause.to_string()))?,
            rng: SimRng::new(!u64::from(seed)),
        })
    }

    /// Sends a list of operations, and returns the number that the response will have.
    ///
    /// # Errors
    ///
    /// Fails if the call is invalid, or with `FULL` if the run cannot record it.
    pub fn send(&mut self, client: &str, operations: JsValue) -> Result<u32, JsValue> {
        let operations = serde_wasm_bindgen::from_value(operations)?;
        self.run.send(client, operations).map_err(lab_error)
    }

    /// Runs until a response arrives and returns it, or else until `until`.
    ///
    /// # Errors
    ///
    /// Fails with `FULL` if the run cannot record a fault.
    pub fn advance(&mut self, until: f64) -> Result<JsValue, JsValue> {
        to_js(&self.run.advance(Instant(until as u64)).map_err(lab_error)?)
    }

    /// Ends the faults, and injects no more.
    ///
    /// # Errors
    ///
    /// Fails with `FULL` if the run cannot record this.
    pub fn heal(&mut self) -> Result<(), JsValue> {
        self.run.heal().map_err(lab_error)
    }

    /// Returns whether the cluster has recovered since [`heal`](Self::heal).
    #[must_use]
    #[wasm_bindgen(js_name = isSettled)]
    pub fn is_settled(&self) -> bool {
        self.run.is_settled()
    }

    /// Returns the simulated time.
    #[must_use]
    pub fn now(&self) -> f64 {
        self.run.engine().now().0 as f64
    }

    /// Returns the time of the cluster's wall clock, in Unix milliseconds.
    #[must_use]
    #[wasm_bindgen(js_name = unixMillis)]
    pub fn unix_millis(&self) -> f64 {
        self.run.engine().unix_millis() as f64
    }

    /// Returns a number in [0, 1).
    pub fn random(&mut self) -> f64 {
        f64::from(self.rng.up_to(u32::MAX)) / (f64::from(u32::MAX) + 1.0)
    }

    /// Encodes the run so far as one that failed at `operation`.
    ///
    /// # Errors
    ///
    /// Fails if the result cannot be converted to a JavaScript object.
    pub fn record(&self, operation: Option<u32>, message: &str) -> Result<JsValue, JsValue> {
        let link = self.run.failure_link(operation, message);
        let fragment = link.to_fragment().ok();
        to_js(&Recording {
            file: fragment.clone().or_else(|| link.to_file().ok()),
            fragment,
            digest: format_digest(self.run.engine().history().digest()),
        })
    }
}

fn lab_error(cause: LabError) -> JsValue {
    let code = if cause == LabError::LogFull {
        "FULL"
    } else {
        "BAD_ARGUMENT"
    };
    error(code, &cause.to_string())
}
