//! Tests for parsing fuzz options and libFuzzer output.

use super::*;

fn parse_args(args: &[&str]) -> Result<Options, String> {
    let args: Vec<OsString> = args.iter().map(OsString::from).collect();
    let known = ["nginx", "redis"].map(String::from);
    parse(&args, &known).map_err(|failure| failure.to_string())
}

#[test]
fn selects_all_or_named_targets() {
    let options = parse_args(&[]).unwrap();
    assert_eq!((options.minutes, options.targets.len()), (MINUTES, 2));
    let options = parse_args(&["redis", "--minutes", "3"]).unwrap();
    assert_eq!(
        (options.minutes, options.targets),
        (3, vec!["redis".into()])
    );
    let unknown = parse_args(&["ngnix"]).unwrap_err();
    assert_eq!(unknown, "unknown target `ngnix`; choose from nginx, redis");
    assert!(parse_args(&["--minutes", "0"]).is_err());
    assert!(parse_args(&["--hours", "1"]).is_err());
}

#[test]
fn parses_run_count_and_failing_input() {
    let clean = "#12 DONE\nDone 12 runs in 1 second(s)\nstat::number_of_executed_units: 12\n";
    let report = Report::parse(clean);
    assert_eq!((report.runs, report.input), (12, None));
    let broken = "artifact_prefix='x/'; Test unit written to x/crash-1\nBase64: YQ==\n\
        stat::number_of_executed_units: 7\n";
    let report = Report::parse(broken);
    assert_eq!((report.runs, report.input), (7, Some("x/crash-1".into())));
    assert_eq!(Report::parse("it did not start"), Report::default());
}
