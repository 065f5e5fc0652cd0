//! Runs random commands against a model in which a key is a set of values, and a write replaces
//! exactly the values that its client had seen.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;

use super::*;
use crate::engine::protocol::{Condition, Fault};
use crate::world::random::SimRng;

const SEEDS: u64 = 20;
const STEPS: u32 = 80;
/// The first key also has a preloaded row.
const NAMES: [&str; 2] = ["key-1", "cart"];
const CLIENTS: [&str; 3] = ["ada", "carol", "Zoë 🛒"];

type Values = BTreeSet<Vec<u8>>;

#[derive(Clone, Default)]
struct KeyModel {
    live: Values,
    /// The live values and all that they replaced.
    history: Values,
}

struct Model {
    engine: Engine,
    rng: SimRng,
    keys: [KeyModel; 2],
    /// The keys before each write that can be undone, and after each that can be redone.
    past: Vec<[KeyModel; 2]>,
    future: Vec<[KeyModel; 2]>,
    /// Every read so far: the key, its causal context and the values that this covers.
    reads: Vec<(usize, Vec<u8>, Values)>,
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut spec = ClusterSpec::fresh(seed);
        spec.nodes.truncate(5);
        spec.settings.virtual_nodes = 4;
        let row = Values::from([b"1".to_vec()]);
        let preloaded = KeyModel {
            live: row.clone(),
            history: row,
        };
        Self {
            engine: engine_with(spec, 20),
            rng: SimRng::new(seed),
            keys: [preloaded, KeyModel::default()],
            past: Vec::new(),
            future: Vec::new(),
            reads: Vec::new(),
        }
    }

    fn below(&mut self, count: usize) -> usize {
        self.rng.up_to(count as u32 - 1) as usize
    }

    fn any_node(&mut self) -> NodeId {
        let index = self.below(self.engine.spec.nodes.len());
        self.engine.spec.nodes[index].id
    }

    fn any_client(&mut self) -> ClientId {
        let name = CLIENTS[self.below(CLIENTS.len())];
        self.engine.client_named(name)
    }

    fn apply(&mut self, command: Command) {
        println!("{command:?}");
        self.engine.handle(command);
        assert_eq!(self.engine.take_refusals(), []);
    }

    fn request(&mut self, client: ClientId, request: Request) -> Answer {
        self.engine.submit(client, request).unwrap();
        self.engine.run_until_answered();
        self.engine.trace().unwrap().answer.clone().unwrap()
    }

    fn check_reads(&mut self) {
        for (index, name) in NAMES.into_iter().enumerate() {
            let client = self.any_client();
            let mut answer = self.request(client, Request::Get { key: name.into() });
            if let Answer::Values(values) = &mut answer {
                values.sort();
            }
            let KeyModel { live, history } = self.keys[index].clone();
            assert_eq!(answer, Answer::Values(live.into_iter().collect()), "{name}");
            let (client, cluster) = self.engine.client_by_id(client);
            let context = client.context(&Key::new(name.as_bytes()).unwrap(), cluster);
            self.reads.push((index, context, history));
        }
    }

    /// Writes or deletes with the context of a recent read, which may predate several rebuilds.
    fn write(&mut self, value: Option<Vec<u8>>) {
        let age = self.below(self.reads.len().min(12));
        let (index, context, seen) = self.reads[self.reads.len() - 1 - age].clone();
        let (id, key) = (self.any_client(), NAMES[index].as_bytes().to_vec());
        let (client, cluster) = self.engine.client_by_id(id);
        client
            .import_context(Key::new(&key).unwrap(), &context, cluster)
            .unwrap();
        let request = match value.clone() {
            Some(value) => Request::Put { key, value },
            None => Request::Delete { key },
        };
        println!("{request:?}");
        let answer = self.request(id, request);
        assert!(matches!(answer, Answer::Stored { .. }), "{answer:?}");
        self.past.push(self.keys.clone());
        let model = &mut self.keys[index];
        model.live = &model.live - &seen;
        model.live.extend(value.clone());
        model.history.extend(seen.into_iter().chain(value));
    }

    /// Undoes, redoes or changes the virtual nodes, while a node is faulty.
    fn rebuild(&mut self) {
        let node = self.any_node();
        let isolate = |node| Fault::Partition(vec![node]);
        let fault = [Fault::Crash, Fault::Pause, Fault::Wipe, isolate][self.below(4)];
        self.apply(Command::Fault(fault(node)));
        let condition = self.engine.condition(node);
        for _ in 0..=self.below(3) {
            match self.below(5) {
                0 | 1 => self.travel(Command::Undo),
                2 | 3 => self.travel(Command::Redo),
                _ => {
                    let count = 1 + self.rng.up_to(7);
                    self.apply(Command::VirtualNodes(count));
                }
            }
            if self.engine.is_in_spec(node) {
                assert_eq!(self.engine.condition(node), condition);
            }
        }
    }

    fn travel(&mut self, command: Command) {
        let (action, from, to) = match command {
            Command::Undo => (
                self.engine.undo.undoable(),
                &mut self.past,
                &mut self.future,
            ),
            _ => (
                self.engine.undo.redoable(),
                &mut self.future,
                &mut self.past,
            ),
        };
        if let Some(UndoAction::Put(_) | UndoAction::Delete(_)) = action {
            to.push(std::mem::replace(&mut self.keys, from.pop().unwrap()));
        }
        if action.is_some() {
            self.apply(command);
        }
    }

    /// Starts a change, and stops a node at some point of it.
    fn interrupt_change(&mut self) {
        let change = match self.below(3) {
            0 if self.engine.spec.nodes.len() > 5 => Command::Remove(vec![self.any_node()]),
            1 => Command::Reweight(self.any_node(), Weight::from_thousandths(2_000).unwrap()),
            _ => add(1),
        };
        self.apply(change);
        let delay = self.rng.micros_up_to(Duration::from_millis(12));
        self.engine.advance(Duration::from_micros(delay.into()));
        let index = self.below(self.engine.nodes().count());
        let node = self.engine.nodes().nth(index).unwrap().id;
        let fault = [Fault::Crash, Fault::Wipe][self.below(2)];
        self.apply(Command::Fault(fault(node)));
        match self.below(3) {
            0 if self.engine.spec.nodes.len() > 4 => self.apply(Command::Remove(vec![node])),
            1 => self.apply(Command::Replace(vec![node])),
            _ => {}
        }
    }

    fn recover(&mut self) {
        self.apply(Command::Fault(Fault::Heal));
        self.apply(Command::Settle);
        // Let the last write reach the third replica.
        self.engine.advance(Duration::from_millis(20));
        assert_holds_owned_keys(&mut self.engine);
        assert_eq!(
            **self.engine.layout().reads(),
            **self.engine.rings.current()
        );
        for node in self.engine.nodes() {
            assert_eq!(self.engine.condition(node.id), Condition::Well);
        }
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn random_commands_keep_siblings_tombstones_contexts_and_faults() {
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut model = Model::new(seed);
        model.check_reads();
        for step in 0..STEPS {
            match model.below(8) {
                0..=2 => model.write(Some(format!("value-{step}").into())),
                3 => model.write(None),
                4 | 5 => model.rebuild(),
                _ => model.interrupt_change(),
            }
            model.recover();
            model.check_reads();
        }
    }
}
