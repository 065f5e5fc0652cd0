//! Reads and writes that return the key's record. The methods in [`keys`](super::keys) build their results
//! from it, and the npm package copies it straight to JavaScript. They are not part of the stable API.

use super::Cluster;
use super::keys::DEPLOYMENT;
use crate::kv::conversions::only_value;
use crate::kv::{Bytes, ReadOptions, Result, Versions, WriteOptions, Written};
use crate::ring::hash::Token;
use crate::store::Request;
use crate::store::api::{self, Object, Operation, check_key};
use crate::store::model::envelope;
use crate::store::model::version::Siblings;

/// The record that a read has found or a write has left.
#[derive(Debug)]
pub struct Record {
    pub(super) token: Token,
    pub(super) siblings: Siblings,
}

impl Record {
    /// Calls `visitor` with the content type, the bytes and the deadline of each distinct value.
    ///
    /// # Errors
    ///
    /// Fails if a value cannot be decoded.
    pub fn visit_values(&self, mut visitor: impl FnMut(&str, &[u8], Option<u64>)) -> Result<()> {
        // A value without siblings has no duplicates to merge, and so needs no `Object`.
        if let [version] = self.siblings.versions()
            && let Some(value) = &version.value
            && let Some((content_type, bytes)) = envelope::decode(value.bytes())
        {
            visitor(
                envelope::or_default(content_type),
                bytes,
                value.expires_at(),
            );
            return Ok(());
        }
        for object in Object::decode_all(self.siblings.values())? {
            visitor(
                object.content_type_or_default(),
                &object.bytes,
                object.expires_at,
            );
        }
        Ok(())
    }

    /// Appends the causal context to `out`. A write that passes it back replaces these values.
    pub fn append_context(&self, out: &mut Vec<u8>) {
        DEPLOYMENT.append_context(self.token, &self.siblings, out);
    }

    /// Appends the entity tag with its quotes, if there is one.
    pub fn append_etag(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(
            self.siblings
                .etag()
                .map(api::quoted)
                .as_slice()
                .as_flattened(),
        );
    }

    pub(super) fn value(&self) -> Result<Option<Bytes>> {
        only_value(&self.siblings)
    }

    pub(super) fn to_versions(&self) -> Result<Versions> {
        let objects = Object::decode_all(self.siblings.values())?;
        let Written { context, etag } = self.to_written();
        Ok(Versions::from_objects(objects, context, etag))
    }

    pub(super) fn to_written(&self) -> Written {
        Written {
            context: Some(DEPLOYMENT.encode_context(self.token, &self.siblings)),
            etag: self.siblings.etag().map(api::quoted_text),
        }
    }
}

#[doc(hidden)]
impl Cluster {
    /// Like [`Self::read_with`].
    pub fn read_record(&mut self, key: &[u8], options: &ReadOptions) -> Result<Record> {
        self.route.clear();
        check_key(key)?;
        let quorum = options.quorum()?;
        let request = DEPLOYMENT.read_request(key, quorum)?;
        let token = request.command().key().token();
        match self.request(request) {
            Ok(siblings) => Ok(Record { token, siblings }),
            Err(error) => Err(self
                .advise(error, &Operation::Read(key.to_vec(), quorum))
                .into()),
        }
    }

    /// Reads a key for a watch, which must never see an older state than it has seen before. This
    /// leaves [`Self::last_route`] as it is.
    pub fn read_watched(&mut self, key: &[u8]) -> Result<Record> {
        self.read_unrouted(DEPLOYMENT.watch_request(key, self.placement.sizes)?)
    }

    /// Like [`Self::read_watched`], for a [confirmed](ReadOptions::confirmed) read.
    pub fn read_confirmed(&mut self, key: &[u8]) -> Result<Record> {
        self.read_unrouted(DEPLOYMENT.confirm_request(key, self.placement.sizes)?)
    }

    fn read_unrouted(&mut self, request: Request) -> Result<Record> {
        let token = request.command().key().token();
        let last = std::mem::take(&mut self.route);
        let siblings = self.request(request);
        self.route = last;
        Ok(siblings.map(|siblings| Record { token, siblings })?)
    }

    /// Like [`Self::put_with`], or without a `value` like [`Self::delete_with`]. Returns `None` if siblings
    /// remain.
    pub fn write_record(
        &mut self,
        key: &[u8],
        value: Option<&[u8]>,
        options: WriteOptions,
    ) -> Result<Option<Record>> {
        self.route.clear();
        let operation = options.into_operation(key, value)?;
        let request = DEPLOYMENT.request(&operation)?;
        let token = request.command().key().token();
        match self.write(request) {
            Ok(siblings) if api::leaves_siblings(&siblings, value.is_some()) => Ok(None),
            Ok(siblings) => Ok(Some(Record { token, siblings })),
            Err(error) => Err(self.advise(error, &operation).into()),
        }
    }
}
