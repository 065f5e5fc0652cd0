//! What the two public stores have in common.

use std::ops::Deref;
use std::rc::Rc;

use ringlab_core::kv::Session;
use send_wrapper::SendWrapper;

use crate::connection::Connection;
use crate::js;

/// A shared connection. Natively, a `Store` and its futures must be `Send`, so that is checked at run time.
/// An application then still compiles there, for its tests.
#[derive(Clone)]
pub(crate) struct Handle {
    connection: SendWrapper<Rc<Connection>>,
    pub(crate) session: Session,
}

impl Handle {
    pub(crate) fn new(connection: js::Connection) -> Self {
        Self {
            connection: SendWrapper::new(Rc::new(Connection(connection))),
            session: Session::new(),
        }
    }
}

impl Deref for Handle {
    type Target = Rc<Connection>;

    fn deref(&self) -> &Rc<Connection> {
        &self.connection
    }
}

impl PartialEq for Handle {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(self, other)
    }
}

/// Implements `Store` and `Debug` for a struct whose only field is a [`Handle`].
macro_rules! impl_store {
    ($store:ident) => {
        const _: () = {
            use std::fmt;
            use std::time::{Duration, SystemTime, UNIX_EPOCH};

            use ringlab_core::kv::{
                Bytes, Entry, Error, ListOptions, MaybeSend, Operation, Outcome, Page, Result,
                Session, Store, UpdateOptions, Versions, Watch,
            };
            use send_wrapper::SendWrapper;

            impl Store for $store {
                fn execute(&self, operation: Operation) -> impl Future<Output = Result<Outcome>> {
                    SendWrapper::new(self.0.execute(operation))
                }

                fn execute_all(
                    &self,
                    operations: Vec<Operation>,
                ) -> impl Future<Output = Vec<Result<Outcome>>> {
                    SendWrapper::new(self.0.execute_all(operations))
                }

                fn try_update_with<V: AsRef<[u8]>, E: From<Error>>(
                    &self,
                    key: impl AsRef<[u8]> + MaybeSend,
                    mut change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E> + MaybeSend,
                    options: UpdateOptions,
                ) -> impl Future<Output = Result<Option<Bytes>, E>> {
                    SendWrapper::new(async move {
                        let mut failure = None;
                        let mut change = |old| {
                            let copy = |new: V| Bytes::copy_from_slice(new.as_ref());
                            failure = None;
                            let new = change(old).map_err(|error| failure = Some(error));
                            new.ok().map(|new| new.map(copy))
                        };
                        let updated = self.0.update(key.as_ref(), &mut change, options).await;
                        updated.map_err(|error| failure.unwrap_or_else(|| error.into()))
                    })
                }

                fn list(
                    &self,
                    prefix: impl AsRef<[u8]> + MaybeSend,
                ) -> impl Future<Output = Result<Vec<Bytes>>> {
                    SendWrapper::new(async move { self.0.list(prefix.as_ref()).await })
                }

                fn list_page(&self, options: ListOptions) -> impl Future<Output = Result<Page>> {
                    SendWrapper::new(self.0.list_page(options))
                }

                fn changed(
                    &self,
                    key: &[u8],
                    after: Option<&str>,
                ) -> impl Future<Output = Result<Option<Versions>>> {
                    SendWrapper::new(self.0.changed(key, after))
                }

                fn watch(&self, key: impl AsRef<[u8]>) -> Watch<Versions> {
                    self.0.watch(key.as_ref())
                }

                fn watch_entries(&self, range: impl Into<ListOptions>) -> Watch<Vec<Entry>> {
                    self.0.watch_entries(&range.into())
                }

                fn now(&self) -> SystemTime {
                    UNIX_EPOCH + Duration::from_millis(js_sys::Date::now() as u64)
                }

                fn sleep(&self, duration: Duration) -> impl Future<Output = ()> {
                    SendWrapper::new($crate::connection::sleep(duration))
                }

                fn session(&self) -> &Session {
                    &self.0.session
                }
            }

            impl fmt::Debug for $store {
                fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                    f.debug_struct(stringify!($store)).finish_non_exhaustive()
                }
            }
        };
    };
}

pub(crate) use impl_store;
