//! Keeps a sample of the real keys for the picture. Sampling reads the store, so it is repeated only
//! when the number of keys has changed.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use percent_encoding::percent_decode_str;
use ringlab_client::Sample;
use ringlab_core::ring::Replication;
use wasm_bindgen_futures::spawn_local;
use yew::platform::time::sleep;
use yew::prelude::*;

use super::ClusterProps;
use super::api::Error;
use super::simulate::fetch_settings;

/// The number of keys to ask for.
const LIMIT: u64 = 1_000;
const INTERVAL: Duration = Duration::from_secs(3);
/// The relative change in the number of copies from which a large store is sampled again.
const DRIFT_MAX: f64 = 0.05;

#[derive(PartialEq)]
pub(super) struct Keys {
    pub keys: Vec<Vec<u8>>,
    /// The number of keys in the store, which is an estimate unless `keys` has them all.
    pub total: u64,
    pub replication: Replication,
    /// The number of copies on all nodes when the sample was taken.
    copies: u64,
}

impl Keys {
    pub(super) const fn is_complete(&self) -> bool {
        self.total <= LIMIT
    }

    fn is_current(&self, copies: u64) -> bool {
        let drift = self.copies.abs_diff(copies) as f64;
        drift == 0.0 || !self.is_complete() && drift < self.copies as f64 * DRIFT_MAX
    }
}

/// Returns the latest sample. It is kept if the next one fails, as it does during an outage.
#[hook]
pub(super) fn use_sample(props: &ClusterProps) -> Option<Rc<Keys>> {
    let (sample, latest) = (use_state(|| None), use_mut_ref(|| props.clone()));
    latest.replace(props.clone());
    let setter = sample.setter();
    use_effect_with((), move |()| {
        let is_mounted = Rc::new(Cell::new(true));
        spawn_local(follow(latest, setter, is_mounted.clone()));
        move || is_mounted.set(false)
    });
    (*sample).clone()
}

async fn follow(
    latest: Rc<RefCell<ClusterProps>>,
    setter: UseStateSetter<Option<Rc<Keys>>>,
    is_mounted: Rc<Cell<bool>>,
) {
    let (mut sample, mut tried) = (None::<Rc<Keys>>, None);
    while is_mounted.get() {
        let props = latest.borrow().clone();
        let copies = props.cluster.nodes.iter().map(|node| node.keys).sum();
        // The status is the same object while the view is hidden and nothing polls.
        let is_new = tried
            .replace(props.cluster.clone())
            .is_none_or(|old| !Rc::ptr_eq(&old, &props.cluster));
        if is_new
            && sample.as_ref().is_none_or(|old| !old.is_current(copies))
            && let Ok(keys) = fetch(&props, copies).await
        {
            sample = Some(Rc::new(keys));
            setter.set(sample.clone());
        }
        sleep(INTERVAL).await;
    }
}

async fn fetch(ClusterProps { api, cluster }: &ClusterProps, copies: u64) -> Result<Keys, Error> {
    let sample: Sample = api.get(&format!("admin/sample?limit={LIMIT}")).await?;
    let keys = sample
        .keys
        .iter()
        .map(|row| percent_decode_str(&row.key).collect());
    Ok(Keys {
        keys: keys.collect(),
        total: match sample.estimated_keys {
            0..=LIMIT => sample.keys.len() as u64,
            estimate => estimate,
        },
        replication: fetch_settings(api, cluster).await?.replication,
        copies,
    })
}
