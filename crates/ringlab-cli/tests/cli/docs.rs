//! Runs the `console` blocks of a manual page, in order, in one shell. Requires curl.

use std::fs;
use std::path::Path;

use crate::support::{Server, files};

const PAGE: &str = include_str!("../../../../docs/server.md");
pub(crate) const OPERATIONS: &str = include_str!("../../../../docs/operations.md");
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
    check_examples(include_str!("../../../../docs/planning.md"), &workspace);
}

#[test]
fn operations_examples_print_what_the_page_shows() {
    check_examples(OPERATIONS, &Server::start(&[]));
}

#[test]
fn every_alert_names_metrics_that_exist() {
    let server = Server::start(&[]);
    server.ok(&["put", "key", "value"]);
    let (_, metrics) = server.http().send("GET", "/metrics", "").unwrap();
    let words = block(OPERATIONS, "- alert:").split(|c: char| !c.is_alphanumeric() && c != '_');
    let names: Vec<_> = words.filter(|word| word.starts_with("ringlab_")).collect();
    assert!(!names.is_empty());
    for name in names {
        let mut series = metrics
            .lines()
            .filter_map(|line| line.split_once([' ', '{']));
        assert!(series.any(|(found, _)| found == name), "{name}");
    }
}

/// Returns the code block that contains `text`.
pub(crate) fn block<'a>(page: &'a str, text: &str) -> &'a str {
    let mut blocks = page.split("```").skip(1).step_by(2);
    blocks.find(|block| block.contains(text)).expect(text)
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
fn every_server_option_is_documented() {
    let help = Server::new(&[]).ok(&["serve", "--help"]);
    for flag in help
        .split_whitespace()
        .filter(|word| word.starts_with("--") && *word != "--help")
    {
        assert!(PAGE.contains(&format!("`{flag}")), "{flag}");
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
