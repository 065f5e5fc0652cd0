//! Runs the `console` blocks of a manual page, in order, in one shell. Requires curl.

mod real_services;

use std::fs;
use std::path::Path;

use crate::support::{Server, files};

const PAGE: &str = include_str!("../../../../docs/reference/server.md");
pub(crate) const OPERATIONS: &str = include_str!("../../../../docs/operations/deploying.md");
pub(crate) const BACKUPS: &str = include_str!("../../../../docs/operations/backups.md");
const SEPARATOR: &str = "--- next example ---";

#[test]
fn server_examples_print_what_the_page_shows() {
    check_examples(PAGE, &Server::start(&[]));
}

#[test]
fn planning_examples_print_what_the_page_shows() {
    let workspace = Server::new(&[]);
    for file in files(Path::new("../../docs/examples")) {
        fs::copy(&file, workspace.path("").join(file.file_name().unwrap())).unwrap();
    }
    check_examples(
        include_str!("../../../../docs/guides/planning.md"),
        &workspace,
    );
}

#[test]
fn operations_examples_print_what_the_page_shows() {
    check_examples(OPERATIONS, &Server::start(&[]));
}

#[test]
fn backup_examples_print_what_the_page_shows() {
    check_examples(BACKUPS, &Server::start(&[]));
}

#[test]
fn the_documented_backup_restores_keys_and_settings_in_a_new_cluster() {
    let old = Server::start(&[]);
    old.fill(0..10, "value");
    let changes = [
        "n=2",
        "hint-lifetime=90min",
        "filter-one-in=7",
        "hedge-percentile=95",
    ];
    old.ok(&[&["settings"][..], &changes].concat());
    old.shell(&commands(block(BACKUPS, "> settings.json")));
    let new = Server::start(&["--set=siblings-max=7,merge=last-writer-wins"]);
    for name in ["settings.json", "backup.ndjson"] {
        fs::copy(old.path(name), new.path(name)).unwrap();
    }
    new.shell(&commands(block(BACKUPS, "--load")));
    assert_eq!(new.ok(&["settings"]), old.ok(&["settings"]));
    assert_eq!(new.contents(), old.contents());
}

/// Returns the contents of the code block that contains `text`.
pub(crate) fn block<'a>(page: &'a str, text: &str) -> &'a str {
    let mut blocks = page.split("```").skip(1).step_by(2);
    let block = blocks.find(|block| block.contains(text)).expect(text);
    block.split_once('\n').unwrap().1
}

/// Returns the commands of a `console` block as a script.
fn commands(block: &str) -> String {
    let commands = block.lines().filter_map(|line| line.strip_prefix("$ "));
    commands.collect::<Vec<_>>().join("\n")
}

fn check_examples(page: &str, server: &Server) {
    let blocks = page
        .split("```console")
        .skip(1)
        .map(|rest| rest.split_once("```").unwrap().0);
    let examples: Vec<_> = blocks
        .flat_map(|block| block.split("\n$ ").skip(1))
        .map(|example| example.split_once('\n').unwrap_or((example, "")))
        .collect();
    let commands: Vec<_> = examples.iter().map(|(command, _)| *command).collect();
    let script = commands
        .join(&format!("\necho {SEPARATOR}\n"))
        .replace("localhost:3000", &server.url);
    let output = server
        .command("sh")
        .arg("-c")
        .arg(format!("exec 2>&1\n{script}"))
        .output()
        .unwrap();
    let output = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.split(SEPARATOR).count(), examples.len(), "{output}");
    for ((command, expected), actual) in examples.iter().zip(output.split(SEPARATOR)) {
        assert!(
            matches(&words(expected), &words(actual)),
            "$ {command}{actual}\nexpected:\n{expected}"
        );
    }
}

#[test]
fn every_server_option_has_an_environment_variable() {
    let help = Server::new(&[]).ok(&["serve", "--help"]);
    for flag in help
        .split_whitespace()
        .filter(|word| word.starts_with("--") && *word != "--help")
    {
        let variable = flag[2..].to_uppercase().replace('-', "_");
        assert!(help.contains(&format!("RINGLAB_{variable}")), "{flag}");
    }
}

fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Compares `text` with a pattern in which `...` stands for anything.
fn matches(pattern: &str, text: &str) -> bool {
    let Some((literal, pattern)) = pattern.split_once("...") else {
        return pattern == text;
    };
    text.strip_prefix(literal).is_some_and(|text| {
        (0..=text.len())
            .filter_map(|start| text.get(start..))
            .any(|rest| matches(pattern, rest))
    })
}
