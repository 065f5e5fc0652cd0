//! The routes to a cluster, which decide what is hashed.

use super::message::{Message, field};
use super::rewrites::{self, Rewrites};
use super::{ImportError, Yaml};
use crate::placement::topology::router::{Dialect, Envoy, KeyPart};
use crate::placement::topology::{Hashed, LogField};

const NO_ROUTE: &str = "the file has no route to this cluster, so each key must be the value of \
                        the route's only hash_policy; Envoy's Redis proxy hashes differently, so \
                        include its listener";

#[derive(Default)]
pub(super) struct Routes<'a> {
    /// Each route, TCP proxy or Redis proxy, with the name of a cluster that it leads to.
    routes: Vec<(&'a str, Route<'a>)>,
    /// The names of the clusters that get copies of HTTP requests.
    mirrors: Vec<&'a Yaml>,
    rewrites: Rewrites<'a>,
}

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
    /// The hashed header in lower case, if it is a header.
    header: Option<String>,
    is_redis: bool,
}

impl Rule {
    const fn new(part: KeyPart, hashed: Hashed) -> Self {
        Self {
            part,
            hashed,
            header: None,
            is_redis: false,
        }
    }
}

impl<'a> Routes<'a> {
    /// Records `value` if it routes to clusters or changes requests, and returns whether it routes.
    pub(super) fn visit(&mut self, value: &'a Yaml) -> bool {
        self.rewrites.note(value);
        self.note_mirrors(value);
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
        self.rewrites.note(target);
        self.routes.extend(
            names
                .chain(target.get("cluster"))
                .map(|name| (name.text(), route)),
        );
        // The Redis proxy hashes the keys of mirrored requests too.
        let mirrors = match route {
            Route::Policy(_) => self.note_mirrors(target),
            Route::Redis(_) => None,
        };
        for child in target.children() {
            if !mirrors.is_some_and(|mirrors| std::ptr::eq(mirrors, child)) {
                self.record(child, route);
            }
        }
    }

