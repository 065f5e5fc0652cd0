//! This test changes the working directory, so it has a process to itself.
#![cfg(test)]

use std::{env, fs};

use ringlab_db::Database;

#[tokio::test]
async fn an_open_store_does_not_depend_on_the_working_directory() {
    let root = tempfile::tempdir().unwrap();
    let [first, second] = ["first", "other/second"].map(|name| root.path().join(name));
    for directory in [&first, &second] {
        fs::create_dir_all(directory).unwrap();
    }
    env::set_current_dir(&first).unwrap();
    let db = Database::open("../data").await.unwrap();
    db.put("before", "1").await.unwrap();

    fs::remove_dir(&first).unwrap();
    let error = Database::open("data").await.unwrap_err().to_string();
    assert!(error.contains("give an absolute path"), "{error}");
    env::set_current_dir(&second).unwrap();
    db.put("after", "2").await.unwrap();
    // The same name now means another store.
    let other = Database::open("../data").await.unwrap();
    db.put("beside", "3").await.unwrap();
    assert!(other.list("").await.unwrap().is_empty());
    tokio::join!(db.close(), other.close());

    let db = Database::open(root.path().join("data")).await.unwrap();
    assert_eq!(db.list("").await.unwrap(), ["after", "before", "beside"]);
    db.close().await;
}
