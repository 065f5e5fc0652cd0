//! Records what `Cluster` answers to seeded programs. `npm/test/programs.mjs` replays that record on
//! `ringlab/store` and on a server. `RINGLAB_REWRITE=1` writes it again.
#![allow(clippy::unwrap_used, reason = "a setup error should fail the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::Cluster;
use ringlab_core::kv::{Bytes, Condition, ListOptions, Result, Versions, WriteOptions};
use ringlab_core::ring::hash::token;

const RECORD: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/npm/test/programs.txt");
const SEEDS: u64 = 3;
const STEPS: usize = 100;
const KEYS: [&str; 4] = ["a", "ab", "b", "c"];
const NODES: [&str; 5] = ["amber", "birch", "cedar", "dogwood", "elm"];
const VALUES: [&str; 5] = ["7", "-1", "0", "tea", "9007199254740991"];
const GUARDS: [&str; 7] = [
    "-", "-", "context", "context", "matches", "exists", "absent",
];

/// One seed's cluster and its transcript.
struct Run {
    cluster: Cluster,
    /// The latest read of each key, which gives a write its context or ETag.
    reads: BTreeMap<String, Versions>,
    draws: u64,
    transcript: String,
}

impl Run {
    fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        self.draws += 1;
        options[(token(&self.draws.to_le_bytes()).0 % options.len() as u64) as usize]
    }

    /// Keeps a quorum running, so that a server without faults gives the same answers.
    fn random_step(&mut self) -> String {
        let (key, node) = (self.pick(&KEYS), self.pick(&NODES));
        let (value, guard) = (self.pick(&VALUES), self.pick(&GUARDS));
        let members = Vec::from_iter(self.cluster.ring().names().map(str::to_owned));
        let crashed = members.iter().find(|name| !self.cluster.is_running(name));
        let steps = [
            (5, format!("read {key}")),
            (6, format!("put {key} {guard} {value} -")),
            (2, format!("put {key} {guard} {value} 3600")),
            (2, format!("delete {key} {guard}")),
            (3, format!("increment {key} {}", self.pick(&[1, -3]))),
            (1, format!("list {key}")),
            (1, format!("below {key}")),
            (1, format!("replicas {key}")),
            (1, "route".to_owned()),
            (1, format!("keys {node}")),
            (2, format!("add {node}")),
            (2 * usize::from(members.len() > 3), format!("remove {node}")),
            match crashed {
                Some(name) => (3, format!("restart {name}")),
                None => (1, format!("crash {node}")),
            },
        ];
        let weighted = steps.iter().flat_map(|(weight, step)| vec![step; *weight]);
        self.pick(&Vec::from_iter(weighted)).clone()
    }

    fn record(&mut self, step: &str) {
        let answer = self.answer(&Vec::from_iter(step.split(' ')));
        let answer = answer.unwrap_or_else(|error| error.code().name().to_owned());
        self.transcript += &format!("{step} => {answer}\n");
    }

    fn answer(&mut self, words: &[&str]) -> Result<String> {
        let ok = "ok".to_owned();
        Ok(match *words {
            ["read", key] => {
                let found = self.cluster.read(key)?;
                let mut values = Vec::from_iter(found.values.iter().map(|value| {
                    let expires = value.expires_at.map_or("", |_| "+ttl");
                    format!("{}{expires}", text(&value.bytes))
                }));
                values.sort();
                self.reads.insert(key.to_owned(), found);
                list(values)
            }
            ["put", key, guard, value, ttl] => {
                let mut options = self.guarded(key, guard);
                if let Ok(seconds) = ttl.parse() {
                    options = options.ttl(Duration::from_secs(seconds));
                }
                // Siblings with the same bytes are one value only if their types are equal too.
                let options = options.content_type("text/plain; charset=utf-8");
                let written = self.cluster.put_with(key, value, options)?;
                written.etag.map_or("siblings".to_owned(), |_| ok)
            }
            ["delete", key, guard] => {
                self.cluster.delete_with(key, self.guarded(key, guard))?;
                ok
            }
            ["increment", key, by] => {
                let sum = self.cluster.increment(key, by.parse().unwrap())?;
                sum.to_string()
            }
            ["list", prefix] => list(self.cluster.list(prefix)?.iter().map(text)),
            ["below", end] => {
                let options = ListOptions::new().end(end).reverse().limit(2);
                let page = self.cluster.list_page(options)?;
                list(page.entries.iter().map(|entry| text(&entry.key)))
            }
            ["replicas", key] => list(self.cluster.replicas(key)),
            ["keys", node] => list(self.cluster.keys_on(node)?.iter().map(text)),
            ["route"] => {
                let route = self.cluster.last_route().unwrap();
                format!("{} {}", route.coordinator, list(&route.replicas))
            }
            ["add", node] => self.cluster.add(node).map(|_| self.moves())?,
            ["remove", node] => self.cluster.remove(node).map(|_| self.moves())?,
            ["crash", node] => self.cluster.crash(node).map(|()| ok)?,
            ["restart", node] => self.cluster.restart(node).map(|()| ok)?,
            _ => unreachable!("{words:?}"),
        })
    }

    fn guarded(&self, key: &str, guard: &str) -> WriteOptions {
        let (options, read) = (WriteOptions::new(), &self.reads[key]);
        match guard {
            "context" => options.context(&read.context),
            "matches" => options.condition(read.unchanged()),
            "exists" => options.condition(Condition::Exists),
            "absent" => options.condition(Condition::Absent),
            _ => options,
        }
    }

    fn moves(&self) -> String {
        list(self.cluster.last_moves().map(|step| {
            let (from, to) = (step.from.unwrap(), step.to.unwrap());
            let primary = if step.changes_primary { "+primary" } else { "" };
            format!("{}:{from}>{to}{primary}", text(&step.key))
        }))
    }
}

fn text(bytes: &Bytes) -> &str {
    str::from_utf8(bytes).unwrap()
}

fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    let items = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    format!("[{}]", items.join(" "))
}

fn transcript(seed: u64) -> String {
    let builder = Cluster::builder().nodes(NODES[..3].iter().copied());
    let builder =
        builder.start_time(std::time::UNIX_EPOCH + std::time::Duration::from_secs(946_684_800));
    let mut run = Run {
        cluster: builder.build().unwrap(),
        reads: BTreeMap::new(),
        draws: seed << 32,
        transcript: format!("seed {seed}\n"),
    };
    for key in KEYS {
        run.record(&format!("read {key}"));
    }
    for _ in 0..STEPS {
        let step = run.random_step();
        run.record(&step);
    }
    run.transcript
}

#[test]
fn the_record_has_the_answers_of_the_core() {
    let transcripts = Vec::from_iter((1..=SEEDS).map(transcript)).join("\n");
    if std::env::var_os("RINGLAB_REWRITE").is_some() {
        std::fs::write(RECORD, &transcripts).unwrap();
    }
    let record = std::fs::read_to_string(RECORD).unwrap();
    for (index, (recorded, found)) in record.lines().zip(transcripts.lines()).enumerate() {
        assert_eq!(recorded, found, "line {} of {RECORD}", index + 1);
    }
    assert_eq!(record.len(), transcripts.len());
}
