//! Bearer tokens, and the checks that keep foreign web pages away from a loopback server.

mod cors;

use std::net::IpAddr;

use axum::http::uri::Authority;
use axum::http::{Extensions, HeaderMap, Method, header};
use subtle::ConstantTimeEq;

use self::cors::{Cors, is_key_route};
use crate::http_error::{ApiError, ApiResult, Code};
use crate::{Config, validation};

pub(crate) struct Access {
    tokens: Vec<String>,
    admin_tokens: Vec<String>,
    read_tokens: Vec<String>,
    allowed_hosts: Vec<String>,
    pub(crate) cors: Cors,
}

/// What an admitted request may do on its route. It also decides which limits apply.
#[derive(Clone, Copy, Default)]
pub(crate) enum Permission {
    #[default]
    Full,
    ReadOnly,
}

impl Permission {
    /// Returns that of an admitted request.
    pub(crate) fn of(extensions: &Extensions) -> Self {
        extensions.get().copied().unwrap_or_default()
    }

    pub(crate) const fn is_read_only(self) -> bool {
        matches!(self, Self::ReadOnly)
    }

    pub(crate) fn check_write(self) -> ApiResult<()> {
        match self {
            Self::Full => Ok(()),
            Self::ReadOnly => Err(read_only()),
        }
    }
}

impl Access {
    pub(crate) fn new(config: &Config) -> Self {
        let [tokens, mut admin_tokens, read_tokens] = validation::tokens(config);
        if admin_tokens.is_empty() {
            admin_tokens.clone_from(&tokens);
        }
        Self {
            tokens,
            admin_tokens,
            read_tokens,
            allowed_hosts: config.allowed_hosts.clone(),
            cors: Cors::new(&config.cors_origins),
        }
    }

    /// Checks a request for `route`, the pattern that its path matched.
    pub(crate) fn check(
        &self,
        method: &Method,
        route: &str,
        headers: &HeaderMap,
    ) -> ApiResult<Permission> {
        self.check_site(route, headers)?;
        let required: &[String] = match route {
            "/healthz" | "/readyz" | "/readyz/node" | "/readyz/any" | "/ui" | "/ui/"
            | "/ui/{*file}" => &[],
            "/coordinator/node" if method == Method::POST => &self.admin_tokens,
            "/coordinator/{key}" if method == Method::DELETE => &self.admin_tokens,
            _ if route.starts_with("/v1/admin/") => &self.admin_tokens,
            _ => &self.tokens,
        };
        let presents = |tokens| presents(headers, tokens);
        if required.is_empty() || presents(required) || presents(&self.admin_tokens) {
            Ok(Permission::Full)
        } else if presents(&self.tokens) {
            Err(Code::Forbidden.error("this route requires the admin token"))
        } else if presents(&self.read_tokens) {
            let may_be_read = matches!(*method, Method::GET | Method::HEAD)
                || matches!(route, "/v1/batch" | "/v1/watch");
            let is_allowed = may_be_read && is_key_route(route);
            is_allowed
                .then_some(Permission::ReadOnly)
                .ok_or_else(read_only)
        } else {
            let message = "the token is missing or wrong; send `Authorization: Bearer <token>`";
            Err(Code::Unauthorized.error(message))
        }
    }

    pub(crate) fn has_read_token(&self, headers: &HeaderMap) -> bool {
        presents(headers, &self.read_tokens)
    }

    /// A cross-site write carries a foreign `Origin`. A page that points its own domain at this
    /// machine (DNS rebinding) has a matching origin, but a foreign `Host` and no token.
    pub(crate) fn check_site(&self, route: &str, headers: &HeaderMap) -> ApiResult<()> {
        let text = |name| {
            headers
                .get(name)
                .map(|value| value.to_str().unwrap_or_default())
        };
        let host = text(header::HOST);
        if self.tokens.is_empty() && host.is_some_and(|host| !self.allows_host(host)) {
            let message = "the Host header names another site; use localhost, or add the name to \
                           the server's --allow-host";
            return Err(Code::Forbidden.error(message));
        }
        let is_own = |origin: &str| match (origin.split_once("://"), host) {
            (Some((_, origin)), Some(host)) => origin.eq_ignore_ascii_case(host),
            _ => false,
        };
        let is_allowed =
            |origin: &str| is_own(origin) || self.cors.allows(origin.as_bytes(), route);
        if text(header::ORIGIN).is_none_or(is_allowed) {
            return Ok(());
        }
        Err(Code::Forbidden.error(if is_key_route(route) {
            "requests from this Origin are not allowed; add it to the server's --cors-origin"
        } else {
            "requests from another Origin are not allowed on this route"
        }))
    }

    fn allows_host(&self, host: &str) -> bool {
        // The usual names need no parsing.
        let (name, port) = host.split_at_checked("localhost".len()).unwrap_or_default();
        let is_port = |digits: &str| digits.parse::<u16>().is_ok();
        if matches!(name, "localhost" | "127.0.0.1")
            && (port.is_empty() || port.strip_prefix(':').is_some_and(is_port))
        {
            return true;
        }
        let Ok(authority) = host.parse::<Authority>() else {
            return false;
        };
        let name = authority.host();
        let address = name.trim_matches(['[', ']']).parse::<IpAddr>();
        let matches = |allowed: &str| allowed.eq_ignore_ascii_case(name) || allowed == host;
        address.is_ok_and(|address| address.to_canonical().is_loopback())
            || matches("localhost")
            || self.allowed_hosts.iter().any(|allowed| matches(allowed))
    }
}

fn read_only() -> ApiError {
    Code::Forbidden.error("the read token can only get, list and watch keys; use another token")
}

fn presents(headers: &HeaderMap, tokens: &[String]) -> bool {
    let is_given = |token: &String| Some(token.as_bytes().ct_eq(bearer_token(headers)?.as_bytes()));
    tokens.iter().filter_map(is_given).any(bool::from)
}

fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = value.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}
