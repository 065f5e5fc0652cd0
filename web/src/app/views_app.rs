//! The second application: Plan, Compare, Live and the Test tab, inside the page of the first.

use std::rc::Rc;

use gloo::utils::document;
use yew::Renderer;
use yew::prelude::*;

use super::navigation::ViewSlot;
use super::stopped;
use super::views_host::HOST_ID;
use crate::engine::EngineHandle;
use crate::engine::state::CommandCount;
use crate::hooks::Shared;
use crate::route::View;
use crate::views::compare::CompareView;
use crate::views::live::LiveView;
use crate::views::plan::{DraftAction, PlanView, PlannerProvider, use_draft};
use crate::views::test::TestTab;
use crate::wire::link::SharedPlan;
use crate::wire::views::{FromViews, PageState, ToViews};

/// Renders the views in the element that the first application has made for them.
pub fn start_views() {
    stopped::report_panics();
    // Yew marks each element with the number of its application, to route events. Each module counts
    // from 1, so the first application would take these views' events for its own.
    let detached = document().create_element("div");
    Renderer::<Nothing>::with_root(detached.expect("div is an element"))
        .render()
        .destroy();
    let host = document().get_element_by_id(HOST_ID);
    Renderer::<Views>::with_root(host.expect("the first application has rendered")).render();
}

#[component]
fn Nothing() -> Html {
    Html::default()
}

#[component]
fn Views() -> Html {
    let engine = use_memo((), |()| EngineHandle::for_services());
    let shared = use_state_eq(|| Rc::new(Shared::from_page_state(PageState::default())));
    let on_state = use_callback(shared.setter(), |state, shared| {
        shared.set(Rc::new(Shared::from_page_state(state)))
    });
    html! {
        <ContextProvider<EngineHandle> context={(*engine).clone()}>
            <ContextProvider<CommandCount> context={CommandCount::default()}>
                <ContextProvider<Rc<Shared>> context={(*shared).clone()}>
                    <PlannerProvider>
                        <Bridge {on_state} />
                        <ViewSlot view={View::Plan}><PlanView /></ViewSlot>
                        <ViewSlot view={View::Compare}><CompareView /></ViewSlot>
                        <ViewSlot view={View::Live}><LiveView /></ViewSlot>
                    </PlannerProvider>
                </ContextProvider<Rc<Shared>>>
            </ContextProvider<CommandCount>>
        </ContextProvider<EngineHandle>>
    }
}

#[derive(PartialEq, Properties)]
struct BridgeProps {
    on_state: Callback<PageState>,
}

/// Takes the first application's messages, and reports the plan to it. Renders the Test tab while that has it.
#[component]
fn Bridge(props: &BridgeProps) -> Html {
    let draft = use_draft();
    let test = use_state_eq(|| None);
    let set_test = test.setter();
    use_effect_with(
        (draft.dispatcher(), props.on_state.clone()),
        move |handles| {
            let (draft, on_state) = handles.clone();
            let listener = ToViews::listen(move |message| match message {
                ToViews::State(state) => on_state.emit(*state),
                ToViews::Plan(plan) => {
                    draft.dispatch(DraftAction::Adopt(Box::new(plan.inputs), plan.tab))
                }
                ToViews::Topology(text) => draft.dispatch(DraftAction::Open(text)),
                ToViews::Test(state) => set_test.set(state),
            });
            move || drop(listener)
        },
    );
    use_effect_with((draft.inputs.clone(), draft.tab), |(inputs, tab)| {
        let (inputs, tab) = ((**inputs).clone(), *tab);
        FromViews::Plan(Box::new(SharedPlan { inputs, tab })).send();
    });
    html! { if let Some(state) = &*test { <TestTab key={state.run.0} state={state.clone()} /> } }
}
