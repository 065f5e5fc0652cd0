//! Bindings for one run of an application's test. Times are simulated microseconds.

use std::time::Duration;

use ringlab_sim::internal::lab::test_run::{self, Scheduler, TestError, TestOptions};
use wasm_bindgen::prelude::*;

use super::{options, refused, to_js};
use crate::errors::error;

/// A simulated server whose faults are drawn from a seed.
#[wasm_bindgen]
#[derive(Debug)]
pub struct TestRun(Scheduler);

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
        time_limit: f64,
        names: Vec<String>,
        values: Vec<String>,
    ) -> Result<Self, JsValue> {
        let faults = serde_wasm_bindgen::from_value(faults)?;
        let mut options = TestOptions::new(seed.into(), nodes, faults);
        let configured = options.configure(&options::settings(&names, &values)?);
        configured.map_err(|cause| refused::setting(&cause))?;
        options.processes = processes;
        let run = test_run::TestRun::new(options);
        let run = run.map_err(|cause| error("BAD_OPTION", &cause.to_string()))?;
        Ok(Self(Scheduler::new(run, micros(time_limit))))
    }

    /// Makes a client's name known.
    pub fn connect(&mut self, client: &str) {
        self.0.run.connect(client);
    }

    /// Notes that a client has started a task, and so may crash at random.
    #[wasm_bindgen(js_name = beginTask)]
    pub fn begin_task(&mut self, client: &str) {
        self.0.run.begin_task(client);
    }

    /// Notes that a client's task has ended.
    #[wasm_bindgen(js_name = endTask)]
    pub fn end_task(&mut self, client: &str) {
        self.0.run.end_task(client);
    }

    /// Sends a list of operations, and returns the number that the response will have.
    ///
    /// # Errors
    ///
    /// Fails if the call is invalid, or with `FULL` if the run cannot record it.
    pub fn send(&mut self, client: &str, operations: JsValue) -> Result<u32, JsValue> {
        let operations = serde_wasm_bindgen::from_value(operations)?;
        self.0.send(client, operations).map_err(test_error)
    }

    /// Stops waiting for a response.
    pub fn abandon(&mut self, number: u32) {
        self.0.abandon(number);
    }

    /// Sets a timer, and returns its id.
    #[wasm_bindgen(js_name = setTimer)]
    pub fn set_timer(&mut self, delay: f64) -> f64 {
        self.0.set_timer(micros(delay)) as f64
    }

    /// Cancels a timer.
    #[wasm_bindgen(js_name = cancelTimer)]
    pub fn cancel_timer(&mut self, id: f64) {
        self.0.cancel_timer(id as u64);
    }

    /// Runs until a response arrives, a timer fires or a client crashes. Returns the response, the timer's id or
    /// the client's name.
    ///
    /// # Errors
    ///
    /// Fails with `STUCK` or `STUCK_AFTER_CRASH` if nothing is awaited, and with `TIME_LIMIT` or `FULL` at a limit.
    pub fn advance(&mut self) -> Result<JsValue, JsValue> {
        to_js(&self.0.advance().map_err(test_error)?)
    }

    /// Injects a fault that the test has chosen.
    ///
    /// # Errors
    ///
    /// Fails if the fault is impossible, or with `FULL` if the run cannot record it.
    pub fn inject(&mut self, fault: JsValue) -> Result<(), JsValue> {
        let fault = serde_wasm_bindgen::from_value(fault)?;
        self.0.run.inject(&fault).map_err(test_error)
    }

    /// Injects a fault into a client.
    ///
    /// # Errors
    ///
    /// Fails if there is no such client, or with `FULL` if the run cannot record the fault.
    #[wasm_bindgen(js_name = injectClient)]
    pub fn inject_client(&mut self, client: &str, fault: JsValue) -> Result<(), JsValue> {
        let fault = serde_wasm_bindgen::from_value(fault)?;
        self.0.inject_client(client, fault).map_err(test_error)
    }

    /// Returns the name of the next node to add.
    #[must_use]
    #[wasm_bindgen(js_name = nextNode)]
    pub fn next_node(&self) -> String {
        self.0.run.next_node().to_string()
    }

    /// Ends the faults. Unless the cluster has recovered, returns a timer that fires when it has.
    ///
    /// # Errors
    ///
    /// Fails with `FULL` if the run cannot record this.
    pub fn heal(&mut self) -> Result<Option<f64>, JsValue> {
        Ok(self.0.heal().map_err(test_error)?.map(|id| id as f64))
    }

    /// Returns the simulated time.
    #[must_use]
    pub fn now(&self) -> f64 {
        self.0.run.engine().now().0 as f64
    }

    /// Returns the time of the cluster's wall clock, in Unix milliseconds.
    #[must_use]
    #[wasm_bindgen(js_name = unixMillis)]
    pub fn unix_millis(&self) -> f64 {
        self.0.run.engine().unix_millis() as f64
    }

    /// Returns a number in [0, 1).
    pub fn random(&mut self) -> f64 {
        self.0.random()
    }

    /// Encodes the run so far as one that failed at `operation`.
    ///
    /// # Errors
    ///
    /// Fails if the result cannot be converted to a JavaScript object.
    pub fn record(&self, operation: Option<u32>, message: &str) -> Result<JsValue, JsValue> {
        to_js(&self.0.run.record(operation, message))
    }
}

fn micros(micros: f64) -> Duration {
    Duration::from_micros(micros as u64)
}

fn test_error(cause: TestError) -> JsValue {
    let code = match cause {
        TestError::Invalid(_) => "BAD_ARGUMENT",
        TestError::Stuck => "STUCK",
        TestError::StuckAfterCrash(_) => "STUCK_AFTER_CRASH",
        TestError::TimeLimit(_) => "TIME_LIMIT",
        TestError::Timers | TestError::Full => "FULL",
    };
    error(code, &cause.to_string())
}
