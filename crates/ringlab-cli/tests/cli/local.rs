//! The commands that need no server. `packaging/test` tries `dashboard` in a build that has one.

use std::fs;

use crate::support::Server;

#[test]
fn bash_completes_commands_and_options() {
    let workspace = Server::new(&[]);
    let script = workspace.ok(&["completions", "bash"]);
    let complete = |words: &str, last: usize| {
        let call = format!(
            "COMP_WORDS=({words}); COMP_CWORD={last}
            _ringlab ringlab ${{COMP_WORDS[{last}]}} ${{COMP_WORDS[{last} - 1]}}
            echo ${{COMPREPLY[@]}}"
        );
        fs::write(workspace.path("try.bash"), format!("{script}\n{call}")).unwrap();
        workspace.shell("bash try.bash")
    };
    assert_eq!(complete("ringlab dash", 1), "dashboard\n");
    assert_eq!(complete("ringlab serve --tls-c", 2), "--tls-cert\n");
    workspace.fails(&["completions", "tcsh"], 2, "zsh");
}

#[test]
fn man_pages_describe_each_command() {
    let workspace = Server::new(&[]);
    workspace.ok(&["man", "man/man1"]);
    let page = |name| fs::read_to_string(workspace.path("man/man1").join(name)).unwrap();
    assert!(page("ringlab.1").contains("Exit status"));
    assert!(page("ringlab-serve.1").contains("RINGLAB_DATA"));
    assert!(page("ringlab-node-add.1").contains("weight"));
    workspace.fails(&["man", "man/man1/ringlab.1"], 1, "cannot write man pages");
}

#[test]
#[cfg(not(feature = "dashboard"))]
fn a_build_without_the_dashboard_says_how_to_get_one() {
    let workspace = Server::new(&[]);
    for option in ["--listen=127.0.0.1:0", "--out=site"] {
        // The published binary has the dashboard, and would serve it until it is stopped.
        let mut command = workspace.command(crate::support::CARGO_BINARY);
        let output = command.args(["dashboard", option]).output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{message}");
        assert!(message.contains("cargo xtask dist"), "{message}");
    }
    assert!(!workspace.path("site").exists());
}
