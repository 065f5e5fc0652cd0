//! Checks the operations of a [batch](Store::batch), and runs them on a store that has no batches of its own.

use futures_util::future::join_all;

use super::{Code, Error, Operation, Outcome, Result, Store};

/// The most operations that a store without batches is given at once.
const GROUP_MAX: usize = 64;

/// Returns a result for each operation, in order. An invalid one gets its error, and is not sent.
pub(super) async fn run(store: &impl Store, operations: Vec<Operation>) -> Vec<Result<Outcome>> {
    let (mut valid, mut checks) = (Vec::new(), Vec::new());
    for operation in operations {
        let checked = check(&operation);
        valid.extend(checked.is_ok().then_some(operation));
        checks.push(checked);
    }
    let mut writing = store.session().begin(&valid);
    let results = match valid.is_empty() {
        true => Vec::new(),
        false => store.execute_all(valid).await,
    };
    writing.is_stored = results.iter().all(Result::is_ok);
    let mut results = results.into_iter();
    let mut next = || results.next().expect("the store answers each operation");
    let merged = checks.into_iter().map(|check| check.and_then(|()| next()));
    merged.collect()
}

fn check(operation: &Operation) -> Result<()> {
    match operation {
        Operation::Get { options, .. } if !options.is_confirmed() => operation.check(),
        Operation::Put { .. } | Operation::Delete { .. } => operation.check(),
        _ => Err(Error::new(
            Code::BadRequest,
            "a batch takes only plain gets, puts and deletes; make this call on its own",
        )),
    }
}

/// Executes each run of operations on distinct keys concurrently.
pub(super) async fn execute_in_groups(
    store: &impl Store,
    operations: Vec<Operation>,
) -> Vec<Result<Outcome>> {
    let mut results = Vec::with_capacity(operations.len());
    let mut operations = operations.into_iter().peekable();
    while operations.peek().is_some() {
        let (mut keys, mut group) = (Vec::new(), Vec::new());
        while group.len() < GROUP_MAX
            && let Some(operation) = operations.next_if(|next| !keys.contains(next.key()))
        {
            keys.push(operation.key().clone());
            group.push(store.execute(operation));
        }
        results.extend(join_all(group).await);
    }
    results
}
