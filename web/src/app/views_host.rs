//! Downloads the second application when one of its views is first opened, and keeps it informed.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::timers::callback::Timeout;
use ringlab_sim::internal::engine::protocol::Command;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use super::saving::WRITE_DELAY_MS;
use crate::hooks::{use_channel, use_dispatch, use_engine, use_shared};
use crate::route::{Route, View};
use crate::state::Action;
use crate::views::download_notice::DownloadNotice;
use crate::wire::DownloadError;
use crate::wire::link::{LinkChannel, LinkRequest, SharedPlan};
use crate::wire::views::{FromViews, ToViews};

/// The id of the element in which the second application renders.
pub(super) const HOST_ID: &str = "more-views";

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(catch, js_namespace = ringlabLoader, js_name = startViews)]
    async fn start_views() -> Result<JsValue, JsValue>;
}

/// The plan that the second application last reported.
#[derive(Clone, Default)]
pub(super) struct LatestPlan(pub Rc<RefCell<Option<Box<SharedPlan>>>>);

impl PartialEq for LatestPlan {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

#[derive(Clone, PartialEq)]
enum Status {
    Absent,
    Loading,
    Failed(DownloadError),
    Running,
}

/// Has the worker encode the plan for the address bar while it `is_shown`. Returns the callback that
/// takes each new plan.
#[hook]
fn use_plan_in_address(plan: LatestPlan, is_shown: bool) -> Callback<Box<SharedPlan>> {
    let links = use_channel::<LinkChannel>(drop);
    let (edits, revision) = (use_mut_ref(|| 0_u32), use_state(|| 0));
    let latest = plan.clone();
    use_effect_with((*revision, is_shown), move |_| {
        let send = move || {
            if let Some(plan) = latest.0.borrow().clone() {
                links.send(&LinkRequest::EncodePlan(plan));
            }
        };
        let timer = is_shown.then(|| Timeout::new(WRITE_DELAY_MS, send));
        move || drop(timer)
    });
    Callback::from(move |new| {
        plan.0.replace(Some(new));
        *edits.borrow_mut() += 1;
        revision.set(*edits.borrow());
    })
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// Whether the Cluster view's Test tab is open.
    pub shows_test: bool,
}

#[component]
pub(super) fn ViewsHost(&Props { shows_test }: &Props) -> Html {
    let (shared, engine, dispatch) = (use_shared(), use_engine(), use_dispatch());
    let plan = use_context::<LatestPlan>().expect("App provides the plan");
    let status = use_state_eq(|| Status::Absent);
    let is_shown = matches!(shared.route.view, View::Plan | View::Compare | View::Live);

    let has_run = shared.spec.is_some();
    let on_plan = use_plan_in_address(plan, has_run && shared.route.view.has_plan());

    let setter = status.setter();
    use_effect_with(
        (is_shown || shows_test) && *status == Status::Absent,
        move |&is_due| {
            if is_due {
                setter.set(Status::Loading);
                spawn_local(async move {
                    setter.set(match start_views().await {
                        Ok(_) => Status::Running,
                        Err(failure) => Status::Failed(DownloadError::from_failure(&failure)),
                    })
                });
            }
        },
    );
    use_effect_with((*status == Status::Running).then_some(shared), |shared| {
        if let Some(shared) = shared {
            ToViews::State(Box::new(shared.to_page_state())).send();
        }
    });
    use_effect_with((), move |()| {
        let listener = FromViews::listen(move |message| match message {
            FromViews::Plan(latest) => on_plan.emit(latest),
            FromViews::Simulate(spec) => {
                engine.set_rules(None);
                engine.send(Command::Open(spec));
                dispatch.dispatch(Action::LeaveCourse);
                dispatch.dispatch(Action::Navigate(Route::new(View::Cluster, "")));
            }
            FromViews::Test(_) => {}
            FromViews::Rehearse => dispatch.dispatch(Action::LeaveCourse),
            FromViews::Show(route) => {
                dispatch.dispatch(Action::Details(true));
                dispatch.dispatch(Action::Navigate(Route::parse(&route).unwrap_or_default()));
            }
        });
        move || drop(listener)
    });

    let retry = status.setter();
    let has_notice = is_shown || shows_test && matches!(*status, Status::Failed(_));
    let notice = match &*status {
        Status::Failed(error) => html! {
            <DownloadNotice subject="This view is missing." error={error.clone()} on_retry={move |()| retry.set(Status::Absent)} />
        },
        Status::Absent | Status::Loading => {
            html! { <p class="view muted" role="status">{ "Loading this view…" }</p> }
        }
        Status::Running => Html::default(),
    };
    html! {
        <div class="more-views" hidden={!has_notice}>
            <div>{ has_notice.then_some(notice) }</div>
            <div id={HOST_ID} />
        </div>
    }
}
