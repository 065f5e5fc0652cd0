//! Keeps the table in `docs/reference/settings.md` equal to the core's.
//! `RINGLAB_REWRITE=1` rewrites it.

use std::{env, fs};

use super::*;

const PAGE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../docs/reference/settings.md"
);
const HEADER: &str =
    "| Name | Default | Allowed | Meaning | Source of the default |\n|---|---|---|---|---|\n";

#[test]
fn the_manual_lists_every_setting() {
    let page = fs::read_to_string(PAGE).unwrap();
    let mut expected = format!("{}{HEADER}", page.split_once(HEADER).unwrap().0);
    for setting in Setting::ALL {
        let SettingEntry {
            name,
            default,
            allowed,
            description,
            ..
        } = entry(setting, &Settings::default());
        let source = setting.source();
        expected += &format!("| `{name}` | {default} | {allowed} | {description} | {source} |\n");
    }
    if env::var_os("RINGLAB_REWRITE").is_some() {
        fs::write(PAGE, expected).unwrap();
    } else {
        assert_eq!(page, expected, "run this test with RINGLAB_REWRITE=1");
    }
}
