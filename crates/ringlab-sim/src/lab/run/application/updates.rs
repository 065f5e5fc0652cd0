//! Carries the requests of increments and touches. They wait and share writes as in the server.

use ringlab_core::internal::api::{
    ApiResult, Change, Increment, Operation, Quorum, Reply, Touch, Update,
};
use ringlab_core::store::model::version::Siblings;

use super::history::Success;
use super::{Application, Purpose};
use crate::engine::Engine;
use crate::lab::protocol::OperationKind;

impl Application {
    pub(super) fn admit_update(&mut self, number: u32, engine: &Engine) -> ApiResult<()> {
        let sent = self.history.entry(number).operation();
        let key = sent.key.clone();
        let quorum = Quorum::new(sent.r, sent.w)?;
        let change = match sent.op {
            OperationKind::Touch => {
                Change::Touch(Touch::new(key.clone(), sent.ttl.unwrap_or(0), quorum)?)
            }
            _ => Increment::new(key.clone(), sent.by, sent.ttl, quorum)?.into(),
        };
        if self.updates.push(change, number) {
            self.start_next_update(&key, engine);
        }
        Ok(())
    }

    /// Continues the update that operation `number` shares with `others`, after one of its requests.
    pub(super) fn continue_update(
        &mut self,
        number: u32,
        update: Update,
        others: Vec<u32>,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) {
        let key = update.key().to_vec();
        let outcomes = match self.next_step(number, update, &others, record, engine) {
            Ok(None) => return,
            Ok(Some(outcomes)) => outcomes,
            Err(error) => vec![Err(error); 1 + others.len()],
        };
        for (number, outcome) in [number].into_iter().chain(others).zip(outcomes) {
            self.finish(number, outcome, engine.now());
        }
        self.start_next_update(&key, engine);
    }

    fn start_next_update(&mut self, key: &[u8], engine: &Engine) {
        let Some((change, mut others)) = self.updates.next_group(key) else {
            return;
        };
        let number = others.remove(0);
        let update = Update::new(change);
        let read = update
            .operation()
            .and_then(|read| self.deployment(number).request(read).ok());
        let read = read.expect("an update begins with a valid read");
        self.submit(number, read, Purpose::Update(update, others), engine);
    }

    /// Submits the update's next request, or else returns the outcome of each of its operations.
    fn next_step(
        &mut self,
        number: u32,
        mut update: Update,
        others: &[u32],
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> ApiResult<Option<Vec<ApiResult<Success>>>> {
        let deployment = self.deployment(number);
        let answer = record.as_ref().map_err(Clone::clone);
        let write = if let Some(Operation::Write(write)) = update.operation().cloned() {
            update.on_write(answer.map(|record| deployment.written(&write, record)))?;
            Some(write)
        } else {
            update.on_read(&deployment.versions(update.key(), answer?)?)?;
            None
        };
        if let Some(operation) = update.operation() {
            let request = deployment.request(operation)?;
            self.submit(
                number,
                request,
                Purpose::Update(update, others.to_vec()),
                engine,
            );
            return Ok(None);
        }
        let record = record?;
        let reply = match write {
            Some(write) => {
                let mut reply = Reply::from(deployment.written(&write, &record));
                reply.status = 200;
                reply.objects.extend(write.object);
                reply
            }
            None => deployment.versions(update.key(), &record)?.into(),
        };
        // Each client learns the deadline, and the value only of a counter.
        let expires_at = update.expires_at();
        let mut counts = update.into_counts().into_iter();
        let outcomes = vec![reply; 1 + others.len()].into_iter().map(|mut reply| {
            let count = counts.next().transpose()?;
            for object in &mut reply.objects {
                object.expires_at = expires_at;
                object.bytes = count
                    .map(|count| count.value.to_string().into())
                    .unwrap_or_default();
            }
            Ok(Success::new(record.clone(), reply, engine))
        });
        Ok(Some(outcomes.collect()))
    }
}
