//! Drives three nodes with a queue, timers and syncs of its own, as a program does that puts them on
//! its own network. Time is virtual, so the run takes no real time and always gives the same result.
//!
//! Each request has a `Client`, which tells the driver what to do next. The clients share a `Sequencer`,
//! which orders the writes of each key.
//!
//!     cargo run -p ringlab --example own_driver

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::ring::hash::token;
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::settings::Settings;
use ringlab::store::model::version::{ClusterId, Siblings};
use ringlab::store::node::{NodeResources, StartOptions};
use ringlab::store::protocol::layout::Layout;
use ringlab::store::storage::disk::MemoryDisk;
use ringlab::store::{
    Client, Condition, Effect, Fitness, Input, Next, Node, Outcome, Request, RequestId, Sequencer,
    Timer,
};
use ringlab::time::Instant;
use ringlab::{HashRing, kv};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// How long a client waits for its coordinator, whose own deadline is shorter.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
struct Driver {
    /// The nodes that are running.
    nodes: BTreeMap<NodeId, Node>,
    /// Messages and syncs, in the order in which they will arrive.
    inputs: VecDeque<(NodeId, Input)>,
    timers: BTreeMap<(NodeId, Timer), Instant>,
    replies: BTreeMap<RequestId, Outcome>,
    /// Its tickets are positions in the list that `run` is given.
    sequencer: Sequencer<usize>,
    now: Instant,
    /// The source of request numbers and random numbers.
    counter: u64,
}

impl Driver {
    fn options(&mut self, id: NodeId) -> StartOptions {
        let unix_time = self.now.since(Instant::ZERO);
        StartOptions::new(id, ClusterId(1), unix_time, random(&mut self.counter))
    }

    fn start(&mut self, node: Node) {
        // `Start` must be a node's first input, so it goes ahead of any message.
        self.inputs.push_front((node.id(), Input::Start));
        self.nodes.insert(node.id(), node);
    }

    /// Stops a node without warning, and returns its disk.
    fn crash(&mut self, id: NodeId) -> Result<MemoryDisk> {
        let node = self.nodes.remove(&id).ok_or("the node is not running")?;
        self.inputs.retain(|&(to, _)| to != id);
        self.timers.retain(|&(owner, _), _| owner != id);
        Ok(node.disk().clone())
    }

    /// Starts all `requests` at once, and returns their results in the order in which they end.
    fn run(&mut self, layout: &Layout, requests: &[Request]) -> Vec<kv::Result<Siblings>> {
        let placement = layout.placement();
        let client = |request: &Request| Client::new(request.clone(), placement.sizes.r);
        let mut clients = Vec::from_iter(requests.iter().map(client));
        let mut due = VecDeque::from_iter(0..clients.len());
        let mut results = Vec::new();
        while let Some(ticket) = due.pop_front().or_else(|| self.sequencer.pop_ready()) {
            let fitness = |id| self.nodes.get(&id).map_or(Fitness::NotServing, Fitness::of);
            let running = self.nodes.keys().copied();
            let pick = |client: &Client| client.pick_coordinator(placement, running, fitness);
            match clients[ticket].next(&mut self.sequencer, ticket, pick) {
                // The ticket comes back from `pop_ready`.
                Next::Wait => {}
                // These disks are in memory. With real ones, write the epoch to a file first.
                Next::SaveEpoch(_) => due.push_back(ticket),
                Next::Send { to, request } => {
                    let outcome = self.call(to, request);
                    clients[ticket].handle_reply(&mut self.sequencer, outcome);
                    due.push_back(ticket);
                }
                Next::Done(result) => results.push(result.map_err(kv::Error::from)),
            }
        }
        results
    }

    /// Sends a request to `coordinator`, and runs the nodes until it answers or the time is up.
    fn call(&mut self, coordinator: NodeId, request: Request) -> Option<Outcome> {
        self.counter += 1;
        let number = self.counter;
        let id = RequestId { number, leg: 0 };
        let input = Input::Request { id, request };
        self.inputs.push_back((coordinator, input));
        let deadline = self.now + TIMEOUT;
        while !self.replies.contains_key(&id) && self.advance(deadline) {}
        self.replies.remove(&id)
    }

