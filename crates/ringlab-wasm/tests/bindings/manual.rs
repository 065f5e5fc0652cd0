//! The WebAssembly test that `docs/start/rust.md` shows.

use ringlab_core as ringlab;

use std::time::{Duration, UNIX_EPOCH};
use ringlab::{Cluster, kv};

#[wasm_bindgen_test::wasm_bindgen_test]
fn a_session_expires() -> kv::Result<()> {
    let now = UNIX_EPOCH + Duration::from_millis(js_sys::Date::now() as u64);
    let minute = Duration::from_secs(60);
    let mut cluster = Cluster::builder().nodes(["a", "b", "c"]).start_time(now).build()?;
    cluster.put_with("session", "ada", kv::WriteOptions::new().expires_at(now + minute))?;
    assert!(cluster.get("session")?.is_some());
    cluster.advance(minute);
    assert_eq!(cluster.get("session")?, None);
    Ok(())
}
