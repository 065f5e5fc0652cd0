//! Sequential programs, whose arguments are often at a limit or just beyond it.

use std::fmt;

use fastrand::Rng;
use ringlab_core::internal::api::{Increment, KEY_BYTES_MAX, TTL_SECONDS};
use ringlab_core::internal::envelope::{DEFAULT_TYPE, MAGIC};
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use ringlab_sim::internal::lab::protocol::{Operation, OperationKind};

use super::targets::{LIFETIME_UNIT_SECONDS, operation};

const CALLS: usize = 80;
const TEXT: &str = "text/plain";
/// What an envelope adds to a value of type [`TEXT`].
const ENVELOPE_BYTES: usize = MAGIC.len() + 2 + TEXT.len();

/// One request: an operation, or a batch of them.
pub(super) type Call = Vec<Step>;

pub(super) struct Step {
    pub(super) operation: Operation,
    pub(super) reuse: Option<Reuse>,
}

/// A part of the answer to an earlier step. Each target issues its own contexts and tags.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reuse {
    Context(usize),
    /// `If-Match` is the pattern, with the tag in place of `{}`.
    ETag(usize, &'static str),
}

struct Generator {
    rng: Rng,
    /// Keeps this program's keys apart from those of others on the same server.
    prefix: Vec<u8>,
    /// The key of each step in earlier calls.
    earlier: Vec<Vec<u8>>,
}

pub(super) fn random(seed: u64) -> Vec<Call> {
    let mut generator = Generator {
        rng: Rng::with_seed(seed),
        prefix: format!("{seed}:").into(),
        earlier: Vec::new(),
    };
    (0..CALLS).map(|_| generator.call()).collect()
}

/// Removes the contexts, quorums and cursors that only Ringlab's own nodes have.
pub(super) fn without_siblings(mut program: Vec<Call>) -> Vec<Call> {
    for Step { operation, reuse } in program.iter_mut().flatten() {
        reuse.take_if(|reuse| matches!(reuse, Reuse::Context(_)));
        (operation.context, operation.r, operation.w) = (None, None, None);
        operation.cursor.take_if(|cursor| cursor.starts_with('8'));
        // Valkey gives a value an ETag even if it has expired already.
        operation.expires_at_ms.take_if(|deadline| *deadline == 0);
        // Without a content type, the ETag is a digest, which matches again when the bytes do.
        let is_untyped = operation
            .content_type
            .as_deref()
            .is_none_or(|text| text == DEFAULT_TYPE);
        if operation.op == OperationKind::Put && is_untyped && operation.value.len() < 10 {
            operation.content_type = Some(TEXT.to_owned());
        }
    }
    program
}

/// Writes `count` different values with the context of one read.
pub(super) fn siblings(bytes: usize, count: usize) -> Vec<Call> {
    let key = format!("siblings of {bytes}").into_bytes();
    let put = |fill| Step {
        operation: put(&key, vec![fill as u8; bytes]),
        reuse: Some(Reuse::Context(0)),
    };
    let read = Step::from(operation(OperationKind::Get, &key));
    let steps = [read].into_iter().chain((0..count).map(put));
    steps.map(|step| vec![step]).collect()
}

/// Reads 16 MB in one batch, and then tries to delete it.
pub(super) fn large_batch() -> Vec<Call> {
    let kinds = [OperationKind::Get; 16].into_iter();
    let kinds = kinds.chain([OperationKind::Delete]);
    let batch = kinds.map(|kind| operation(kind, b"large").into()).collect();
    vec![vec![put(b"large", vec![7; 1_000_000]).into()], batch]
}

fn put(key: &[u8], value: Vec<u8>) -> Operation {
    let mut put = operation(OperationKind::Put, key);
    put.value = value;
    put
}

impl Generator {
    fn call(&mut self) -> Call {
        let call = match self.rng.u8(..25) {
            0..2 => vec![self.listing().into()],
            2..5 => (0..self.rng.u8(2..8)).map(|_| self.step()).collect(),
            5..9 => vec![self.step_at_limit().into()],
            9..12 => vec![self.increment().into()],
            12..14 => vec![self.touch().into()],
            _ => vec![self.step()],
        };
        let keys = call.iter().map(|step| step.operation.key.clone());
        self.earlier.extend(keys);
        call
    }

    fn step(&mut self) -> Step {
        let key = self.key();
        let mut step = Step::from(match self.rng.u8(..10) {
            0..4 => return operation(OperationKind::Get, &key).into(),
            4 => operation(OperationKind::Delete, &key),
            _ => self.put(&key),
        });
        match self.rng.u8(..12) {
            0..4 => step.reuse = self.earlier_step(&key).map(Reuse::Context),
            4..7 => {
                let pattern = self.pick(["{}", "{}", "W/{}", "\"a,b\", {}", ",{} ,"]);
                let index = self.earlier_step(&key);
                step.reuse = index.map(|index| Reuse::ETag(index, pattern));
            }
            7 => step.operation.if_match = Some("*".to_owned()),
            8 => step.operation.if_none_match = Some("*".to_owned()),
            // Most likely that of another key.
            9 => step.reuse = self.rng.choice(0..self.earlier.len()).map(Reuse::Context),
            _ => {}
        }
        step
    }

