//! Totals for the kinds of lists that teachers paste.

use super::*;

/// Takes rows of `cells > name in the link > challenge`, and returns each student's total. A row
/// without a challenge has a link that could not be judged.
fn totals(columns: &[usize], rows: &[&str]) -> Vec<String> {
    let cells = |text: &str| Vec::from_iter(text.split('|').map(str::to_owned));
    let rows = Vec::from_iter(rows.iter().map(|row| {
        let mut parts = row.split('>');
        let [row, name, challenge] = [(); 3].map(|()| parts.next().unwrap_or_default());
        Rc::new(Mark {
            cells: cells(row),
            name: name.to_owned(),
            challenge: challenge.to_owned(),
            status: (!challenge.is_empty()).then_some(Status::Solved),
            ..Mark::default()
        })
    }));
    let students = Totals::of(columns.to_vec(), &rows).students;
    students
        .iter()
        .map(|it| format!("{} {}", it.student.label, it.solved.len()))
        .collect()
}

#[test]
fn a_link_under_another_name_or_none_earns_nothing() {
    assert_eq!(
        totals(&[0], &["Zoë>Zoë>zone", "Cy>Zoë>zone", "Di>>zone"]),
        ["Zoë 1", "Cy 0", "Di 0"]
    );
    assert_eq!(totals(&[1], &["3/11/2026|Cy>Zoë>zone"]), ["Cy 0"]);
    assert_eq!(totals(&[0], &["4712>4711>zone"]), ["4712 0"]);
    assert_eq!(
        totals(&[0], &["Ann>Ann Lee>zone", "Ann Lee>Ann Lee>zone"]),
        ["Ann 0", "Ann Lee 1"]
    );
    assert_eq!(totals(&[0, 1], &["Cy|Li>Zoë Li>zone"]), ["Cy Li 0"]);
    let remark = ["Ada|>Ada>zone", "Ben|>Ben>zone", "Cy|with Zoë>Zoë>zone"];
    assert_eq!(totals(&[0], &remark), ["Ada 1", "Ben 1", "Cy 0"]);
}

#[test]
fn a_student_is_counted_once_whatever_her_links_and_other_cells() {
    let rows = [
        "3 Nov, 17:01|Zoë|7.5>Zoë>zone",
        "4 Nov, 09:30|zoë|late>ZOË>zone",
        "4 Nov, 09:31|Zoë|>Zoë>hint",
        "4 Nov, 09:32|Zoë|>>balance",
        "4 Nov, 09:33|Zoë|",
    ];
    assert_eq!(totals(&[1], &rows), ["Zoë 2"]);
    let form = ["1|Zoë>Zoë>zone", "2|Zoë>Zoë>hint"];
    assert_eq!(totals(&[1], &form), ["Zoë 2"]);
}

#[test]
fn a_student_need_not_write_her_name_as_the_teacher_does() {
    for name in ["Zoë", "zoë li", "4711", "Zoë Mei Li", "zl@example.edu"] {
        let row = format!("Li, Zoë|4711|zl@example.edu|7.5>{name}>zone");
        assert_eq!(
            totals(&[0, 1, 2], &[&row]),
            ["Li, Zoë 4711 zl@example.edu 1"],
            "{name}"
        );
    }
    let namesakes = ["Zoë|Li>Zoë>zone", "Zoë|Wu>Zoë>hint"];
    assert_eq!(totals(&[0, 1], &namesakes), ["Zoë Li 1", "Zoë Wu 1"]);
}

#[test]
fn rows_without_a_name_go_by_their_links() {
    let copied = [
        "Outlive a zone>Zoë>zone",
        "Hand a key on",
        "Fill a bigger node>Cy>balance",
        ">>hint",
    ];
    assert_eq!(totals(&[0], &copied), ["Zoë 1", "Cy 1"]);
    assert_eq!(
        totals(&[0], &["Zoë Li>Zoë>zone", "Hand a key on>Zoë>next"]),
        ["Zoë Li 2"]
    );
}
