//! Polls the server while the view is visible.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use gloo::utils::document;
use ringlab_client::{Health, Overview, StoreStatus, Traffic};
use wasm_bindgen_futures::spawn_local;
use yew::platform::time::sleep;
use yew::prelude::*;

use super::api::{Api, Error};
use super::model::Cluster;
use crate::hooks::use_shared;
use crate::route::View;

const INTERVAL: Duration = Duration::from_secs(1);
const TIMEOUT_MS: u32 = 10_000;
const SAMPLES_MAX: usize = 300;

#[derive(Clone, Default)]
pub(super) struct Live {
    /// The last answer, which is out of date if there is an `error`.
    pub cluster: Option<Rc<Cluster>>,
    pub traffic: Vec<Traffic>,
    pub error: Option<Error>,
}

impl Reducible for Live {
    type Action = Result<(Overview, Option<Health>), Error>;

    fn reduce(self: Rc<Self>, answer: Self::Action) -> Rc<Self> {
        let mut next = Rc::unwrap_or_clone(self);
        match answer {
            Ok((overview, health)) => {
                next.record(overview.traffic);
                next.cluster = Some(Rc::new(Cluster::new(overview, health)));
                next.error = None;
            }
            Err(error) => {
                next.cluster = next
                    .cluster
                    .map(|cluster| Rc::new(cluster.without_states()));
                next.error = Some(error);
            }
        }
        Rc::new(next)
    }
}

impl Live {
    fn record(&mut self, counters: Traffic) {
        // The counters start over when the server does.
        if self
            .traffic
            .last()
            .is_some_and(|last| last.seconds >= counters.seconds)
        {
            self.traffic.clear();
        } else if self.traffic.len() == SAMPLES_MAX {
            self.traffic.remove(0);
        }
        self.traffic.push(counters);
    }
}

#[hook]
pub(super) fn use_cluster(api: &Api) -> UseReducerHandle<Live> {
    let live = use_reducer(Live::default);
    let answers = live.dispatcher();
    let is_visible = use_shared().route.view == View::Live;
    use_effect_with(
        (api.with_timeout(TIMEOUT_MS), is_visible),
        move |(api, _)| {
            let is_active = Rc::new(Cell::new(is_visible));
            spawn_local(poll(api.clone(), answers, is_active.clone()));
            move || is_active.set(false)
        },
    );
    live
}

async fn poll(api: Api, answers: UseReducerDispatcher<Live>, is_active: Rc<Cell<bool>>) {
    while is_active.get() {
        if !document().hidden() {
            let answer = fetch(&api).await;
            if is_active.get() {
                is_active.set(!answer.as_ref().is_err_and(Error::needs_token));
                answers.dispatch(answer);
            }
        }
        sleep(INTERVAL).await;
    }
}

async fn fetch(api: &Api) -> Result<(Overview, Option<Health>), Error> {
    let overview: Overview = api.get("admin/overview").await?;
    let health = match overview.status {
        StoreStatus::Ringlab(_) => Some(api.get("admin/health").await?),
        StoreStatus::Valkey(_) => None,
    };
    Ok((overview, health))
}
