//! One error asks all that the inputs leave open, and its command works once it is filled in.

use super::{words, workspace};
use crate::support::Server;

const RING: &str = include_str!("../../../../ringlab-plan/vectors/planner/ring.txt");
const BACKEND: &str = " balance uri\n hash-type consistent\n server a a:80\n server b b:80\n";

/// Returns the error of a command, and the commands that it offers.
fn ask(cli: &Server, arguments: &[&str], stdin: &str) -> (String, Vec<String>) {
    let output = cli.run(arguments, stdin.as_bytes());
    assert_eq!((output.status.code(), &*output.stdout), (Some(1), &b""[..]));
    let error = String::from_utf8(output.stderr).unwrap();
    let commands = error.lines().filter_map(|line| line.strip_prefix("    "));
    let commands = commands.filter(|line| !line.starts_with("--"));
    (error.clone(), commands.map(str::to_owned).collect())
}

fn run(cli: &Server, command: &str) -> String {
    let output = cli.command("sh").args(["-c", command]).output().unwrap();
    assert!(output.status.success(), "{command}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_second_attempt_succeeds() {
    let backends = format!("backend one\n{BACKEND}backend two\n{BACKEND}");
    let cli = workspace(&[
        ("ring", RING),
        ("backends", &backends),
        ("list", "Servers\na:81\nb:81\n"),
        ("it's keys", "id,name\n7,Ann\n8,Bo\n"),
    ]);
    for (command, answers) in [
        (
            "plan --topology ring --add 192.0.2.9",
            &[
                ("east=COUNT", "east=3"),
                ("COUNT", "16"),
                ("NAME", "r1"),
                ("TYPE", "int"),
            ][..],
        ),
        (
            "locate --topology backends",
            &[("NAME", "two"), ("VERSION", "2.8")],
        ),
        (
            "plan --topology list --add=c",
            &[("YES_OR_NO", "yes"), ("PORT", "81")],
        ),
        ("plan --partitions 6", &[("NAME", "java"), ("TYPE", "long")]),
    ] {
        let (error, offered) = ask(
            &cli,
            &[words(command), vec!["--keys", "it's keys"]].concat(),
            "",
        );
        assert!(error.contains(r#"For "Ann", "Bo":"#), "{error}");
        let mut completed = offered.concat().replace("COLUMN", "id");
        for (placeholder, value) in answers {
            assert!(completed.contains(placeholder), "{error}");
            completed = completed.replace(placeholder, value);
        }
        let report = run(&cli, &completed);
        assert!(
            report.starts_with("Keys: the column \"id\", such as \"7\"\nPlacement: "),
            "{report}"
        );
    }
}

#[test]
fn a_doubtful_total_can_be_kept_or_skipped() {
    let cli = workspace(&[("keys", "key,hits\na,60\nb,70\nTotal,9\n")]);
    let (_, offered) = ask(&cli, &words("locate --nodes 3 --keys keys"), "");
    let has_total = |command: &String| run(&cli, command).contains("\n  Total ");
    assert_eq!(Vec::from_iter(offered.iter().map(has_total)), [true, false]);
}

#[test]
fn a_single_choice_has_a_whole_command_for_each_answer() {
    let cli = workspace(&[("ring", RING), ("keys", "first,city\nAda,Rome\nBo,Oslo\n")]);
    for (command, answers) in [
        ("plan --nodes 3 --keys keys", 5),
        (
            "locate --topology ring --replicas 3 --key-type text -- -a",
            2,
        ),
    ] {
        let (error, offered) = ask(&cli, &words(command), "");
        assert_eq!(offered.len(), answers, "{error}");
        offered.iter().for_each(|command| drop(run(&cli, command)));
    }
}

#[test]
fn keys_from_stdin_are_asked_about_with_the_rest() {
    let cli = workspace(&[]);
    let (error, _) = ask(&cli, &words("plan --partitions 6 --keys -"), "7\n8\n");
    assert!(
        error.contains("--partitioner NAME --key-type TYPE"),
        "{error}"
    );
}
