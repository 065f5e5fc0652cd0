//! The tokens of the latest writes of a node or a gateway, which watches follow.

use std::collections::VecDeque;
use std::time::Duration;

use ringlab_core::ring::hash::Token;
use tokio::sync::watch;
use tokio::time::timeout;

/// The number of writes that a log remembers.
const TOKENS_MAX: usize = 16_384;
/// How long a reader waits for a write. It is well below the timeout of a call between processes.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// The keys that were written since the last report.
pub enum Writes {
    To(Vec<Token>),
    /// Any key may have been.
    Unknown,
}

/// Clones share the log.
#[derive(Clone)]
pub(crate) struct WriteLog(watch::Sender<Recent>);

struct Recent {
    tokens: VecDeque<Token>,
    /// The position after the last token.
    end: u64,
}

impl WriteLog {
    /// Starts at a random position, so that a position in the log of an earlier run is not valid.
    pub(crate) fn new() -> Self {
        let random = getrandom::u64().expect("the operating system provides random numbers");
        Self(watch::Sender::new(Recent {
            tokens: VecDeque::new(),
            end: random / 2,
        }))
    }

    pub(crate) fn append(&self, tokens: &[Token]) {
        self.0.send_if_modified(|recent| {
            for &token in tokens {
                if recent.tokens.len() == TOKENS_MAX {
                    recent.tokens.pop_front();
                }
                recent.tokens.push_back(token);
            }
            recent.end += tokens.len() as u64;
            !tokens.is_empty()
        });
    }

    /// Returns the writes after `position`, and the position after them. If there are none, it waits
    /// a while for one.
    pub(crate) async fn read(&self, position: Option<u64>) -> (Writes, u64) {
        let mut recent = self.0.subscribe();
        let written = recent.wait_for(|recent| Some(recent.end) != position);
        drop(timeout(WAIT_MAX, written).await);
        let Recent { tokens, end } = &*self.0.borrow();
        let count = position.and_then(|position| end.checked_sub(position));
        let first = count.and_then(|count| (tokens.len() as u64).checked_sub(count));
        let writes = first.map(|first| tokens.range(first as usize..).copied().collect());
        (writes.map_or(Writes::Unknown, Writes::To), *end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_reader_learns_that_it_has_missed_writes() {
        let log = WriteLog::new();
        let (Writes::Unknown, start) = log.read(None).await else {
            panic!("a new reader knows nothing");
        };
        log.append(&[Token(7); TOKENS_MAX]);
        let (writes, _) = log.read(Some(start)).await;
        assert!(matches!(writes, Writes::To(tokens) if tokens.len() == TOKENS_MAX));
        log.append(&[Token(8)]);
        let (writes, end) = log.read(Some(start)).await;
        assert!(matches!(writes, Writes::Unknown));
        let (writes, _) = log.read(Some(end - 1)).await;
        assert!(matches!(writes, Writes::To(tokens) if tokens == [Token(8)]));
    }
}