    /// Records the clusters to which `value` mirrors requests, and returns its list of them.
    fn note_mirrors(&mut self, value: &'a Yaml) -> Option<&'a Yaml> {
        let policies = field(value, "request_mirror_policies")?;
        let clusters = policies
            .children()
            .filter_map(|policy| policy.get("cluster"));
        self.mirrors.extend(clusters);
        Some(policies)
    }

    /// Returns whether the cluster gets mirrored requests and no others.
    pub(super) fn is_only_mirror(&self, cluster: &str) -> bool {
        self.mirrors.iter().any(|name| name.text() == cluster)
            && self.routes.iter().all(|(name, _)| *name != cluster)
    }

    /// Sets how `proxy` reads keys, and describes it. A policy in one of the cluster's `own`
    /// messages overrides those of the routes.
    pub(super) fn key(
        &self,
        cluster: &str,
        own: [Message<'a>; 2],
        proxy: &mut Envoy,
        warnings: &mut Vec<String>,
    ) -> Result<Hashed, ImportError> {
        let routes = self.routes.iter().filter(|(name, _)| *name == cluster);
        let routes: Vec<_> = routes.map(|&(_, route)| route).collect();
        let mut deciding = routes.clone();
        for message in own {
            if !message.list("hash_policy")?.is_empty() {
                deciding = vec![Route::Policy(message)];
            }
        }
        if let Some(mirror) = self.mirrors.iter().find(|name| name.text() == cluster) {
            let problem = "Envoy does not apply a route's hash_policy to mirrored requests, and picks their host at random";
            if deciding.is_empty() {
                return Err(mirror.word().error(format!(
                    "{problem}, so keys have no owners here: choose the cluster of the route itself"
                )));
            }
            warnings.push(mirror.word().warning(problem));
        }
        let Some(rule) = common_rule(&deciding, warnings)? else {
            warnings.push(NO_ROUTE.to_owned());
            let description = "the value of the route's hash_policy";
            return Ok(Hashed::new(LogField::Missing, description));
        };
        for route in routes {
            if let Route::Policy(action) = route {
                rewrites::check_route(action, &rule.part, rule.header.as_deref())?;
            }
        }
        if !rule.is_redis {
            warnings.extend(self.rewrites.warnings(&rule.part, rule.header.as_deref()));
        }
        (proxy.key, proxy.is_redis) = (rule.part, rule.is_redis);
        Ok(rule.hashed)
    }
}

/// Returns the rule on which the routes that hash agree, or `None` if there are no routes.
fn common_rule(
    routes: &[Route<'_>],
    warnings: &mut Vec<String>,
) -> Result<Option<Rule>, ImportError> {
    let (mut chosen, mut random) = (None, None);
    for &route in routes {
        let (Route::Policy(message) | Route::Redis(message)) = route;
        match (rule(route, warnings)?, &chosen) {
            (None, _) => random = Some(message.start()),
            (Some(rule), Some(other)) if rule != *other => {
                return Err(message.start().error(
                    "the routes to this cluster hash different values: keep only those with one \
                     hash_policy",
                ));
            }
            (rule, _) => chosen = rule,
        }
    }
    if let Some(route) = random {
        if chosen.is_none() {
            return Err(route.error(
                "without a hash_policy on this route, Envoy picks a host at random, so keys have \
                 no owners",
            ));
        }
        let message = "this route has no hash_policy, so its requests go to random hosts";
        warnings.push(route.warning(message));
    }
    Ok(chosen)
}

/// Returns `None` if the route does not hash.
fn rule(route: Route<'_>, warnings: &mut Vec<String>) -> Result<Option<Rule>, ImportError> {
    let mut warn = |warning| warnings.extend((!warnings.contains(&warning)).then_some(warning));
    Ok(Some(match route {
        Route::Redis(filter) => {
            if let Some(route) = filter.child("prefix_routes")?.list("routes")?.first() {
                warn(route.start().warning(
                    "prefix_routes divides the keys between clusters: give only those of this one",
                ));
            }
            redis(filter)?
        }
        Route::Policy(action) => match action.list("hash_policy")?[..] {
            [] => return Ok(None),
            [only] => policy(only)?,
            [first, second, ..] if first.flag("terminal")?.is_some() => {
                warn(second.start().warning(
                    "requests that lack the first policy's value are hashed by this one, which is \
                     not modelled",
                ));
                policy(first)?
            }
            [_, second, ..] => {
                return Err(second.start().error(
                    "Envoy combines the hashes of several policies, which one key cannot stand \
                     for: keep one hash_policy",
                ));
            }
        },
    }))
}

fn redis(filter: Message<'_>) -> Result<Rule, ImportError> {
    let prefixes = filter.child("prefix_routes")?;
    let mut routes = prefixes.list("routes")?;
    routes.push(prefixes.child("catch_all_route")?);
    for route in routes {
        for (name, value) in [
            ("remove_prefix", route.flag("remove_prefix")?),
            ("key_formatter", route.word("key_formatter")?),
        ] {
            if let Some(value) = value {
                return Err(value.error(format!(
                    "{name} changes the key before it is hashed: remove it and use the changed keys"
                )));
            }
        }
    }
    let rule = match filter.child("settings")?.flag("enable_hashtagging")? {
        Some(_) => Rule::new(KeyPart::HashTag, Hashed::key(Some(*b"{}"))),
        None => Rule::new(KeyPart::Whole, Hashed::key(None)),
    };
    Ok(Rule {
        is_redis: true,
        ..rule
    })
}

fn policy(policy: Message<'_>) -> Result<Rule, ImportError> {
    let header = policy.child("header")?;
    if let Some(rewrite) = header.word("regex_rewrite")? {
        return Err(rewrite.error(
            "regex_rewrite changes the header before it is hashed: remove it and use the \
             rewritten values as keys",
        ));
    }
    let in_header = |name: &str, description: String| Rule {
        header: Some(name.to_ascii_lowercase()),
        ..Rule::new(KeyPart::Whole, Hashed::new(LogField::Missing, description))
    };
    let by_source = policy.word("source_ip")?.is_some()
        || policy
            .child("connection_properties")?
            .flag("source_ip")?
            .is_some();
    Ok(if let Some(name) = header.text("header_name")? {
        match name {
            ":path" => Rule::new(
                KeyPart::path(true),
                Hashed::new(LogField::Uri, "the URI's path and query"),
            ),
            _ => in_header(name, format!("the value of the header {name}")),
        }
    } else if let Some(name) = policy.child("query_parameter")?.text("name")? {
        Rule::new(
            KeyPart::Parameter(name.to_owned(), Dialect::Envoy),
            Hashed::new(LogField::Uri, format!("the URI's parameter {name:?}")),
        )
    } else if let Some(name) = policy.child("cookie")?.text("name")? {
        in_header("cookie", format!("the value of the cookie {name}"))
    } else if by_source {
        Rule::new(KeyPart::AddressText, Hashed::client())
    } else {
        return Err(policy.start().error(
            "this hash_policy is not supported: expected header, cookie, query_parameter or \
             source_ip",
        ));
    })
}
