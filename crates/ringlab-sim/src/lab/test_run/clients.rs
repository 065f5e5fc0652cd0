//! What a test run knows of its clients: their names, their chosen faults, and who may crash at random.

use std::collections::BTreeMap;

use super::TestError;
use crate::lab::protocol::ClientFault;

/// The most names that an error lists.
const NAMES_LISTED_MAX: usize = 10;

#[derive(Debug, Default)]
pub(super) struct Clients(BTreeMap<String, Client>);

#[derive(Debug, Default)]
struct Client {
    /// The number of its tasks that are running. A crash would stop them.
    tasks: u32,
    /// Whether it is cut off or delayed.
    is_impaired: bool,
}

impl Clients {
    pub(super) fn connect(&mut self, name: &str) {
        self.0.entry(name.to_owned()).or_default();
    }

    pub(super) fn count_tasks(&mut self, name: &str, change: i32) {
        if let Some(client) = self.0.get_mut(name) {
            client.tasks = client.tasks.saturating_add_signed(change);
        }
    }

    pub(super) fn has_tasks(&self, name: &str) -> bool {
        self.0.get(name).is_some_and(|client| client.tasks > 0)
    }

    /// Notes a fault, unless no client has this name.
    pub(super) fn choose(&mut self, name: &str, fault: ClientFault) -> Result<(), TestError> {
        let Some(client) = self.0.get_mut(name) else {
            let mut names =
                Vec::from_iter(self.0.keys().map(String::as_str).take(NAMES_LISTED_MAX));
            names.extend((self.0.len() > NAMES_LISTED_MAX).then_some("and others"));
            return Err(TestError::Invalid(match names.join(", ") {
                names if names.is_empty() => {
                    format!("there is no client named {name:?}: connect it first")
                }
                names => format!("there is no client named {name:?}; the clients are {names}"),
            }));
        };
        match fault {
            ClientFault::Disconnect | ClientFault::Delay(_) => client.is_impaired = true,
            ClientFault::Reconnect => client.is_impaired = false,
            ClientFault::Crash { .. } => {}
        }
        Ok(())
    }

    /// Forgets the faults, and returns the clients that must be reconnected.
    pub(super) fn heal(&mut self) -> Vec<String> {
        let clients = self.0.iter_mut();
        clients
            .filter_map(|(name, it)| std::mem::take(&mut it.is_impaired).then(|| name.clone()))
            .collect()
    }
}
