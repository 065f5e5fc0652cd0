//! Checks the options that only a server has.

mod origin;

use std::time::Duration;

use crate::{Config, Error};

const HTTP_THREADS_MAX: usize = 256;
const BUFFER_BYTES_MIN: usize = 1 << 20;
const TIMEOUT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Checks every option, the store's included.
pub(crate) fn check(config: &Config) -> Result<(), Error> {
    if let Some(problem) = access_problem(config) {
        return Err(Error::Config(problem));
    }
    config.store().check(config.peering.as_ref())?;
    let problem = if config
        .http_threads
        .is_some_and(|count| count.get() > HTTP_THREADS_MAX)
    {
        let threads = config.option_name("--http-threads", "http_threads");
        format!("{threads} must be from 1 to {HTTP_THREADS_MAX}")
    } else if config.connections_max == 0 {
        "the connection limit must be at least 1".to_owned()
    } else if config.buffer_bytes_max < BUFFER_BYTES_MIN {
        format!("the buffer limit must be at least {BUFFER_BYTES_MIN} bytes")
    } else if config.client_timeout.is_zero() || config.client_timeout > TIMEOUT_MAX {
        "the client timeout must be above zero and at most one day".to_owned()
    } else if config.idle_timeout > TIMEOUT_MAX {
        "the idle timeout must be at most one day".to_owned()
    } else {
        return Ok(());
    };
    Err(Error::Config(problem))
}

/// Returns the accepted tokens for data, for administration and for reading.
pub(crate) fn tokens(config: &Config) -> [Vec<String>; 3] {
    [
        [&config.token, &config.old_token],
        [&config.admin_token, &config.old_admin_token],
        [&config.read_token, &config.old_read_token],
    ]
    .map(|role| role.into_iter().flatten().cloned().collect())
}

fn access_problem(config: &Config) -> Option<String> {
    let is_token =
        |token: &String| !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic());
    let [data, admin, read] = tokens(config);
    let token = config.option_name("--token", "token");
    let admin_token = config.option_name("--admin-token", "admin_token");
    let read_token = config.option_name("--read-token", "read_token");
    let cors_origin = config.option_name("--cors-origin", "cors_origins");
    for (name, current, old, old_name) in [
        (
            &token,
            &config.token,
            &config.old_token,
            config.option_name("--old-token", "old_token"),
        ),
        (
            &admin_token,
            &config.admin_token,
            &config.old_admin_token,
            config.option_name("--old-admin-token", "old_admin_token"),
        ),
        (
            &read_token,
            &config.read_token,
            &config.old_read_token,
            config.option_name("--old-read-token", "old_read_token"),
        ),
    ] {
        if old.is_some() && current.is_none() {
            return Some(format!(
                "{old_name} needs {name}, which replaces it; set both"
            ));
        }
    }
    let problem = if !is_loopback(config) && config.token.is_none() {
        format!(
            "{} is reachable from other machines; set a token, or listen on 127.0.0.1",
            config.listen
        )
    } else if !data.iter().chain(&admin).chain(&read).all(is_token) {
        "a token must be one or more printable ASCII characters, without spaces".to_owned()
    } else if config.read_token.is_some() && config.token.is_none() {
        format!("{read_token} needs {token}, because without one every request may write")
    } else if read
        .iter()
        .any(|token| data.contains(token) || admin.contains(token))
    {
        format!(
            "{read_token} must differ from {token} and {admin_token}, old or new, or it could write"
        )
    } else if config.token.is_none() && config.cors_origins.iter().any(|origin| origin == "*") {
        format!(
            "{cors_origin} '*' would let every web page read and write this store; set {token}, or \
             name the origins"
        )
    } else if !is_loopback(config) && config.tls.is_none() && !config.plain_http {
        format!(
            "{} is reachable from other machines, so tokens and values would cross the network \
             unencrypted; set {}, or listen on 127.0.0.1, or set {} if something else protects that \
             network",
            config.listen,
            config.option_name("--tls-cert and --tls-key", "tls"),
            config.option_name("--plain-http", "plain_http")
        )
    } else {
        let mut origins = config.cors_origins.iter();
        format!(
            "{cors_origin} {}",
            origins.find_map(|text| origin::problem(text))?
        )
    };
    Some(problem)
}

fn is_loopback(config: &Config) -> bool {
    config.listen.ip().to_canonical().is_loopback()
}
