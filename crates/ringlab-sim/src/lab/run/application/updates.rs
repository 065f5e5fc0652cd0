//! Runs increments and touches: those of one key in turn, and each as rounds of a read and a
//! conditional write.

use ringlab::store::api::{
    ApiError, ApiResult, Code, Increment, Object, Quorum, Reply, Touch, Versions, Write,
};
use ringlab::store::model::pair::Key;
use ringlab::store::model::version::Siblings;

use super::history::Success;
use super::{Application, Purpose};
use crate::engine::Engine;
use crate::lab::protocol::OperationKind;

/// An increment or a touch in progress.
#[derive(Clone, Debug)]
pub(super) struct Update {
    change: Change,
    key: Key,
    /// The number of writes whose condition has failed.
    failures: u32,
    /// The write that is under way, or `None` during a read.
    write: Option<Write>,
}

#[derive(Clone, Debug)]
enum Change {
    Increment(Increment),
    Touch(Touch),
}

impl Change {
    /// Returns `None` if there is nothing to write.
    fn apply(&self, found: &Versions) -> ApiResult<Option<Write>> {
        match self {
            Self::Increment(increment) => Ok(Some(increment.apply(found)?.0)),
            Self::Touch(touch) => touch.apply(found),
        }
    }

    fn contended(&self) -> ApiError {
        match self {
            Self::Increment(_) => Increment::contended(),
            Self::Touch(_) => Touch::contended(),
        }
    }

    /// Returns what the client learns of the `object` that was stored.
    fn result(&self, mut object: Object, expires_at: Option<u64>) -> Object {
        object.expires_at = expires_at;
        if matches!(self, Self::Touch(_)) {
            object.bytes.clear();
        }
        object
    }
}

impl Application {
    pub(super) fn admit_update(&mut self, number: u32) -> ApiResult<()> {
        let sent = self.history.entry(number).operation();
        let (key, quorum) = (sent.key.clone(), Quorum::new(sent.r, sent.w)?);
        let change = match sent.op {
            OperationKind::Touch => Change::Touch(Touch::new(key, sent.ttl.unwrap_or(0), quorum)?),
            _ => Change::Increment(Increment::new(key, sent.by, sent.ttl, quorum)?),
        };
        let update = Update {
            change,
            key: Key::new(&sent.key).map_err(ApiError::bad_request)?,
            failures: 0,
            write: None,
        };
        let key = update.key.clone();
        if let Some((number, update)) = self.updates.admit_alone(&key, (number, update)) {
            self.read_for_update(number, update);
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
        let key = update.key.clone();
        let outcome = self.next_step(number, update, record, engine).transpose()?;
        for (number, update) in self.updates.finish(&key) {
            self.read_for_update(number, update);
        }
        Some(outcome)
    }

    fn next_step(
        &mut self,
        number: u32,
        mut update: Update,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> ApiResult<Option<Success>> {
        let deployment = self.deployment(number);
        match (update.write.take(), record) {
            (None, record) => {
                let record = record?;
                let found = deployment.versions(update.key.bytes(), &record)?;
                let Some(write) = update.change.apply(&found)? else {
                    return Ok(Some(Success::new(record, found.into(), engine)));
                };
                let request = deployment.write_request(&write)?;
                update.write = Some(write);
                self.submit(number, request, Purpose::Update(update));
            }
            (Some(_), Err(error)) if error.code == Code::PreconditionFailed => {
                update.failures += 1;
                if update.failures == Increment::ATTEMPTS_MAX {
                    return Err(update.change.contended());
                }
                self.read_for_update(number, update);
            }
            (Some(write), record) => {
                let record = record?;
                let written = deployment.written(&write, &record);
                let result = |object| update.change.result(object, written.expires_at);
                let objects = Vec::from_iter(write.object.map(result));
                let mut reply = Reply::from(written);
                (reply.status, reply.objects) = (200, objects);
                return Ok(Some(Success::new(record, reply, engine)));
            }
        }
        Ok(None)
    }

    fn read_for_update(&mut self, number: u32, update: Update) {
        let deployment = self.deployment(number);
        let request = deployment.read_request(update.key.bytes(), Quorum::default());
        let request = request.expect("the key has been validated");
        self.submit(number, request, Purpose::Update(update));
    }
}