    /// Handles the next input, or else the next timer that is due by `end`. Returns whether there was one.
    fn advance(&mut self, end: Instant) -> bool {
        if let Some((id, input)) = self.inputs.pop_front() {
            self.step(id, input);
            return true;
        }
        let earliest = self.timers.iter().min_by_key(|&(_, at)| at);
        let Some((&(id, timer), &at)) = earliest.filter(|&(_, &at)| at <= end) else {
            self.now = end;
            return false;
        };
        self.timers.remove(&(id, timer));
        self.now = self.now.max(at);
        self.step(id, Input::Timer(timer));
        true
    }

    fn step(&mut self, id: NodeId, input: Input) {
        // A message to a node that is down is lost. A driver may lose messages, but never repeats one.
        let Some(node) = self.nodes.get_mut(&id) else {
            return;
        };
        let (mut rng, mut effects) = (|| random(&mut self.counter), Vec::new());
        node.step(self.now, &mut rng, input, &mut effects);
        for effect in effects {
            match effect {
                Effect::Send { to, message } => {
                    let input = Input::Message { from: id, message };
                    self.inputs.push_back((to, input));
                }
                // The sync goes behind the waiting inputs, so that their writes share it.
                Effect::Sync => self.inputs.push_back((id, Input::Sync)),
                Effect::SetTimer { id: timer, at } => drop(self.timers.insert((id, timer), at)),
                Effect::CancelTimer(timer) => drop(self.timers.remove(&(id, timer))),
                Effect::Reply { id, outcome } => drop(self.replies.insert(id, outcome)),
                // The other effects only report what the node has done.
                _ => {}
            }
        }
    }
}

fn random(counter: &mut u64) -> u64 {
    *counter += 1;
    token(&counter.to_le_bytes()).0
}

fn main() -> Result<()> {
    // Anti-entropy is on by default, so a node that starts fetches the writes that it has missed.
    let settings = Settings::DEFAULT;
    let ring = HashRing::builder().nodes(["a", "b", "c"]).build()?;
    let (a, b, c) = (ring.id("a")?, ring.id("b")?, ring.id("c")?);
    let layout = Layout::settled(1, ring.ring().clone().into(), settings.quorum_config());
    let mut driver = Driver::default();
    for id in [a, b, c] {
        let (options, disk) = (driver.options(id), MemoryDisk::default());
        let node = Node::create(&options, settings, layout.clone(), NodeResources::new(disk))?;
        driver.start(node);
    }

    let key = Key::new(b"cart")?;
    let (tea, jam) = (Value::new(b"tea")?, Value::new(b"jam")?);
    let put = |value: &Value| Request::put(key.clone(), value.clone()).replacing();
    let create = |value| put(value).with_condition(Condition::Absent);
    let results = driver.run(&layout, &[create(&tea), create(&jam)]);
    let [Ok(_), Err(refused)] = &results[..] else {
        panic!("only the first may find the key absent: {results:?}");
    };
    println!("created tea, but not jam: {refused}");

    // W = 2 needs no third node.
    let disk = driver.crash(c)?;
    driver.run(&layout, &[put(&jam)]).remove(0)?;
    println!("put jam while c is down");

    let options = driver.options(c);
    driver.start(Node::recover(&options, settings, NodeResources::new(disk))?);
    let later = driver.now + Duration::from_secs(10);
    while driver.advance(later) {}
    let record = driver.nodes[&c].cell(&key).ok_or("the disk failed")?;
    println!(
        "after its restart, c has {:?}",
        Vec::from_iter(record.values())
    );
    assert!(record.values().eq([&jam]), "c has caught up");
    Ok(())
}

#[test]
fn runs() -> Result<()> {
    main()
}
