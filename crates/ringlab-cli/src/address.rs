//! Resolves host names.

use std::net::{SocketAddr, ToSocketAddrs};

use anyhow::{Context, Result, anyhow};

/// Resolves `HOST:PORT`, preferring IPv4 like the client's default URL.
pub(crate) fn resolve(address: &str) -> Result<SocketAddr> {
    address
        .to_socket_addrs()
        .map_err(|error| anyhow!("{error}; expected an address such as 127.0.0.1:3000"))?
        .min_by_key(SocketAddr::is_ipv6)
        .context("the host has no address")
}

/// Makes a static binary look up hosts only in `/etc/hosts` and DNS, which glibc has built in.
///
/// For any other source in `/etc/nsswitch.conf`, glibc loads a shared library of the machine that it
/// runs on. That can crash unless the machine has the same version of glibc.
#[cfg(all(target_env = "gnu", target_os = "linux", target_feature = "crt-static"))]
#[expect(unsafe_code, reason = "no crate wraps this function of glibc's nss.h")]
pub(crate) fn use_built_in_sources() {
    use std::ffi::{c_char, c_int};

    unsafe extern "C" {
        fn __nss_configure_lookup(database: *const c_char, sources: *const c_char) -> c_int;
    }
    // SAFETY: both arguments are static C strings, and `main` calls this before it starts a thread.
    unsafe { __nss_configure_lookup(c"hosts".as_ptr(), c"files dns".as_ptr()) };
}
