//! What 1.0.0 defined in this crate, and `ringlab-db` defines now. cargo-semver-checks does not follow
//! re-exports across crates, so this file must keep compiling instead.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;
use std::num::{NonZeroU32, NonZeroUsize};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use ringlab_client::StoreStatus;
use ringlab_server::kv::{self, Bytes, Versions, Written};
use ringlab_server::offline::{self, ExportError, Summary};
use ringlab_server::valkey::{self, Survey};
use ringlab_server::{
    Certificate, Config, Dashboard, Database, Error, Peering, Server, Tls, Watcher,
};

type Source = Box<dyn std::error::Error + Send + Sync>;

/// Checks the types of public fields.
macro_rules! fields {
    ($owner:ty { $($name:ident: $type:ty),* $(,)? }) => {
        $(let _: fn($owner) -> $type = |owner| owner.$name;)*
    };
}

/// Checks that a future can move between threads, and what it returns.
fn returns<T>(_: impl Future<Output = T> + Send) {}

#[test]
fn types_keep_their_traits() {
    fn handle<T: Debug + Send + Sync + Unpin + 'static>() {}
    fn data<T: Clone + Debug + Send + Sync + Unpin + UnwindSafe + RefUnwindSafe + 'static>() {}
    fn error<T: std::error::Error + Send + Sync + Unpin + 'static>() {}
    fn serializable<T: serde::Serialize>() {}

    handle::<(Database, Watcher, Survey, Server, Dashboard, Certificate)>();
    data::<(
        Config,
        Peering,
        Tls,
        valkey::Options,
        offline::Options,
        Summary,
    )>();
    error::<Error>();
    error::<ExportError>();
    serializable::<Summary>();
    let _: fn(&Database) -> Database = Clone::clone;
    let _: fn(io::Error) -> ExportError = From::from;
    let _: fn(ringlab_db::Database) -> Database = |same| same;
}

#[test]
fn options_keep_their_fields_and_constructors() {
    fields!(Config {
        data: PathBuf,
        require_init: bool,
        backend: Option<valkey::Options>,
        listen: SocketAddr,
        nodes: Option<u32>,
        settings: Vec<(String, String)>,
        cache_bytes: u64,
        peering: Option<Peering>,
        token: Option<String>,
        admin_token: Option<String>,
        read_token: Option<String>,
        old_token: Option<String>,
        old_admin_token: Option<String>,
        old_read_token: Option<String>,
        cors_origins: Vec<String>,
        tls: Option<Tls>,
        allowed_hosts: Vec<String>,
        dashboard: BTreeMap<String, &'static [u8]>,
        http_threads: Option<NonZeroUsize>,
        connections_max: usize,
        watches_max: usize,
        buffer_bytes_max: usize,
        client_timeout: Duration,
        idle_timeout: Duration,
        shutdown_delay: Duration,
        shutdown_timeout: Duration,
    });
    fields!(Peering {
        listen: SocketAddr,
        advertise: Option<String>,
        join: Vec<String>,
        expect: Option<u32>,
        standby: bool,
        secret: PathBuf,
    });
    fields!(Tls {
        certificate: PathBuf,
        key: PathBuf
    });
    fields!(valkey::Options {
        url: String,
        ca_certificate: Option<PathBuf>,
        identity: Option<Tls>,
        w: u32,
        fsync: bool,
    });
    let _: fn() -> Config = Config::default;
    let _: fn(&Path) -> Result<(), Error> = Config::allow_founding;
    let _: fn(SocketAddr) -> Peering = Peering::new;
    let _: fn(&Path) -> Result<(), Error> = Peering::create_secret;
    let _: fn(String, PathBuf) -> Tls = Tls::new;
    let _: fn(&'static str) -> valkey::Options = valkey::Options::new;
    assert_eq!(Peering::DEFAULT_SECRET, "./ringlab-cluster.secret");
}

#[test]
fn errors_keep_their_variants() {
    let _: fn(String) -> Error = Error::Config;
    let _: fn(String) -> Error = Error::Join;
    let _: fn(io::Error) -> Error = Error::Thread;
    let _ = |address: SocketAddr, source: io::Error| Error::Listen { address, source };
    let _ = |path: PathBuf, source: Source| Error::Tls { path, source };
    let _ = |path: PathBuf, source: Source| Error::Data { path, source };
    let _ = |address: String, problem: String| Error::Backend { address, problem };
    let _: fn(&Error) -> bool = Error::is_in_use;
    let _: fn(Error) -> ExportError = ExportError::Directory;
    let _: fn(io::Error) -> ExportError = ExportError::Write;
}

#[test]
fn a_database_keeps_its_methods() {
    let _ = |db: &Database, watcher: &mut Watcher, ttl: Duration| {
        returns::<Result<Database, Error>>(Database::open("path"));
        returns::<Result<Database, Error>>(Database::connect("url"));
        returns::<Result<Database, Error>>(Database::with_config(Config::default()));
        returns::<kv::Result<Option<Bytes>>>(db.get("key"));
        returns::<kv::Result<Versions>>(db.read("key"));
        returns::<kv::Result<Versions>>(db.read_with("key", kv::ReadOptions::new()));
        returns::<kv::Result<Written>>(db.put("key", b"value"));
        returns::<kv::Result<Written>>(db.put_with("key", b"value", kv::WriteOptions::new()));
        returns::<kv::Result<Written>>(db.delete("key"));
        returns::<kv::Result<Written>>(db.delete_with("key", kv::WriteOptions::new()));
        returns::<kv::Result<Vec<Bytes>>>(db.list("prefix"));
        returns::<kv::Result<kv::Page>>(db.list_page(kv::ListOptions::new()));
        returns::<kv::Result<i64>>(db.increment("key", 1_i64));
        returns::<kv::Result<kv::Count>>(db.increment_with("key", 1, kv::IncrementOptions::new()));
        returns::<kv::Result<Option<SystemTime>>>(db.touch("key", ttl));
        returns::<kv::Result<Option<SystemTime>>>(db.touch_with(
            "key",
            ttl,
            kv::TouchOptions::new(),
        ));
        returns::<()>(db.close());
        returns::<kv::Result<Versions>>(watcher.next());
        let _: kv::Result<Watcher> = db.watch("key");
        let _: kv::Result<StoreStatus> = db.status();
    };
}

#[test]
fn surveys_and_offline_exports_keep_their_signatures() {
    let _ = |survey: &mut Survey, options: &valkey::Options| {
        returns::<Result<Survey, Error>>(Survey::start(options, NonZeroU32::MIN));
        returns::<Result<Option<Vec<(Vec<u8>, u64)>>, Error>>(survey.next_batch());
    };
    let _: fn(&Survey) -> &str = Survey::cluster_nodes;
    let _: fn(&Survey) -> u64 = Survey::estimated_keys;
    fields!(offline::Options { directories: Vec<PathBuf>, prefix: Vec<u8>, salvage: bool });
    fields!(Summary {
        keys: u64,
        is_complete: bool,
        nodes: usize,
        copies_needed: u32,
        too_few_copies: Vec<[f64; 2]>,
        no_copy: Vec<[f64; 2]>,
        warnings: Vec<String>,
    });
    let _ = || -> Result<Summary, ExportError> {
        offline::export(&offline::Options::new(["path"]), io::sink(), |_: u64| ())
    };
    let _: fn(&Path) -> Result<Vec<PathBuf>, Error> = offline::mark_restored;
}