    /// Draws from few values, so that some siblings are equal.
    fn put(&mut self, key: &[u8]) -> Operation {
        let mut put = put(key, self.pick([&b""[..], b"7", b"7", MAGIC]).to_vec());
        let content_type = self.pick([None, None, Some(TEXT), Some("application/octet-stream")]);
        put.content_type = content_type.map(str::to_owned);
        match self.rng.u8(..10) {
            0..3 => put.ttl = Some(self.rng.u64(1..4) * LIFETIME_UNIT_SECONDS),
            3 => put.expires_at_ms = Some(0),
            _ => {}
        }
        put
    }

    /// Puts one argument at its limit, or beyond it.
    fn step_at_limit(&mut self) -> Operation {
        let excess = self.rng.usize(..2);
        let mut put = put(&self.key(), b"tea".to_vec());
        match self.rng.u8(..12) {
            0 | 1 => put.key.resize(KEY_BYTES_MAX + excess, b'k'),
            2 => put.key.clear(),
            3 => {
                // A key of its own, because in a batch the timing decides which large values fit.
                put.key = [&self.prefix[..], b"large"].concat();
                put.content_type = self.rng.bool().then(|| TEXT.to_owned());
                let overhead = put.content_type.as_ref().map_or(0, |_| ENVELOPE_BYTES);
                put.value = vec![1; VALUE_BYTES_MAX - overhead + excess];
            }
            4 => put.content_type = Some("t".repeat(255 + excess)),
            5 => put.content_type = Some(self.pick(["a\tb", "é"]).to_owned()),
            6 => put.ttl = Some(self.pick([0, u64::from(*TTL_SECONDS.end()) + excess as u64])),
            7 => put.expires_at_ms = Some(u64::MAX),
            8 => (put.r, put.w) = self.pick([(Some(1), Some(3)), (Some(4), None), (None, Some(0))]),
            9 => put.context = Some("corrupt".to_owned()),
            10 => {
                let field = self.pick(["a", "a\"", "\"a\" \"b\"", "*, \"a\"", "\"a b\"", ","]);
                put.if_match = Some(field.to_owned());
            }
            _ => {
                put.if_none_match = Some(self.pick(["*", "\"a\""]).to_owned());
                put.if_match = self.rng.bool().then(|| "*".to_owned());
            }
        }
        put
    }

    fn increment(&mut self) -> Operation {
        let mut increment = operation(OperationKind::Increment, &self.key());
        let most = *Increment::RANGE.end();
        increment.by = self.pick([None, None, Some(-8), Some(most), Some(most + 1)]);
        increment.ttl = self.pick([None, Some(LIFETIME_UNIT_SECONDS)]);
        increment
    }

    fn touch(&mut self) -> Operation {
        let mut touch = operation(OperationKind::Touch, &self.key());
        touch.ttl = Some(self.pick([0, 5, 5, 6]) * LIFETIME_UNIT_SECONDS);
        touch
    }

    fn listing(&mut self) -> Operation {
        let start = self.pick([&b""[..], b"", b"a", b"\xFF"]);
        let prefix = [&self.prefix[..], start].concat();
        let mut list = operation(OperationKind::List, &prefix);
        list.limit = self.pick([None, Some(1), Some(2), Some(10_000)]);
        let bound = |this: &mut Self| (this.rng.u8(..3) == 0).then(|| this.key());
        (list.start, list.end) = (bound(self), bound(self));
        (list.reverse, list.values) = (self.rng.bool(), self.rng.bool());
        match self.rng.u8(..10) {
            0 => list.limit = Some(self.pick([0, 10_001])),
            1 => list.r = Some(self.pick([1, 3, 4])),
            2 => list.cursor = Some(self.pick(["", "8000000000000000", "x"]).to_owned()),
            _ => {}
        }
        list
    }

    fn key(&mut self) -> Vec<u8> {
        let name = self.pick([&b"a"[..], b"a/../b", b"100% \xC3\xA9", b"\xFF\x00"]);
        [&self.prefix[..], name].concat()
    }

    /// Picks one of the last few steps on `key`.
    fn earlier_step(&mut self, key: &[u8]) -> Option<usize> {
        let indexes = (0..self.earlier.len()).rev();
        let mut on_key = indexes.filter(|&index| self.earlier[index] == key);
        on_key.nth(self.rng.usize(..3))
    }

    fn pick<T, const N: usize>(&mut self, choices: [T; N]) -> T {
        self.rng.choice(choices).unwrap()
    }
}

impl From<Operation> for Step {
    fn from(operation: Operation) -> Self {
        Self {
            operation,
            reuse: None,
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut short = self.operation.clone();
        let (key_bytes, value_bytes) = (short.key.len(), short.value.len());
        short.key.truncate(16);
        short.value.truncate(16);
        let reuse = self.reuse;
        write!(f, "{short:?}, {reuse:?}, {key_bytes} + {value_bytes} bytes")
    }
}
