//! Keeps the answer to the visible question up to date, by asking the worker.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use gloo::timers::callback::Timeout;
use yew::html::ChildrenProps;
use yew::prelude::*;

use super::draft::{Draft, DraftHandle};
use crate::hooks::{use_channel, use_shared};
use crate::route::View;
use crate::ui::download::download;
use crate::wire::plan::{
    Answer, Choices, ListFormat, Outline, PlanChannel, Problem, Question, Reply, Request, Task,
};
use crate::wire::views::FromViews;

/// The pause in typing after which the planner starts.
const DEBOUNCE_MS: u32 = 120;

#[derive(Clone, Default, PartialEq)]
pub(super) enum Status {
    #[default]
    Idle,
    Working(Option<f64>),
    Cancelled,
    Failed(Problem),
}

/// The worker's latest results. They outlive the inputs, so that a typo does not blank the page.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Results {
    pub status: Status,
    pub choices: Choices,
    pub outline: Rc<Outline>,
    /// Each answer with the revision of the inputs that it is for.
    pub answers: BTreeMap<Question, (u32, Rc<Answer>)>,
}

pub(super) enum Update {
    Status(Status),
    Reply(u32, Box<Reply>),
}

impl Reducible for Results {
    type Action = Update;

    fn reduce(self: Rc<Self>, update: Update) -> Rc<Self> {
        let mut results = Rc::unwrap_or_clone(self);
        match update {
            Update::Status(status) => results.status = status,
            Update::Reply(revision, reply) => match *reply {
                Reply::Choices(choices) => results.choices = choices,
                Reply::Outline(outline) => results.outline = Rc::new(outline),
                Reply::Progress(done) => results.status = Status::Working(Some(done)),
                Reply::Failed(problem) => results.status = Status::Failed(problem),
                Reply::Moves(..) | Reply::Cluster(_) => results.status = Status::Idle,
                Reply::Answer(question, answer) => {
                    results.answers.insert(question, (revision, answer.into()));
                    results.status = Status::Idle;
                }
            },
        }
        Rc::new(results)
    }
}

#[derive(Clone, PartialEq)]
pub(super) struct Planner {
    pub results: Results,
    /// The question that is shown, if Plan or Compare is.
    pub question: Option<Question>,
    revision: u32,
    /// Starts a task in place of the running one, or with `None` cancels it.
    pub run: Callback<Option<Task>>,
}

impl Planner {
    pub(super) fn is_current(&self, question: Question) -> bool {
        self.results
            .answers
            .get(&question)
            .is_some_and(|(revision, _)| *revision == self.revision)
    }
}

#[hook]
pub(super) fn use_planner() -> Planner {
    use_context().expect("PlannerProvider provides the planner")
}

/// Provides the draft and the planner to its children.
#[component]
pub(crate) fn PlannerProvider(props: &ChildrenProps) -> Html {
    let (shared, draft, results) = (
        use_shared(),
        use_reducer(Draft::load),
        use_reducer_eq(Results::default),
    );
    use_memo(Draft::clone(&draft), Draft::save);
    let revisions = use_mut_ref(|| 0);
    let revision = *use_memo(
        (draft.inputs.clone(), shared.spec.clone(), shared.load_count),
        |_| revisions.replace_with(|last| *last + 1),
    );
    let run = use_tasks(&draft, revision, results.dispatcher());
    let question = match shared.route.view {
        _ if shared.spec.is_none() => None,
        View::Plan => Some(draft.tab),
        View::Compare => Some(Question::Comparison),
        _ => None,
    };
    let planner = Planner {
        results: Results::clone(&results),
        question,
        revision,
        run,
    };
    let (run, missing) = (
        planner.run.clone(),
        question.filter(|&question| !planner.is_current(question)),
    );
    use_effect_with(question.map(|question| (question, revision)), move |_| {
        if matches!(results.status, Status::Working(_)) {
            run.emit(None);
        }
        results.dispatch(Update::Status(
            missing.map_or(Status::Idle, |_| Status::Working(None)),
        ));
        let timer = missing.map(|question| {
            Timeout::new(DEBOUNCE_MS, move || run.emit(Some(Task::Answer(question))))
        });
        move || drop(timer)
    });
    html! {
        <ContextProvider<DraftHandle> context={draft}>
            <ContextProvider<Planner> context={planner}>{ props.children.clone() }</ContextProvider<Planner>>
        </ContextProvider<DraftHandle>>
    }
}

/// Returns [`Planner::run`], and handles the replies to its latest task.
#[hook]
fn use_tasks(
    draft: &Draft,
    revision: u32,
    results: UseReducerDispatcher<Results>,
) -> Callback<Option<Task>> {
    // The latest task's id, and the revision that it was started for. The inputs may change before it replies.
    let latest = use_mut_ref(|| (0, revision));
    let sender = use_channel::<PlanChannel>({
        let (latest, results) = (latest.clone(), results.clone());
        move |(id, reply)| {
            let (latest_id, revision) = *latest.borrow();
            match &reply {
                _ if id != latest_id => return,
                Reply::Moves(ListFormat::Csv, file) => {
                    download("keys-to-migrate.csv", "text/csv", file)
                }
                Reply::Moves(ListFormat::JsonLines, file) => {
                    download("keys-to-migrate.jsonl", "application/jsonl", file)
                }
                Reply::Cluster(spec) => FromViews::Simulate(Arc::new(spec.clone())).send(),
                _ => {}
            }
            results.dispatch(Update::Reply(revision, Box::new(reply)));
        }
    });
    let inputs = draft.inputs.clone();
    use_callback(revision, move |task: Option<Task>, _| {
        let id = latest.borrow().0 + 1;
        latest.replace((id, revision));
        sender.send(&task.map_or(Request::Cancel, |task| Request::Run {
            id,
            inputs: Box::new((*inputs).clone()),
            task,
        }));
        results.dispatch(Update::Status(
            task.map_or(Status::Cancelled, |_| Status::Working(None)),
        ));
    })
}
