//! The requests of the increments or touches that share one write.

use ringlab_core::internal::api::{ApiResult, Change, Deployment, Operation, Reply, Update};
use ringlab_core::store::Request;
use ringlab_core::store::model::version::Siblings;

use super::{Event, Host, Response, read};

#[derive(Clone, Debug)]
pub(super) struct SharedUpdate {
    update: Update,
    calls: Vec<u32>,
    deployment: Deployment,
}

impl SharedUpdate {
    /// Returns the update and its first request.
    pub(super) fn begin(
        change: Change,
        calls: Vec<u32>,
        deployment: Deployment,
    ) -> (Self, ApiResult<Request>) {
        let update = Update::new(change);
        let request = deployment.request(update.operation().expect("an update begins with a read"));
        let shared = Self {
            update,
            calls,
            deployment,
        };
        (shared, request)
    }

    pub(super) fn key(&self) -> &[u8] {
        self.update.key()
    }

    /// Takes the result of a request. Returns the next one, or else ends each call.
    pub(super) fn advance(
        &mut self,
        record: ApiResult<Siblings>,
        host: &impl Host,
        events: &mut Vec<Event>,
    ) -> Option<ApiResult<Request>> {
        let result = self.handle_result(record, host, events);
        if let (Ok(_), Some(mut operation)) = (&result, self.update.operation().cloned()) {
            if let Operation::Write(write) = &mut operation {
                host.alter_update(write);
            }
            return Some(self.deployment.request(&operation));
        }
        let mut counts = self.update.clone().into_counts().into_iter();
        for &call in &self.calls {
            let response = result.clone().and_then(|(mut reply, record)| {
                let count = counts.next().transpose()?;
                for object in &mut reply.objects {
                    object.expires_at = self.update.expires_at();
                    let value = count.map(|count| count.value.to_string());
                    object.bytes = value.unwrap_or_default().into();
                }
                Ok(Response::Updated {
                    reply,
                    record,
                    count,
                })
            });
            events.push(Event::Ended(call, response));
        }
        None
    }

    /// Passes a result to the update. Returns what to answer if that was its last request.
    fn handle_result(
        &mut self,
        record: ApiResult<Siblings>,
        host: &impl Host,
        events: &mut Vec<Event>,
    ) -> ApiResult<(Reply, Siblings)> {
        let deployment = self.deployment;
        let Some(Operation::Write(write)) = self.update.operation().cloned() else {
            let (found, record) = read(self.key(), record, deployment, host)?;
            self.update.on_read(&found)?;
            events.push(Event::UpdateRead(self.calls.clone(), found, record.clone()));
            return Ok((deployment.versions(self.key(), &record)?.into(), record));
        };
        let mut written = (record.clone()).map(|record| deployment.written(&write, &record));
        host.alter_updated(&mut written);
        self.update.on_write(written)?;
        let record = record.unwrap_or_default();
        let mut reply = Reply::from(deployment.written(&write, &record));
        reply.status = 200;
        reply.objects.extend(write.object);
        Ok((reply, record))
    }
}
