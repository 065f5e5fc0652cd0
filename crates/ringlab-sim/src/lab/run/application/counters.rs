//! Runs increments: those of one key in turn, and each as rounds of a read and a conditional write.

use ringlab::store::api::{ApiError, ApiResult, Code, Increment, Quorum, Reply, Write};
use ringlab::store::model::pair::Key;
use ringlab::store::model::version::Siblings;

use super::history::Success;
use super::{Application, Purpose};
use crate::engine::Engine;

/// An increment in progress.
#[derive(Clone, Debug)]
pub(super) struct Counting {
    increment: Increment,
    key: Key,
    /// The number of writes whose condition has failed.
    failures: u32,
    /// The write that is under way, or `None` during a read.
    write: Option<Write>,
}

impl Application {
    pub(super) fn admit_increment(&mut self, number: u32) -> ApiResult<()> {
        let sent = self.history.entry(number).operation();
        let quorum = Quorum::new(sent.r, sent.w)?;
        let counting = Counting {
            increment: Increment::new(sent.key.clone(), sent.by, sent.ttl, quorum)?,
            key: Key::new(&sent.key).map_err(ApiError::bad_request)?,
            failures: 0,
            write: None,
        };
        let key = counting.key.clone();
        if let Some((number, counting)) = self.counters.admit_alone(&key, (number, counting)) {
            self.read_counter(number, counting);
        }
        Ok(())
    }

    /// Continues an increment after one of its requests. Returns its outcome once it has one.
    pub(super) fn continue_increment(
        &mut self,
        number: u32,
        counting: Counting,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> Option<ApiResult<Success>> {
        let key = counting.key.clone();
        let outcome = self
            .next_step(number, counting, record, engine)
            .transpose()?;
        for (number, counting) in self.counters.finish(&key) {
            self.read_counter(number, counting);
        }
        Some(outcome)
    }

    fn next_step(
        &mut self,
        number: u32,
        mut counting: Counting,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> ApiResult<Option<Success>> {
        let deployment = self.deployment(number);
        match (counting.write.take(), record) {
            (None, record) => {
                let found = deployment.versions(counting.key.bytes(), &record?)?;
                let (write, _) = counting.increment.apply(&found)?;
                let request = deployment.write_request(&write)?;
                counting.write = Some(write);
                self.submit(number, request, Purpose::Increment(counting));
            }
            (Some(_), Err(error)) if error.code == Code::PreconditionFailed => {
                counting.failures += 1;
                if counting.failures == Increment::ATTEMPTS_MAX {
                    return Err(Increment::contended());
                }
                self.read_counter(number, counting);
            }
            (Some(write), record) => {
                let record = record?;
                let mut reply = Reply::from(deployment.written(&write, &record));
                (reply.status, reply.objects) = (200, Vec::from_iter(write.object));
                return Ok(Some(Success::new(record, reply, engine)));
            }
        }
        Ok(None)
    }

    fn read_counter(&mut self, number: u32, counting: Counting) {
        let deployment = self.deployment(number);
        let request = deployment.read_request(counting.key.bytes(), Quorum::default());
        let request = request.expect("the key has been validated");
        self.submit(number, request, Purpose::Increment(counting));
    }
}
