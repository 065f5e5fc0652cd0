//! Locates the repository and creates commands that run in it with the pinned tools on `PATH`.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::profile::Profile;
use crate::tier::{self, Tier};

/// The repository that xtask operates on.
#[derive(Clone)]
pub(crate) struct Checkout {
    root: PathBuf,
    /// The flags for rustc that replace the caller's, as Cargo encodes them.
    rustflags: Option<String>,
    /// How much lower the scheduling priority of commands is than xtask's own.
    niceness: u8,
    /// A folder whose programs take precedence over all others.
    programs: Option<PathBuf>,
    /// Steps leave out the tests that are marked for a later tier.
    tier: Tier,
    /// The build of the dashboard, the npm package and the archive that steps test.
    profile: Profile,
}

impl Checkout {
    pub(crate) fn locate() -> Checkout {
        // Prefer the runtime value: a checkout copied with its target/ has an xtask built
        // elsewhere.
        let runtime_dir = env::var_os("CARGO_MANIFEST_DIR");
        let xtask = runtime_dir.unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
        let root = Path::new(&xtask)
            .ancestors()
            .nth(3)
            .expect("xtask is three directories below the root");
        Checkout::at(root)
    }

    pub(crate) fn at(root: &Path) -> Checkout {
        Checkout {
            root: root.to_path_buf(),
            rustflags: None,
            niceness: 0,
            programs: None,
            tier: Tier::Nightly,
            profile: Profile::Test,
        }
    }

    /// Makes builds use `flags` instead of `RUSTFLAGS`, which may select the builder's CPU.
    pub(crate) fn with_rustflags(&self, flags: &[String]) -> Checkout {
        Checkout {
            rustflags: Some(flags.join("\x1f")),
            ..self.clone()
        }
    }

    /// Makes commands run under `nice`, on Unix. At 19, they get little more than the idle CPU time.
    pub(crate) fn with_niceness(&self, niceness: u8) -> Checkout {
        Checkout {
            niceness,
            ..self.clone()
        }
    }

    /// Puts `folder` first on the `PATH` of commands.
    pub(crate) fn with_programs(&self, folder: PathBuf) -> Checkout {
        Checkout {
            programs: Some(folder),
            ..self.clone()
        }
    }

    pub(crate) fn with_tier(&self, tier: Tier) -> Checkout {
        Checkout {
            tier,
            ..self.clone()
        }
    }

    pub(crate) fn with_profile(&self, profile: Profile) -> Checkout {
        Checkout {
            profile,
            ..self.clone()
        }
    }

    pub(crate) fn profile(&self) -> Profile {
        self.profile
    }

    pub(crate) fn tier(&self) -> Tier {
        self.tier
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    pub(crate) fn path(&self, relative: &str) -> PathBuf {
        self.root.join(relative)
    }

    /// Returns the directory that pinned tools are installed in.
    pub(crate) fn tools(&self) -> PathBuf {
        self.path("target/tools")
    }

    /// Creates a command that runs in the repository root, with the pinned tools first on `PATH`.
    pub(crate) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(&program);
        if cfg!(unix) && self.niceness > 0 {
            command = Command::new("nice");
            command.arg(format!("-n{}", self.niceness)).arg(program);
        }
        command
            .current_dir(&self.root)
            .env("PATH", self.search_path())
            .env(tier::VARIABLE, self.tier.name());
        if let Some(flags) = &self.rustflags {
            command.env("CARGO_ENCODED_RUSTFLAGS", flags);
        }
        // `cargo run` describes xtask in these. The build script of `ring` watches them, so passing
        // them on would rebuild it, and its dependents, after every plain `cargo` command.
        for (name, _) in env::vars_os() {
            let text = name.to_string_lossy();
            if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
                command.env_remove(&name);
            }
        }
        command
    }

    /// Creates a command for the same cargo that launched xtask.
    pub(crate) fn cargo(&self) -> Command {
        self.command(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
    }

    /// Looks up `program` on the `PATH` used by [`Self::command`].
    pub(crate) fn find(&self, program: &str) -> Option<PathBuf> {
        let name = format!("{program}{}", env::consts::EXE_SUFFIX);
        env::split_paths(&self.search_path())
            .map(|folder| folder.join(&name))
            .find(|file| file.is_file())
    }

    fn search_path(&self) -> OsString {
        let pinned = [
            self.tools().join("bin"),
            self.tools().join("trunk/bin"),
            self.path("node_modules/.bin"),
        ];
        let inherited = env::var_os("PATH").unwrap_or_default();
        // Debian puts nutcracker in /usr/sbin, which only root has on its PATH.
        let services = [self.tools().join("valkey/bin"), "/usr/sbin".into()];
        env::join_paths(
            self.programs
                .clone()
                .into_iter()
                .chain(pinned)
                .chain(env::split_paths(&inherited))
                .chain(services),
        )
        .expect("the repository path contains no PATH separator")
    }
}
