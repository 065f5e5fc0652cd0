//! Tests for result counting, with shell scripts standing in for test runners.

use super::*;

fn count_script(script: &str) -> Tally {
    count(Command::new("sh").args(["-c", script])).expect("every machine has sh")
}

#[test]
fn sums_results_of_several_binaries() {
    let tally = count_script(
        "echo 'test result: ok. 3 passed; 0 failed; 0 ignored'
         echo 'test result: FAILED. 1 passed; 2 failed; 0 ignored'; exit 101",
    );
    assert_eq!(
        tally,
        Tally {
            passed: 4,
            failed: 2
        }
    );
}

#[test]
fn nonzero_exit_counts_as_one_failure() {
    let tally = count_script("echo 'test result: ok. 3 passed; 0 failed; 0 ignored'; exit 1");
    assert_eq!(
        tally,
        Tally {
            passed: 3,
            failed: 1
        }
    );
}

#[test]
fn running_no_test_is_a_failure() {
    assert_eq!(
        count_script("echo 'no tests to run!'"),
        Tally {
            passed: 0,
            failed: 1
        }
    );
}

#[test]
fn tolerates_invalid_utf8() {
    let tally =
        count_script(r"printf '\377\n'; echo 'test result: ok. 1 passed; 0 failed; 0 ignored'");
    assert_eq!(
        tally,
        Tally {
            passed: 1,
            failed: 0
        }
    );
}

#[test]
fn error_names_missing_program() {
    let failure = run(&mut Command::new("/nowhere/ringlab-nothing")).expect_err("no such file");
    assert!(failure.to_string().contains("ringlab-nothing"), "{failure}");
}
