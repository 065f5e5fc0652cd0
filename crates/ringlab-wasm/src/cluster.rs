//! Bindings for the simulated cluster. Nodes are addressed by name, and a rejected command throws.

mod options;
mod refused;
mod snapshot;
mod test_run;

use std::time::Duration;

use ringlab_core::internal::protocol::Options as RequestOptions;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::{Key, VALUE_BYTES_MAX};
use ringlab_core::store::model::settings::Setting;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{
    self, Command, CommandError, Condition, Fault, NodeRow, Refusal, Request, Revisions, Subject,
    User,
};
use ringlab_sim::internal::engine::{ClientId, Engine};
use ringlab_sim::internal::scenario::Scenario;
use serde::Serialize;
use wasm_bindgen::prelude::*;

pub use self::options::NewNodes;
use self::options::{Options, ScenarioResult};
pub use self::test_run::TestRun;
use crate::errors::{error, key_error};
use crate::keyspace::Keyspace;

/// A simulated cluster. The same options, keys and commands produce the same history as a native
/// build.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Cluster {
    engine: Engine,
    /// The clients, by the number that JavaScript knows them by.
    clients: Vec<ClientId>,
    /// Rejections of queued changes since the last snapshot.
    refusals: Vec<Refusal>,
}

#[wasm_bindgen]
impl Cluster {
    /// Creates a cluster preloaded with `keys`. `names` and `values` are parallel lists of
    /// settings. With `like_server`, the other settings are the server's.
    ///
    /// # Errors
    ///
    /// Fails if a node, setting or option is invalid.
    #[wasm_bindgen(constructor)]
    pub fn new(
        seed: u32,
        virtual_nodes: u32,
        nodes: NewNodes,
        names: Vec<String>,
        values: Vec<String>,
        keys: &Keyspace,
        like_server: bool,
    ) -> Result<Self, JsValue> {
        let settings = options::settings(&names, &values)?;
        let defaults = like_server.then_some((Setting::AntiEntropy, 1));
        let options = Options {
            seed,
            virtual_nodes,
            nodes,
            settings: defaults.into_iter().chain(settings).collect(),
        };
        let spec = options.into_spec(keys.keys.len().into())?;
        Self::with_engine(Engine::new(spec, keys.keys.clone()))
    }

    /// Returns a number for the client with this name, for use in requests.
    pub fn client(&mut self, name: &str) -> u32 {
        self.clients.push(self.engine.client_named(name));
        self.clients.len() as u32 - 1
    }

    /// Adds nodes in a single membership change.
    ///
    /// # Errors
    ///
    /// Fails if a node is invalid or the change is rejected.
    pub fn add(&mut self, nodes: NewNodes) -> Result<(), JsValue> {
        self.handle(Command::Add(nodes.parse()?))
    }

    /// Removes nodes after they have transferred their data.
    ///
    /// # Errors
    ///
    /// Fails if a node is unknown or no storage node would remain.
    pub fn remove(&mut self, names: Vec<String>) -> Result<(), JsValue> {
        let nodes = self.ids(&names)?;
        self.handle(Command::Remove(nodes))
    }

    /// Declares nodes lost and replaces them with new ones.
    ///
    /// # Errors
    ///
    /// Fails if a node is unknown or still running.
    pub fn replace(&mut self, names: Vec<String>) -> Result<(), JsValue> {
        let nodes = self.ids(&names)?;
        self.handle(Command::Replace(nodes))
    }

    /// Changes a node's weight.
    ///
    /// # Errors
    ///
    /// Fails if the node is unknown or the weight is invalid.
    pub fn reweight(&mut self, name: &str, weight: &str) -> Result<(), JsValue> {
        let weight = options::ring(weight.parse())?;
        let node = self.id(name)?;
        self.handle(Command::Reweight(node, weight))
    }

    /// Moves a node to another zone.
    ///
    /// # Errors
    ///
    /// Fails if the node is unknown or the zone is invalid.
    pub fn rezone(&mut self, name: &str, zone: &str) -> Result<(), JsValue> {
        let zone = options::ring(zone.parse())?;
        let node = self.id(name)?;
        self.handle(Command::Rezone(node, zone))
    }

    /// Changes several settings at once, given as parallel lists of names and values.
    ///
    /// # Errors
    ///
    /// Fails if a setting is unknown or its value is invalid.
    pub fn set(&mut self, names: Vec<String>, values: Vec<String>) -> Result<(), JsValue> {
        self.handle(Command::Set(options::settings(&names, &values)?))
    }

    /// Rebuilds the ring with `virtual_nodes` per unit of weight.
    ///
    /// # Errors
    ///
    /// Fails if the count is out of range.
    #[wasm_bindgen(js_name = setVirtualNodes)]
    pub fn set_virtual_nodes(&mut self, virtual_nodes: u32) -> Result<(), JsValue> {
        self.handle(Command::VirtualNodes(virtual_nodes))
    }

