//! This test changes the working directory and the user, so it has a process to itself.
#![cfg(all(test, unix))]

use std::env;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::process::Command;

use ringlab_db::Database;

const NOBODY: u32 = 65_534;

#[tokio::test]
async fn the_error_names_a_directory_above_that_may_not_be_entered() {
    let root = tempfile::tempdir().unwrap();
    let closed = root.path().canonicalize().unwrap().join("closed");
    let set_mode = |mode| fs::set_permissions(&closed, Permissions::from_mode(mode)).unwrap();
    fs::create_dir_all(closed.join("home/app")).unwrap();
    env::set_current_dir(closed.join("home/app")).unwrap();
    set_mode(0o600);
    if closed.join("home").exists() {
        // Root may enter any directory, so another user runs a copy of this test.
        fs::copy(env::current_exe().unwrap(), "test").unwrap();
        let output = Command::new("./test").uid(NOBODY).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        return;
    }
    let refused = Database::open("./data").await;
    set_mode(0o700);
    let error = refused.unwrap_err().to_string();
    let cause = format!("may not enter {};", closed.display());
    assert!(error.contains(&cause), "{error}");
    Database::open("./data").await.unwrap().close().await;
}
