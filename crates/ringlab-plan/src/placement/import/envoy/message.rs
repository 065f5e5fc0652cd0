//! Access to a Protocol Buffers message that is written as YAML or JSON.

use super::super::words::Word;
use super::{ImportError, Yaml};

/// A message. One that is absent has no fields, and reports errors at its parent.
#[derive(Clone, Copy)]
pub(super) struct Message<'a> {
    value: &'a Yaml,
    is_present: bool,
}

/// Compares field names, which may be in snake case or camel case.
fn is_named(key: &Yaml, name: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = u8> {
        name.bytes()
            .filter(|&byte| byte != b'_')
            .map(|byte| byte.to_ascii_lowercase())
    }
    letters(key.text()).eq(letters(name))
}

pub(super) fn field<'a>(value: &'a Yaml, name: &str) -> Option<&'a Yaml> {
    let mut entries = value.entries("a mapping").ok()?.iter();
    entries
        .find(|(key, _)| is_named(key, name))
        .map(|(_, value)| value)
}

impl<'a> Message<'a> {
    pub(super) const fn new(value: &'a Yaml) -> Self {
        Self {
            value,
            is_present: true,
        }
    }

    pub(super) fn start(self) -> Word<'a> {
        self.value.word()
    }

    fn entries(self) -> Result<&'a [(Yaml, Yaml)], ImportError> {
        if self.is_present {
            self.value.entries("a mapping")
        } else {
            Ok(&[])
        }
    }

    /// Rejects all fields but `known`.
    pub(super) fn only(self, known: &[&str]) -> Result<(), ImportError> {
        let unknown = self
            .entries()?
            .iter()
            .find(|(key, _)| !known.iter().any(|name| is_named(key, name)));
        unknown.map_or(Ok(()), |(key, _)| Err(key.word().unknown(known)))
    }

    /// Rejects all fields that start with `prefix` but `known`.
    pub(super) fn only_with_prefix(self, prefix: &str, known: &str) -> Result<(), ImportError> {
        let unknown = self
            .entries()?
            .iter()
            .find(|(key, _)| key.text().starts_with(prefix) && !is_named(key, known));
        unknown.map_or(Ok(()), |(key, _)| Err(key.word().unknown(&[known])))
    }

    /// Looks up a field. Before it counts as absent, misspellings and merges are ruled out.
    fn get(self, name: &str) -> Result<Option<&'a Yaml>, ImportError> {
        if let Some(value) = field(self.value, name).filter(|_| self.is_present) {
            return Ok(Some(value));
        }
        for (key, _) in self.entries()? {
            match key.text() {
                "<<" => {
                    return Err(key
                        .word()
                        .error("YAML merges are not supported: write the fields out"));
                }
                // These are valid, although they resemble other fields.
                "@type" | "minimum_ring_size" | "maximum_ring_size" => {}
                _ => key.word().check_spelling(&[name])?,
            }
        }
        Ok(None)
    }

    pub(super) fn child(self, name: &str) -> Result<Self, ImportError> {
        Ok(self.get(name)?.map_or(
            Self {
                is_present: false,
                ..self
            },
            Self::new,
        ))
    }

    pub(super) fn list(self, name: &str) -> Result<Vec<Self>, ImportError> {
        let items = self
            .get(name)?
            .map(|list| list.items("a list"))
            .transpose()?;
        Ok(items.unwrap_or_default().iter().map(Self::new).collect())
    }

    pub(super) fn word(self, name: &str) -> Result<Option<Word<'a>>, ImportError> {
        Ok(self.get(name)?.map(Yaml::word))
    }

    /// Returns a text field unless it is absent or empty.
    pub(super) fn text(self, name: &str) -> Result<Option<&'a str>, ImportError> {
        let text = self
            .get(name)?
            .map(|value| value.scalar("text"))
            .transpose()?;
        Ok(text.filter(|text| !text.is_empty()))
    }

    /// Returns a boolean field if it is true, in any of the spellings that Envoy's YAML reader takes.
    pub(super) fn flag(self, name: &str) -> Result<Option<Word<'a>>, ImportError> {
        let Some(word) = self.word(name)? else {
            return Ok(None);
        };
        match word.text.to_ascii_lowercase().as_str() {
            "true" | "yes" | "y" | "on" => Ok(Some(word)),
            "false" | "no" | "n" | "off" => Ok(None),
            _ => Err(word.expected("true or false")),
        }
    }

    /// Like [`Self::text`], for untyped metadata, in which an unquoted integer or boolean is not text.
    pub(super) fn string(self, name: &str) -> Result<Option<&'a str>, ImportError> {
        match self.get(name)?.filter(|value| value.is_verbatim) {
            Some(value)
                if value.text().parse::<i32>().is_ok() || value.text().parse::<bool>().is_ok() =>
            {
                Ok(None)
            }
            Some(value) if value.text().parse::<f64>().is_ok_and(f64::is_finite) => {
                value.expected("text in quotes, because Envoy ignores a number here")
            }
            _ => self.text(name),
        }
    }

    pub(super) fn required(self, name: &str) -> Result<Word<'a>, ImportError> {
        let value = self
            .get(name)?
            .ok_or_else(|| self.start().error(format!("expected a field {name:?}")))?;
        value.scalar("a single value").map(|_| value.word())
    }

    /// Parses a number, which may be wrapped as `{ value: 5 }`.
    pub(super) fn number<N: std::str::FromStr>(
        self,
        name: &str,
        default: N,
    ) -> Result<N, ImportError> {
        self.get(name)?.map_or(Ok(default), |number| {
            number
                .get("value")
                .unwrap_or(number)
                .word()
                .number("a number in range")
        })
    }
}