    /// Injects or clears a fault on the named nodes.
    ///
    /// # Errors
    ///
    /// Fails if a node or `kind` is unknown, or a node's state does not allow the fault.
    pub fn fault(&mut self, kind: &str, names: Vec<String>) -> Result<(), JsValue> {
        let nodes = self.ids(&names)?;
        if kind == "partition" {
            return self.handle(Command::Fault(Fault::Partition(nodes)));
        }
        if kind == "heal" {
            return self.handle(Command::Fault(Fault::Heal));
        }
        if kind == "pause" {
            self.check_up(&nodes)?;
        }
        for node in nodes {
            let fault = match kind {
                "pause" => Fault::Pause(node),
                "resume" => Fault::Resume(node),
                "crash" => Fault::Crash(node),
                "restart" => Fault::Restart(node),
                "wipe" => Fault::Wipe(node),
                _ => return Err(error("BAD_OPTION", &format!("unknown fault {kind:?}"))),
            };
            self.handle(Command::Fault(fault))?;
        }
        Ok(())
    }

    /// Reads a key, running the simulation until the client has a result.
    ///
    /// # Errors
    ///
    /// Fails if the simulator rejects or drops the request.
    pub fn get(&mut self, client: u32, key: &[u8]) -> Result<JsValue, JsValue> {
        let key = key.to_vec();
        self.request(client, Request::Get { key })
    }

    /// Writes a value with the client's causal context and returns the result.
    ///
    /// # Errors
    ///
    /// Fails if the simulator rejects or drops the request.
    pub fn put(&mut self, client: u32, key: &[u8], value: &[u8]) -> Result<JsValue, JsValue> {
        let (key, value) = (key.to_vec(), value.to_vec());
        self.request(client, Request::Put { key, value })
    }

    /// Deletes a key with the client's causal context and returns the result.
    ///
    /// # Errors
    ///
    /// Fails if the simulator rejects or drops the request.
    pub fn delete(&mut self, client: u32, key: &[u8]) -> Result<JsValue, JsValue> {
        let key = key.to_vec();
        self.request(client, Request::Delete { key })
    }

    /// Exports a client's causal context for `key`, for use by another client of this cluster.
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid.
    pub fn context(&mut self, client: u32, key: &[u8]) -> Result<Vec<u8>, JsValue> {
        let key = Key::new(key).map_err(key_error)?;
        let (client, cluster) = self.engine.client_by_id(self.clients[client as usize]);
        Ok(client.context(&key, cluster))
    }

    /// Imports a causal context ahead of a write of `value_bytes` bytes.
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid, the value is too long, or the context is corrupt or from
    /// another cluster.
    #[wasm_bindgen(js_name = takeContext)]
    pub fn take_context(
        &mut self,
        client: u32,
        key: &[u8],
        context: &[u8],
        value_bytes: u32,
    ) -> Result<(), JsValue> {
        let key = Key::new(key).map_err(key_error)?;
        let (bytes, limit) = (value_bytes.into(), VALUE_BYTES_MAX as u64);
        if bytes > limit {
            return Err(refused::to_error(&CommandError::ValueTooLong {
                bytes,
                limit,
            }));
        }
        let (client, cluster) = self.engine.client_by_id(self.clients[client as usize]);
        let result = client.import_context(key, context, cluster);
        result.map_err(|cause| error("BAD_CONTEXT", &cause.to_string()))
    }

    /// Sets the overrides for a client's future requests.
    ///
    /// # Errors
    ///
    /// Fails if a setting is unknown, invalid, or cannot be overridden per request.
    pub fn prefer(
        &mut self,
        client: u32,
        names: Vec<String>,
        values: Vec<String>,
    ) -> Result<(), JsValue> {
        let options = RequestOptions::from_settings(&options::settings(&names, &values)?);
        let options = options.map_err(|error| refused::setting(&error))?;
        self.engine
            .client_by_id(self.clients[client as usize])
            .0
            .set_options(options);
        Ok(())
    }

    /// Runs the next event. Returns `false` if there is none within a simulated hour.
    pub fn step(&mut self) -> bool {
        let until = self.engine.now() + Duration::from_secs(3_600);
        self.engine.step(until)
    }

    /// Advances simulated time.
    pub fn advance(&mut self, microseconds: u32) {
        let until = self.engine.now() + Duration::from_micros(microseconds.into());
        // The engine runs a bounded number of events per call.
        while self.engine.now() < until {
            self.engine.advance(until.since(self.engine.now()));
        }
    }

    /// Runs until all membership changes have finished or stalled.
    pub fn settle(&mut self) {
        self.engine.handle(Command::Settle);
    }

    /// Undoes the last change.
    ///
    /// # Errors
    ///
    /// Fails if there is nothing to undo.
    pub fn undo(&mut self) -> Result<(), JsValue> {
        self.handle(Command::Undo)
    }

