//! Stops a build for Windows with one error, instead of one for each Unix import.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if std::env::var_os("CARGO_CFG_UNIX").is_none() {
        println!(
            "cargo::error=`Database`, the Ringlab server and the `ringlab` command run only on Unix. On \
             Windows, build them in WSL. The other libraries, `cargo xtask serve` and `cargo xtask pack` \
             do not need them."
        );
    }
}
