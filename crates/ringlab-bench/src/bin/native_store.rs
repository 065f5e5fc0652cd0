//! The native side of the npm package's `bench/store.mjs`, which runs it once in each round.
//!
//! It puts, gets and overwrites as many keys as its argument says, and prints the seconds of each as JSON.
//! It is a program of its own because `ringlab-bench` links an allocator that counts, and is slower.

use std::error::Error;
use std::time::Instant;

use ringlab::Cluster;

const VALUE: [u8; 100] = [b'v'; 100];

fn main() -> Result<(), Box<dyn Error>> {
    let count = std::env::args().nth(1).ok_or("usage: native_store KEYS")?;
    let keys = Vec::from_iter((0..count.parse()?).map(|number: u32| format!("key:{number:012}")));
    let mut cluster = Cluster::builder().nodes(["a", "b", "c"]).build()?;

    let start = Instant::now();
    for key in &keys {
        cluster.put(key, VALUE)?;
    }
    let put = start.elapsed().as_secs_f64();

    let start = Instant::now();
    for key in &keys {
        let length = cluster.get(key)?.map(|value| value.len());
        assert_eq!(length, Some(VALUE.len()));
    }
    let get = start.elapsed().as_secs_f64();

    let start = Instant::now();
    for key in &keys {
        cluster.put(key, VALUE)?;
    }
    let overwrite = start.elapsed().as_secs_f64();

    println!(r#"{{"put": {put}, "get": {get}, "overwrite": {overwrite}}}"#);
    Ok(())
}
