//! A proxy's configuration with another of that proxy's hash methods.

use super::Topology;
use super::router::{HaproxyHash, NginxMethod, Proxy};
use super::settings::Settings;
use crate::placement::PlacementError;
use crate::placement::registry::Descriptor;
use crate::placement::system::Recipe;

impl Topology {
    /// Returns the setting that gives a proxy its usual consistent hash, if it has another.
    pub(crate) fn consistent_setting(&self) -> Option<&'static str> {
        match self.proxy()? {
            Proxy::Nginx(nginx) => match nginx.method {
                NginxMethod::Consistent => None,
                NginxMethod::Plain => Some("hash ... consistent"),
                NginxMethod::IpHash => Some("hash $binary_remote_addr consistent"),
            },
            Proxy::Haproxy(haproxy) => {
                let is_default = matches!(haproxy.hash, HaproxyHash::Sdbm | HaproxyHash::Source);
                let is_usual = haproxy.is_consistent && haproxy.avalanche && is_default;
                // The variants with djb2 have names of their own.
                (!is_usual && self.name() == "haproxy").then_some("hash-type consistent")
            }
            Proxy::Twemproxy(pool) => pool.is_modula.then_some("distribution: ketama"),
            Proxy::Envoy(_) => None,
        }
    }

    /// Returns this pool once its proxy is set to use `placement`, or `None` if it cannot be. The
    /// servers and the hashed part of a request stay the same.
    pub(crate) fn switched_to(
        &self,
        placement: Descriptor,
    ) -> Option<Result<Self, PlacementError>> {
        let Recipe::Proxy(wanted) = placement.system()?.recipe() else {
            return None;
        };
        let mut proxy = self.proxy()?;
        match (&mut proxy, wanted) {
            (Proxy::Nginx(own), Proxy::Nginx(wanted)) => own.method = wanted.method,
            (Proxy::Haproxy(own), Proxy::Haproxy(wanted)) => {
                (own.is_consistent, own.avalanche) = (true, wanted.avalanche);
                if own.hash != HaproxyHash::Source {
                    own.hash = wanted.hash;
                }
            }
            (Proxy::Twemproxy(own), Proxy::Twemproxy(wanted)) => {
                // Changing only the distribution keeps the pool's hash.
                if !own.is_modula || placement.name() != self.name() {
                    own.hash = wanted.hash;
                }
                own.is_modula = false;
            }
            (Proxy::Envoy(own), Proxy::Envoy(wanted)) => own.policy = wanted.policy,
            _ => return None,
        }
        Some(Self::build(self.nodes.clone(), |nodes| proxy.build(nodes)))
    }

    pub(crate) fn proxy(&self) -> Option<Proxy> {
        match self.router.settings()? {
            Settings::Proxy(proxy) => Some(proxy),
            _ => None,
        }
    }
}
