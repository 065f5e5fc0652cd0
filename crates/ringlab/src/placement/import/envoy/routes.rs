//! The routes to a cluster, which decide what is hashed.

use super::message::{Message, field};
use super::{ImportError, Yaml};
use crate::placement::topology::router::{Dialect, Envoy, KeyPart};
use crate::placement::topology::{Hashed, LogField};

/// Each route, TCP proxy or Redis proxy, with the name of a cluster that it leads to.
#[derive(Default)]
pub(super) struct Routes<'a>(Vec<(&'a str, Route<'a>)>);

#[derive(Clone, Copy)]
enum Route<'a> {
    /// A message that may have a `hash_policy`.
    Policy(Message<'a>),
    Redis(Message<'a>),
}

#[derive(PartialEq)]
struct Rule {
    part: KeyPart,
    hashed: Hashed,
    is_redis: bool,
}

impl<'a> Routes<'a> {
    /// Records `value` if it routes to clusters, and returns whether it does.
    pub(super) fn visit(&mut self, value: &'a Yaml) -> bool {
        let is_filter = |name| {
            value
                .get("@type")
                .is_some_and(|kind| kind.text().ends_with(name))
        };
        let (target, route) = match field(value, "route") {
            _ if is_filter(".RedisProxy") => (value, Route::Redis(Message::new(value))),
            _ if is_filter(".TcpProxy") => (value, Route::Policy(Message::new(value))),
            Some(action) if value.get("match").is_some() => {
                (action, Route::Policy(Message::new(action)))
            }
            _ => return false,
        };
        self.record(target, route);
        true
    }

    fn record(&mut self, target: &'a Yaml, route: Route<'a>) {
        let weighted =
            field(target, "weighted_clusters").and_then(|weighted| weighted.get("clusters"));
        let names = weighted
            .into_iter()
            .flat_map(Yaml::children)
            .filter_map(|cluster| cluster.get("name"));
        self.0.extend(
            names
                .chain(target.get("cluster"))
                .map(|name| (name.text(), route)),
        );
        target
            .children()
            .for_each(|child| self.record(child, route));
    }

    /// Sets how `proxy` reads keys, and describes it. A policy in the cluster's own `hashing`
    /// settings overrides the routes.
    pub(super) fn key(
        &self,
        cluster: &str,
        hashing: Message<'a>,
        proxy: &mut Envoy,
        warnings: &mut Vec<String>,
    ) -> Result<Hashed, ImportError> {
        let mut routes: Vec<_> = self
            .0
            .iter()
            .filter(|(name, _)| *name == cluster)
            .map(|&(_, route)| route)
            .collect();
        if !hashing.list("hash_policy")?.is_empty() {
            routes = vec![Route::Policy(hashing)];
        }
        let (mut chosen, mut random) = (None, None);
        for route in routes {
            let (Route::Policy(message) | Route::Redis(message)) = route;
            match (rule(route, warnings)?, &chosen) {
                (None, _) => random = Some(message.start()),
                (Some(rule), Some(other)) if rule != *other => return Err(message.start().error("the routes to this cluster hash different values: keep only those with one hash_policy")),
                (rule, _) => chosen = rule,
            }
        }
        match (chosen, random) {
            (None, Some(route)) => Err(route.error("without a hash_policy on this route, Envoy picks a host at random, so keys have no owners")),
            (None, None) => {
                warnings.push("the file has no route to this cluster, so each key must be the value of the route's only hash_policy; Envoy's Redis proxy hashes differently, so include its listener".to_owned());
                Ok(Hashed::new(LogField::Missing, "the value of the route's hash_policy"))
            }
            (Some(rule), random) => {
                warnings.extend(random.map(|route| route.warning("this route has no hash_policy, so its requests go to random hosts")));
                (proxy.key, proxy.is_redis) = (rule.part, rule.is_redis);
                Ok(rule.hashed)
            }
        }
    }
}

/// Returns `None` if the route does not hash.
fn rule(route: Route<'_>, warnings: &mut Vec<String>) -> Result<Option<Rule>, ImportError> {
    let (part, hashed) = match route {
        Route::Redis(filter) => redis(filter)?,
        Route::Policy(action) => match action.list("hash_policy")?[..] {
            [] => return Ok(None),
            [only] => policy(only)?,
            [first, second, ..] if first.text("terminal")? == Some("true") => {
                let warning = second.start().warning("requests that lack the first policy's value are hashed by this one, which is not modelled");
                warnings.extend((!warnings.contains(&warning)).then_some(warning));
                policy(first)?
            }
            [_, second, ..] => return Err(second.start().error("Envoy combines the hashes of several policies, which one key cannot stand for: keep one hash_policy")),
        },
    };
    Ok(Some(Rule {
        part,
        hashed,
        is_redis: matches!(route, Route::Redis(_)),
    }))
}

fn redis(filter: Message<'_>) -> Result<(KeyPart, Hashed), ImportError> {
    let prefixes = filter.child("prefix_routes")?;
    for route in prefixes
        .list("routes")?
        .into_iter()
        .chain([prefixes.child("catch_all_route")?])
    {
        for name in ["remove_prefix", "key_formatter"] {
            if let Some(value) = route.word(name)?.filter(|value| value.text != "false") {
                return Err(value.error(format!(
                    "{name} changes the key before it is hashed: remove it and use the changed keys"
                )));
            }
        }
    }
    Ok(
        match filter.child("settings")?.text("enable_hashtagging")? {
            Some("true") => (KeyPart::HashTag, Hashed::key(Some(*b"{}"))),
            _ => (KeyPart::Whole, Hashed::key(None)),
        },
    )
}

fn policy(policy: Message<'_>) -> Result<(KeyPart, Hashed), ImportError> {
    let (header, value) = (policy.child("header")?, |what: String| {
        Hashed::new(LogField::Missing, format!("the value of {what}"))
    });
    if let Some(rewrite) = header.word("regex_rewrite")? {
        return Err(rewrite.error("regex_rewrite changes the header before it is hashed: remove it and use the rewritten values as keys"));
    }
    let by_source = policy.word("source_ip")?.is_some()
        || policy.child("connection_properties")?.text("source_ip")? == Some("true");
    Ok(if let Some(name) = header.text("header_name")? {
        match name {
            ":path" => (
                KeyPart::path(true),
                Hashed::new(LogField::Uri, "the URI's path and query"),
            ),
            _ => (KeyPart::Whole, value(format!("the header {name}"))),
        }
    } else if let Some(name) = policy.child("query_parameter")?.text("name")? {
        (
            KeyPart::Parameter(name.to_owned(), Dialect::Envoy),
            Hashed::new(LogField::Uri, format!("the URI's parameter {name:?}")),
        )
    } else if let Some(name) = policy.child("cookie")?.text("name")? {
        (KeyPart::Whole, value(format!("the cookie {name}")))
    } else if by_source {
        (KeyPart::AddressText, Hashed::client())
    } else {
        return Err(policy.start().error("this hash_policy is not supported: expected header, cookie, query_parameter or source_ip"));
    })
}
