//! Reads the address and the port from the options of `trunk serve`.

use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr};

use lexopt::{Arg, Parser, ValueExt as _};

/// The default port, as in `Trunk.toml`.
const PORT: u16 = 8080;

pub(super) struct Options {
    pub(super) address: SocketAddr,
    /// Whether there are other options than one address and a port.
    pub(super) needs_trunk: bool,
}

impl Options {
    pub(super) fn parse(args: &[OsString]) -> Result<Options, lexopt::Error> {
        let (mut host, mut port, mut needs_trunk) = (None, PORT, false);
        let mut parser = Parser::from_args(args);
        while let Some(argument) = parser.next()? {
            match argument {
                Arg::Short('a') | Arg::Long("address") if host.is_none() => {
                    host = Some(parser.value()?.parse()?);
                }
                Arg::Short('p') | Arg::Long("port") => port = parser.value()?.parse()?,
                _ => {
                    needs_trunk = true;
                    // Skips the value in `--name=value`.
                    parser.optional_value();
                }
            }
        }
        let address = SocketAddr::new(host.unwrap_or(Ipv4Addr::LOCALHOST.into()), port);
        Ok(Options {
            address,
            needs_trunk,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Options;

    #[test]
    fn reads_the_address_and_leaves_other_options_to_trunk() {
        for (line, address, needs_trunk) in [
            ("", "127.0.0.1:8080", false),
            ("--port=9000", "127.0.0.1:9000", false),
            ("-p9000", "127.0.0.1:9000", false),
            ("-p=9000", "127.0.0.1:9000", false),
            ("-a ::1 -p 80", "[::1]:80", false),
            ("-a ::1 -a 127.0.0.1", "[::1]:8080", true),
            ("--release --port 9000", "127.0.0.1:9000", true),
            ("--open=true", "127.0.0.1:8080", true),
        ] {
            let args: Vec<_> = line.split_whitespace().map(Into::into).collect();
            let options = Options::parse(&args).expect("the options are valid");
            assert_eq!(options.address.to_string(), address, "{line}");
            assert_eq!(options.needs_trunk, needs_trunk, "{line}");
        }
    }
}
