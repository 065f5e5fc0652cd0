//! Explains why a key file was refused, and lists the ways in which it could be read.

use ringlab_sim::internal::dataset::reader::{ReadError, Reading};

use crate::wire::keys::Remedy;

/// Words an error for the key picker, which labels the option `keyColumn` as "Key column".
pub(super) fn describe(error: &ReadError, readings: &[Reading]) -> String {
    let ReadError::Option { option, message } = error else {
        return error.to_string();
    };
    if *option == "format" && !readings.is_empty() {
        return "each line could be one key, or a key and other columns".to_owned();
    }
    let words = option.chars().flat_map(|letter| {
        let space = letter.is_uppercase().then_some(' ');
        space.into_iter().chain(letter.to_lowercase())
    });
    format!(
        "{message}; set the {} option below",
        words.collect::<String>()
    )
}

pub(super) fn remedy(reading: Reading) -> Remedy {
    let settings = reading.settings.iter();
    let phrases = settings.filter_map(|(option, value)| {
        let phrase = match (*option, value.as_str()) {
            ("format", "lines") => "each line is one key",
            ("format", _) if reading.settings.len() > 1 => return None,
            ("format", _) => "split the lines into columns",
            ("header", "true") => "the first row is a header",
            ("header", _) => "no header",
            ("encoding", "utf-8") => "take the bytes as they are",
            ("encoding", label) => return Some(format!("read as {label}")),
            ("decimal", ".") => "with a decimal point: 1,234.5",
            ("decimal", _) => "with a decimal comma: 1.234,5",
            ("trimKeys", "true") => "remove the spaces",
            ("trimKeys", _) => "keep them in the keys",
            ("keepTotals", "true") => "it is a key",
            ("keepTotals", _) => "skip totals",
            ("keepFloats", _) => "these are the real keys",
            (role, "none") => return Some(format!("no {}", role.trim_end_matches("Column"))),
            ("keyColumn", column) => return Some(format!("keys from column {column}")),
            (role, column) => {
                return Some(format!(
                    "{} from column {column}",
                    role.trim_end_matches("Column")
                ));
            }
        };
        Some(phrase.to_owned())
    });
    let mut label = Vec::from_iter(phrases).join(", ");
    if let Some(initial) = label.get_mut(..1) {
        initial.make_ascii_uppercase();
    }
    Remedy {
        label,
        first_rows: reading.first_rows,
        options: reading.options,
    }
}

#[cfg(test)]
mod tests {
    use ringlab_sim::internal::dataset::keyfile::KeyFile;
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    fn labels(text: &str) -> Vec<String> {
        let mut file = KeyFile::new("keys", None);
        let result = file.feed(text.as_bytes()).and_then(|()| file.complete());
        let readings = file.readings(&result.err().unwrap()).into_iter();
        readings.map(|reading| remedy(reading).label).collect()
    }

    #[test]
    fn each_reading_of_an_ambiguous_text_has_a_label() {
        assert_eq!(
            labels("cart|7\nfeed|2"),
            [
                "Each line is one key",
                "Keys from column 1",
                "Keys from column 2"
            ]
        );
        assert_eq!(
            labels("cart\ncart \nfeed"),
            ["Remove the spaces", "Keep them in the keys"]
        );
        let all_text = labels("first,city\nAda,Rome\nBen,Oslo");
        assert_eq!(
            all_text[2],
            "The first row is a header, keys from column city"
        );
        assert_eq!(all_text[4], "No header, keys from column 2");
    }
}