    /// Reapplies the last undone change.
    ///
    /// # Errors
    ///
    /// Fails if there is nothing to redo.
    pub fn redo(&mut self) -> Result<(), JsValue> {
        self.handle(Command::Redo)
    }

    /// Returns whether no change is in progress.
    #[must_use]
    #[wasm_bindgen(js_name = isSettled)]
    pub fn is_settled(&self) -> bool {
        self.engine.is_settled()
    }

    /// Returns the simulated time in microseconds.
    #[must_use]
    pub fn now(&self) -> f64 {
        self.engine.now().since(Instant::ZERO).as_micros() as f64
    }

    /// Returns the number of events so far.
    #[must_use]
    pub fn events(&self) -> f64 {
        self.engine.history().events() as f64
    }

    /// Returns a digest of all events so far.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.engine.history().digest()
    }

    /// Returns the cluster's observable state.
    ///
    /// # Errors
    ///
    /// Fails if the state cannot be converted to a JavaScript object.
    pub fn snapshot(&mut self) -> Result<JsValue, JsValue> {
        let current = self.engine_snapshot();
        let refusals = std::mem::take(&mut self.refusals);
        to_js(&snapshot::convert(current, &refusals, &self.engine))
    }
}

/// Returns the names of the store's settings.
#[must_use]
#[wasm_bindgen(js_name = settingNames)]
pub fn setting_names() -> Vec<String> {
    Setting::ALL.map(|setting| setting.to_string()).into()
}

/// Runs a scenario script and reports the steps whose output differs from the expected text.
///
/// # Errors
///
/// Fails with the position of the error if the script cannot be parsed.
#[wasm_bindgen(js_name = playScenario)]
pub fn play_scenario(text: &str) -> Result<JsValue, JsValue> {
    let scenario = Scenario::parse(text);
    let scenario = scenario.map_err(|cause| error("BAD_SCENARIO", &cause.to_string()))?;
    to_js(&ScenarioResult::from(scenario.run(text)))
}

impl Cluster {
    fn with_engine(engine: Result<Engine, CommandError>) -> Result<Self, JsValue> {
        Ok(Self {
            engine: engine.map_err(|reason| refused::to_error(&reason))?,
            clients: vec![User::Ada.into(), User::Ben.into()],
            refusals: Vec::new(),
        })
    }

    fn handle(&mut self, command: Command) -> Result<(), JsValue> {
        // Set earlier rejections aside so that they are not attributed to this command.
        self.refusals.append(&mut self.engine.take_refusals());
        let rebuilds_ring = matches!(command, Command::VirtualNodes(_));
        self.engine.handle(command);
        let mut refusals = self.engine.take_refusals();
        if rebuilds_ring {
            // Rebuilding the ring may also have run, and rejected, queued changes.
            let is_for_command = |refusal: &Refusal| refusal.subject == Subject::VirtualNodes;
            let others = refusals.extract_if(.., |refusal| !is_for_command(refusal));
            self.refusals.extend(others);
        }
        match refusals.first() {
            Some(refusal) => Err(refused::to_error(&refusal.reason)),
            None => Ok(()),
        }
    }

    fn request(&mut self, client: u32, request: Request) -> Result<JsValue, JsValue> {
        let submitted = self.engine.submit(self.clients[client as usize], request);
        submitted.map_err(|reason| refused::to_error(&reason))?;
        self.engine.run_until_answered();
        match self.engine.trace() {
            Some(trace) => to_js(&snapshot::Request::new(trace, &self.engine)),
            None => Err(error("UNANSWERED", "the request was dropped")),
        }
    }

    fn engine_snapshot(&mut self) -> protocol::Snapshot {
        let mut snapshot = self.engine.snapshot(Revisions::default());
        self.refusals.append(&mut snapshot.refusals);
        snapshot
    }

    /// Fails if any of `nodes` has crashed, so that a command is not applied to only some of them.
    fn check_up(&mut self, nodes: &[NodeId]) -> Result<(), JsValue> {
        let rows = self.engine_snapshot().nodes.map(|table| table.rows);
        let is_down = |row: &&NodeRow| {
            nodes.contains(&row.id)
                && matches!(row.condition, Condition::Crashed | Condition::Wiped)
        };
        match rows.unwrap_or_default().iter().find(is_down) {
            Some(row) => Err(refused::to_error(&CommandError::Crashed(row.id))),
            None => Ok(()),
        }
    }

    fn id(&self, name: &str) -> Result<NodeId, JsValue> {
        let mut nodes = self.engine.nodes();
        let node = nodes.find(|node| node.name.as_str() == name);
        node.map(|node| node.id)
            .ok_or_else(|| error("UNKNOWN_NODE", &format!("no node is named {name:?}")))
    }

    fn ids(&self, names: &[String]) -> Result<Vec<NodeId>, JsValue> {
        names.iter().map(|name| self.id(name)).collect()
    }
}

fn to_js(value: &impl Serialize) -> Result<JsValue, JsValue> {
    Ok(serde_wasm_bindgen::to_value(value)?)
}
