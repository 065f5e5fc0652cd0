//! Tells whether keys are those of a link, and remembers how the user's keys were read.

use std::cell::RefCell;
use std::sync::{Arc, Weak};

use ringlab_core::keyspace::Keyspace;
use ringlab_sim::internal::dataset::reader::Options;
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::{KeyIdentity, Link};

use crate::wire::keys::own_keys;
use crate::wire::link::Difference;

/// The identity of each key set that is still in memory. Undo can bring any of them back.
#[derive(Default)]
pub(super) struct Identities(RefCell<Vec<(Weak<Keyspace>, KeyIdentity)>>);

impl Identities {
    pub(super) fn of(&self, keys: &Arc<Keyspace>) -> KeyIdentity {
        let is_same = |(known, _): &&(Weak<Keyspace>, _)| known.as_ptr() == Arc::as_ptr(keys);
        let known = self.0.borrow().iter().find(is_same).cloned();
        known.map_or_else(|| self.record(keys, &Options::default()), |(_, it)| it)
    }

    /// Notes that `keys` were read with `options`.
    pub(super) fn record(&self, keys: &Arc<Keyspace>, options: &Options) -> KeyIdentity {
        let identity = KeyIdentity::new(keys, options);
        self.set(keys, identity.clone());
        identity
    }

    pub(super) fn set(&self, keys: &Arc<Keyspace>, identity: KeyIdentity) {
        let mut all = self.0.borrow_mut();
        all.retain(|(known, _)| known.strong_count() > 0 && known.as_ptr() != Arc::as_ptr(keys));
        all.push((Arc::downgrade(keys), identity));
    }

    /// Returns how `keys` from `source` differ from those of `link`, if they do. Only a link without a
    /// fingerprint goes by the file's name.
    pub(super) fn difference(
        &self,
        link: &Link,
        source: &KeySource,
        keys: &Arc<Keyspace>,
    ) -> Option<Difference> {
        let (count, linked) = (keys.total().keys, own_keys(&link.spec.keys));
        let identity = link.key_identity.as_ref().filter(|_| linked.is_some());
        match identity.map(|it| [it.fingerprint, self.of(keys).fingerprint]) {
            None if *source == link.spec.keys => None,
            Some([wanted, found]) if wanted == found => None,
            _ if linked.is_none_or(|(_, wanted)| wanted != count) => Some(Difference::Count(count)),
            None => Some(Difference::FileName),
            Some([wanted, found]) if wanted.keys == found.keys => Some(Difference::Loads),
            Some(_) => Some(Difference::Keys),
        }
    }
}

#[cfg(test)]
mod tests {
    use ringlab_sim::internal::dataset::keyfile::KeyFile;
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    const USERS: &str = "user_id,email,hits\nu1,ada@example.org,5\nu2,ben@example.org,7\n";

    fn read(label: &str, text: &str, options: Options) -> (KeySource, Arc<Keyspace>) {
        let mut file = KeyFile::with_options(label, None, options);
        file.feed(text.as_bytes()).unwrap();
        let keyspace = file.complete().unwrap().finish().keyspace;
        let (label, keys) = (label.to_owned(), keyspace.total().keys);
        (KeySource::Own { label, keys }, keyspace)
    }

    fn column(number: &str) -> Options {
        let mut options = Options::default();
        options.key_column = Some(number.to_owned());
        options
    }

    #[test]
    fn only_the_same_keys_pass_for_those_of_a_link() {
        let (identities, mut link) = (Identities::default(), Link::fresh(1));
        let (source, keys) = read("users.csv", USERS, column("2"));
        identities.record(&keys, &column("2"));
        (link.spec.keys, link.key_identity) = (source, Some(identities.of(&keys)));
        let linked = link.key_identity.as_ref().unwrap().options().unwrap();
        let compare = |link: &Link, label, text: &str, options| {
            let (source, keys) = read(label, text, options);
            identities.difference(link, &source, &keys)
        };

        assert_eq!(compare(&link, "users (1).csv", USERS, linked.clone()), None);
        for (text, options, difference) in [
            (USERS, column("1"), Difference::Keys),
            (&USERS.replace('7', "8"), linked.clone(), Difference::Loads),
            ("a\nb\nc", Options::default(), Difference::Count(3)),
        ] {
            assert_eq!(compare(&link, "users.csv", text, options), Some(difference));
        }

        link.key_identity = None;
        assert_eq!(compare(&link, "users.csv", USERS, column("1")), None);
        let renamed = compare(&link, "other.csv", USERS, linked);
        assert_eq!(renamed, Some(Difference::FileName));
    }
}
