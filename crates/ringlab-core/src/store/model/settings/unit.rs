//! Units of settings, with formatting and parsing of values.

/// The unit of a setting's numeric value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A plain number.
    Count,
    /// A duration in milliseconds.
    Milliseconds,
    /// A size in bytes.
    Bytes,
    /// A percentage.
    Percent,
    /// A rate of one in N, stored as N.
    OneIn,
    /// An index into the given option names.
    Choice(&'static [&'static str]),
}

/// Accepted suffixes, each with its base unit and multiplier.
const SUFFIXES: [(&str, Unit, u64); 10] = [
    ("ms", Unit::Milliseconds, 1),
    ("s", Unit::Milliseconds, 1_000),
    ("min", Unit::Milliseconds, 60_000),
    ("h", Unit::Milliseconds, 3_600_000),
    ("d", Unit::Milliseconds, 86_400_000),
    ("B", Unit::Bytes, 1),
    ("KiB", Unit::Bytes, 1 << 10),
    ("MiB", Unit::Bytes, 1 << 20),
    ("GiB", Unit::Bytes, 1 << 30),
    ("%", Unit::Percent, 1),
];

impl Unit {
    /// Formats `value` in a form that [`parse`](Self::parse) accepts.
    #[must_use]
    pub fn text(self, value: u64) -> String {
        match self {
            Self::Count => value.to_string(),
            Self::Milliseconds => format!("{value} ms"),
            Self::Bytes => format!("{value} B"),
            Self::Percent => format!("{value} %"),
            Self::OneIn => format!("1 in {value}"),
            Self::Choice(options) => match options.get(value as usize) {
                Some(option) => (*option).to_owned(),
                None => value.to_string(),
            },
        }
    }

    /// Parses an option name, or an integer with an optional unit suffix. A bare integer is in the
    /// base unit. Returns `None` if the text is invalid.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::internal::model::Unit;
    /// assert_eq!(Unit::Milliseconds.parse("3 h"), Some(10_800_000));
    /// assert_eq!(Unit::Bytes.parse("16MiB"), Some(16 << 20));
    /// assert_eq!(Unit::OneIn.parse("1 in 100"), Some(100));
    /// assert_eq!(Unit::Choice(&["off", "on"]).parse("on"), Some(1));
    /// assert_eq!(Unit::Count.parse("3 h"), None);
    /// ```
    #[must_use]
    pub fn parse(self, text: &str) -> Option<u64> {
        let text = text.trim();
        if let Self::Choice(options) = self {
            let index = options.iter().position(|option| *option == text)?;
            return Some(index as u64);
        }
        let text = match (self, text.strip_prefix("1 in ")) {
            (Self::OneIn, Some(denominator)) => denominator,
            _ => text,
        };
        let digits = text.bytes().take_while(u8::is_ascii_digit).count();
        let (number, suffix) = text.split_at(digits);
        let number: u64 = number.parse().ok()?;
        match suffix.trim_start() {
            "" => Some(number),
            suffix => {
                let mut suffixes = SUFFIXES.iter();
                let (_, _, multiplier) =
                    suffixes.find(|entry| (entry.0, entry.1) == (suffix, self))?;
                number.checked_mul(*multiplier)
            }
        }
    }
}
