//! Carries the requests of increments and touches. Those of one key run in turn.

use ringlab_core::store::api::{ApiResult, Increment, Operation, Quorum, Reply, Touch, Update};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

use super::history::Success;
use super::{Application, Purpose};
use crate::engine::Engine;
use crate::lab::protocol::OperationKind;

impl Application {
    pub(super) fn admit_update(&mut self, number: u32) -> ApiResult<()> {
        let sent = self.history.entry(number).operation();
        let key = sent.key.clone();
        let quorum = Quorum::new(sent.r, sent.w)?;
        let update = match sent.op {
            OperationKind::Touch => Update::touch(Touch::new(key, sent.ttl.unwrap_or(0), quorum)?),
            _ => Update::increments(vec![Increment::new(key, sent.by, sent.ttl, quorum)?]),
        };
        if let Some((number, update)) = self.updates.admit_alone(&key_of(&update), (number, update))
        {
            self.start_update(number, update);
        }
        Ok(())
    }

    /// Continues an update after one of its requests. Returns its outcome once it has one.
    pub(super) fn continue_update(
        &mut self,
        number: u32,
        update: Update,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> Option<ApiResult<Success>> {
        let key = key_of(&update);
        let outcome = self.next_step(number, update, record, engine).transpose()?;
        for (number, update) in self.updates.finish(&key) {
            self.start_update(number, update);
        }
        Some(outcome)
    }

    fn start_update(&mut self, number: u32, update: Update) {
        let read = update
            .operation()
            .and_then(|read| self.deployment(number).request(read).ok());
        let read = read.expect("an update begins with a valid read");
        self.submit(number, read, Purpose::Update(update));
    }

    fn next_step(
        &mut self,
        number: u32,
        mut update: Update,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> ApiResult<Option<Success>> {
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
            self.submit(
                number,
                deployment.request(operation)?,
                Purpose::Update(update),
            );
            return Ok(None);
        }
        let record = record?;
        let mut reply = match write {
            Some(write) => {
                let mut reply = Reply::from(deployment.written(&write, &record));
                reply.status = 200;
                reply.objects.extend(write.object);
                reply
            }
            None => deployment.versions(update.key(), &record)?.into(),
        };
        // The client learns the deadline, and the value only of a counter.
        let expires_at = update.expires_at();
        let count = update.into_counts().pop().transpose()?;
        for object in &mut reply.objects {
            object.expires_at = expires_at;
            if count.is_none() {
                object.bytes.clear();
            }
        }
        Ok(Some(Success::new(record, reply, engine)))
    }
}

fn key_of(update: &Update) -> Key {
    Key::new(update.key()).expect("the key has been validated")
}
