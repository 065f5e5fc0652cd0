//! Explains why a key file was refused, and lists the ways in which it could be read.

use ringlab_sim::internal::dataset::loading::ImportError;
use ringlab_sim::internal::dataset::reader::{Options, ReadError, Report, Syntax};

/// Words an error for the key picker, which labels the option `keyColumn` as "Key column".
pub(super) fn describe(error: &ReadError, report: &Report) -> String {
    let ReadError::Option { option, message } = error else {
        return error.to_string();
    };
    if report.possible_columns.is_some() {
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

/// Returns the [remedies](crate::wire::keys::Reading::remedies) for a file that was read with `options`.
pub(super) fn remedies(
    error: &ReadError,
    report: &Report,
    options: &Options,
) -> Vec<(String, Options)> {
    let offer = |text: &str, change: &dyn Fn(&mut Options)| {
        let mut options = options.clone();
        change(&mut options);
        (text.to_owned(), options)
    };
    let encoding = |text, label: &str| offer(text, &|it| it.encoding = Some(label.to_owned()));
    let decimal = |text, mark| offer(text, &|it| it.decimal = Some(mark));
    let format = |text, syntax| offer(text, &|it| it.format = Some(syntax));
    if let Some((syntax, first_line)) = &report.possible_columns {
        let columns = match &first_line[..] {
            [_, count] if count.parse::<u64>().is_ok() => {
                offer("A key, then its number of requests", &|it| {
                    (it.format, it.requests_column) = (Some(*syntax), Some("2".to_owned()));
                })
            }
            _ => format("Split the lines into columns", *syntax),
        };
        return vec![format("Each line is one key", Syntax::Lines), columns];
    }
    match error {
        ReadError::Option {
            option: "encoding", ..
        } => vec![
            encoding("Take the bytes as they are", "utf-8"),
            encoding("Read as Windows-1252", "windows-1252"),
        ],
        ReadError::Option {
            option: "decimal", ..
        } => vec![
            decimal("With a decimal point: 1,234.5", '.'),
            decimal("With a decimal comma: 1.234,5", ','),
        ],
        ReadError::Option {
            option: "trimKeys", ..
        } => vec![
            offer("Remove the spaces", &|it| it.trim_keys = Some(true)),
            offer("Keep them in the keys", &|it| it.trim_keys = Some(false)),
        ],
        ReadError::Option {
            option: "keepFloats",
            ..
        } => vec![offer("These are the real keys", &|it| {
            it.keep_floats = true
        })],
        ReadError::Import(ImportError::NotText { .. }) => vec![
            encoding("Read as UTF-16LE", "utf-16le"),
            encoding("Read as UTF-16BE", "utf-16be"),
        ],
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use ringlab_sim::internal::dataset::keyfile::KeyFile;
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    /// Returns the number of keys and of requests under each remedy for `text`.
    fn readings(text: &str) -> Vec<(u64, u64)> {
        let read = |options| {
            let mut file = KeyFile::with_options("keys", None, options);
            let loader = file.feed(text.as_bytes()).and_then(|()| file.complete());
            (loader.map(|it| it.finish().keyspace.total()), file)
        };
        let (total, file) = read(Options::default());
        let remedies = remedies(&total.unwrap_err(), file.report(), &Options::default());
        let totals = remedies.into_iter().map(|(_, it)| read(it).0.unwrap());
        totals.map(|total| (total.keys, total.requests)).collect()
    }

    #[test]
    fn each_reading_of_an_ambiguous_text_loads() {
        assert_eq!(readings("Order 1\nOrder 2\nOrder 3"), [(3, 3), (1, 6)]);
        assert_eq!(readings("cart|7\nfeed|2"), [(2, 2), (2, 9)]);
        assert_eq!(readings("cart\nfeed,7\nuser"), [(3, 3), (3, 9)]);
        assert_eq!(readings("cart\ncart \nfeed"), [(2, 3), (3, 3)]);
        assert_eq!(readings("id,hits\n1001.0,5"), [(1, 5)]);
        assert_eq!(readings("key,hits\na,1.200"), [(1, 1), (1, 1_200)]);
    }
}
