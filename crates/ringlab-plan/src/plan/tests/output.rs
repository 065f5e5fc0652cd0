//! Users' text stays text in every format.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn reports_escape_keys() {
    let topology = Topology::new(Descriptor::RING, vec![Node::new("@a")]).unwrap();
    let document = locate(&topology, [&b"=1,\"2\""[..], b"<b>|\x1b\xff"])
        .unwrap()
        .document();
    assert_eq!(
        document.csv(),
        "Key,Owner\n\"'=1,\"\"2\"\"\",'@a\n<b>|\\u{1b}\\xff,'@a\n"
    );
    assert!(
        document
            .markdown(2)
            .contains(r"| \<b\>\|\\u{1b}\\xff | @a |")
    );
    assert!(
        document
            .text(1)
            .ends_with("(first 1 of 2)\n  Key     Owner\n  =1,\"2\"  @a\n")
    );
}

#[test]
fn a_key_list_says_when_it_is_not_exact() {
    let [a, b] =
        ["a", "b"].map(|name| Topology::new(Descriptor::RING, vec![Node::new(name)]).unwrap());
    for (format, key, line, is_exact) in [
        (
            MoveFormat::JsonLines,
            &b"=\n"[..],
            r#"{"key":"=\n","from":"a","to":"b"}"#,
            true,
        ),
        (
            MoveFormat::JsonLines,
            b"\xff",
            r#"{"keyHex":"ff","from":"a","to":"b"}"#,
            true,
        ),
        (MoveFormat::Csv, b"x,y", r#""x,y",a,b"#, true),
        (MoveFormat::Csv, b"=1", "'=1,a,b", false),
        (MoveFormat::Keys, b"=1", "=1", true),
        (MoveFormat::Keys, b"x\ny", r"x\ny", false),
    ] {
        let mut out = Vec::new();
        assert_eq!(
            Migration::new(&a, &b).write(key, format, &mut out),
            is_exact
        );
        assert_eq!(String::from_utf8(out).unwrap(), format!("{line}\n"));
    }
}

#[test]
fn the_summary_says_when_no_key_has_an_owner() {
    let by_address = parse("backend b\n balance source\n server a 192.0.2.1:80\n");
    let plan = run(
        plan(&by_address, &Change::default(), &Options::default()),
        &keys(9),
    );
    assert!(
        plan.summary
            .starts_with("No owner is known for 9 of 9 keys"),
        "{plan:?}"
    );
}
