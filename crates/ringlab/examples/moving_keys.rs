//! Shows keys moving as nodes come and go. Run it with `cargo run --example moving_keys`.

use ringlab::Cluster;
use ringlab::kv::Result;

const KEYS: usize = 1_000;

fn main() -> Result<()> {
    let mut cluster = Cluster::builder().nodes(["a", "b", "c"]).build()?;
    for number in 0..KEYS {
        cluster.put(format!("user:{number}"), format!("name {number}"))?;
    }
    println!("Three nodes keep three copies of {KEYS} keys.");
    show(&cluster)?;

    for name in ["d", "e"] {
        let moved = cluster.add(name)?;
        let (keys, copies) = (moved.keys, moved.copies);
        println!("Adding {name} makes it the primary of {keys} keys, and moves {copies} copies.");
        show(&cluster)?;
    }

    let primary = cluster.replicas("user:42")[0].to_owned();
    cluster.crash(&primary)?;
    assert_eq!(cluster.get("user:42")?, Some("name 42".into()));
    if let Some(route) = cluster.last_route() {
        let replicas = route.replicas.join(" and ");
        println!("When {primary} crashes, nothing moves, and {replicas} still serve user:42.");
    }

    let moved = cluster.remove(&primary)?;
    println!("Removing {primary} restores its {} copies.", moved.copies);
    show(&cluster)
}

fn show(cluster: &Cluster) -> Result<()> {
    for name in cluster.ring().names() {
        let keys = cluster.keys_on(name)?.len();
        println!("  {name} {keys:>5} {}", "#".repeat(keys * 40 / KEYS));
    }
    assert_eq!(cluster.list("user:")?.len(), KEYS, "no key is lost");
    Ok(())
}

#[test]
fn runs() -> Result<()> {
    main()
}
