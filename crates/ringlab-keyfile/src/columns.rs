//! Decides which columns hold the keys, requests and bytes.

pub(super) mod composite;
pub(super) mod floats;
mod names;

pub(super) use self::names::STANDARD_NAMES;
use ringlab_plan::placement::topology::LogField;

use super::number::{self, is_number};
use super::options::needs;
use super::report::excerpt;
use super::split::Sample;
use super::{Column, Options, ReadError, Report, Role, Syntax, charset};

const PREVIEW_ROWS: usize = 5;

pub(crate) struct Mapping {
    pub(super) syntax: Syntax,
    /// The header's fields as they are in the file, or none.
    pub(super) header: Vec<String>,
    /// The most columns that a row may have.
    pub(super) width: usize,
    pub(super) key: usize,
    /// The other columns of a composite key, in order.
    pub(super) key_rest: Vec<usize>,
    /// The column of the Kafka partition in which each record was found.
    pub(super) partition: Option<usize>,
    pub(super) requests: Option<usize>,
    pub(super) bytes: Option<usize>,
    /// The bytes in the unit of the size column.
    pub(super) unit: u64,
    /// Whether the file pads its fields.
    pub(super) trims_keys: bool,
    /// Whether the options confirm keys that look like floats.
    pub(super) keeps_floats: bool,
}

impl Mapping {
    pub(super) fn column(&self, role: Role) -> Option<usize> {
        [Some(self.key), self.requests, self.bytes, self.partition][role as usize]
    }
}

/// The sample's columns, while their roles are chosen.
struct Columns<'a> {
    names: Vec<String>,
    is_named: bool,
    rows: &'a [Vec<String>],
    taken: Vec<usize>,
}

pub(super) fn map(
    sample: &Sample,
    syntax: Syntax,
    options: &Options,
    report: &mut Report,
) -> Result<Mapping, ReadError> {
    let keeps_floats = options.keep_floats || options.format == Some(Syntax::Lines);
    if options
        .decimal
        .is_some_and(|mark| mark != '.' && mark != ',')
    {
        return Err(needs("decimal", "the decimal mark is either . or ,"));
    }
    if sample.names.is_some() && options.header == Some(true) {
        report.note(format!(
            "The option header has no effect, because the format {syntax} has none."
        ));
    }
    let has_header = !sample.rows.is_empty()
        && sample.names.is_none()
        && options
            .header
            .unwrap_or_else(|| has_header(&sample.rows, syntax, options));
    let (header, rows) = sample.rows.split_at(has_header.into());
    let mut columns = Columns::new(header.first().or(sample.names.as_ref()), rows);
    report.header_line = sample.first_line.filter(|_| has_header);
    report.columns = columns
        .names
        .iter()
        .map(|name| Column {
            name: name.clone(),
            role: None,
        })
        .collect();
    report.preview = rows
        .iter()
        .take(PREVIEW_ROWS)
        .map(|row| row.iter().map(|field| excerpt(field.as_bytes())).collect())
        .collect();

    let (key_column, key_rest) = match columns.composite(syntax, options)?.as_deref() {
        Some([first, rest @ ..]) => (Some((first + 1).to_string()), rest.to_vec()),
        _ => (columns.hashed_column(syntax, options)?, Vec::new()),
    };
    let options = &Options {
        key_column,
        ..options.clone()
    };
    let has_partitions = syntax == Syntax::KafkaConsole
        || options.has_records() && !matches!(syntax, Syntax::Json | Syntax::JsonLines);
    let partition = columns.free().find(|&column| {
        let is_chosen = Role::ALL.iter().any(|&role| {
            options
                .column(role)
                .is_some_and(|choice| columns.find(role, choice) == Ok(Some(column)))
        });
        has_partitions && !is_chosen && columns.names[column].eq_ignore_ascii_case("partition")
    });
    columns.taken.extend(key_rest.iter().chain(&partition));
    let [key, requests, bytes] = columns.assign(options)?;
    let key = key.ok_or_else(|| needs("keyColumn", "the keys need a column"))?;
    let binary_keys = columns.values(key).filter(|key| key.contains('\0')).count();
    if syntax == Syntax::KafkaConsole && partition.is_none() && 2 * binary_keys > rows.len() {
        return Err(charset::binary_keys());
    }
    let is_padded = |row: &Vec<String>| {
        row.get(key)
            .is_none_or(|field| field.trim_matches(' ') != field)
    };
    let mapping = Mapping {
        syntax,
        header: header.concat(),
        width: columns
            .names
            .len()
            .max(if columns.is_named { 0 } else { Role::ALL.len() }),
        key,
        key_rest,
        partition,
        requests,
        bytes,
        unit: bytes
            .and_then(|column| names::unit(columns.names.get(column)?))
            .unwrap_or(1),
        trims_keys: syntax.delimiter().is_some()
            && 2 * sample.rows.iter().filter(|row| is_padded(row)).count() > sample.rows.len(),
        keeps_floats,
    };
    columns.describe(&mapping, options, report);
    if !keeps_floats {
        floats::check_sample(columns.values(key))?;
    }
    let counts = requests
        .into_iter()
        .chain(bytes.filter(|_| mapping.unit == 1));
    counts
        .filter(|_| options.decimal.is_none())
        .try_for_each(|column| columns.check_decimal(column, syntax))?;
    Ok(mapping)
}

fn has_header(rows: &[Vec<String>], syntax: Syntax, options: &Options) -> bool {
    let first = || rows[0].iter().map(|name| name.trim());
    let is_chosen = |name: &str| {
        Role::ALL.iter().any(|&role| {
            options
                .column(role)
                .is_some_and(|chosen| chosen.eq_ignore_ascii_case(name))
        })
    };
    let is_known = |name: &str| Role::ALL.iter().any(|role| role.rank(name).is_some());
    let body = Columns::new(None, &rows[1..]);
    let is_placeholder = |name: &str| number::is_placeholder(name.as_bytes());
    if first().any(is_number) || first().any(is_placeholder) && !first().any(is_known) {
        false
    } else if syntax == Syntax::Table || first().any(is_chosen) {
        true
    } else if first().filter(|name| !name.is_empty()).count() == 1 {
        is_lone_header(rows.iter().map(|row| {
            row.iter()
                .map(|field| field.trim())
                .find(|field| !field.is_empty())
                .unwrap_or_default()
        }))
    } else {
        first().any(is_known)
            || (0..)
                .zip(first())
                .any(|(column, name)| !name.is_empty() && body.is_numeric(column))
    }
}

/// Returns whether the first of a single column's values is its name.
pub(super) fn is_lone_header<'a>(values: impl Iterator<Item = &'a str>) -> bool {
    let mut ranks = values.map(|value| {
        Role::Key
            .rank(value)
            .filter(|_| !value.contains([',', ';', '\t', '|', '.', '-']))
    });
    match ranks.next().flatten() {
        Some(0) => true,
        first => first.is_some() && ranks.take(5).all(|rank| rank.is_none()),
    }
}

impl<'a> Columns<'a> {
    fn new(names: Option<&Vec<String>>, rows: &'a [Vec<String>]) -> Self {
        let name = |(number, name): (usize, &String)| match name.trim().trim_matches('"') {
            name if names.is_some() && !name.is_empty() => name.to_owned(),
            _ => format!("column {number}"),
        };
        // A list may give counts only for some of its keys.
        let has_counts = |row: &&Vec<String>| {
            (2..=Role::ALL.len()).contains(&row.len())
                && row[1..].iter().all(|it| number::is_number(it))
        };
        let model = match rows.first() {
            Some(first) if first.len() == 1 => rows.iter().find(has_counts).or(Some(first)),
            first => first,
        };
        let all = (1..)
            .zip(names.or(model).into_iter().flatten())
            .map(name)
            .collect();
        Self {
            names: all,
            is_named: names.is_some(),
            rows,
            taken: Vec::new(),
        }
    }

    /// Returns the chosen key column, or else the one of a log that the topology hashes.
    fn hashed_column(
        &self,
        syntax: Syntax,
        options: &Options,
    ) -> Result<Option<String>, ReadError> {
        const CLIENT: [&str; 5] = [
            "client",
            "client_ip",
            "remote_addr",
            "src",
            "downstream_remote_address",
        ];
        match (&options.key_column, &options.hashed) {
            (None, Some(hashed)) if hashed.field == LogField::Client => Ok(self
                .names
                .iter()
                .find(|name| CLIENT.contains(&name.to_lowercase().as_str()))
                .cloned()),
            (None, Some(hashed))
                if syntax == Syntax::TcpLog
                    || hashed.field == LogField::Missing && syntax == Syntax::AccessLog =>
            {
                Err(needs(
                    "keyColumn",
                    format!(
                        "the topology hashes {}, which this log does not have: give a file of \
                         those values, or choose a column that holds them",
                        hashed.description
                    ),
                ))
            }
            (chosen, _) => Ok(chosen.clone()),
        }
    }

    fn assign(&mut self, options: &Options) -> Result<[Option<usize>; 3], ReadError> {
        let mut columns = [None; 3];
        let mut roles = Role::ALL;
        roles.sort_by_key(|&role| options.column(role).is_none());
        for role in roles {
            columns[role as usize] = match options.column(role) {
                Some(choice) => self.find(role, choice)?,
                None if role == Role::Key => Some(self.guess_key()?),
                None if self.is_named => self.by_name(role)?,
                None => self.by_position(role, options)?,
            };
            self.taken.extend(columns[role as usize]);
        }
        Ok(columns)
    }

    fn find(&self, role: Role, choice: &str) -> Result<Option<usize>, ReadError> {
        let by_name = self
            .free()
            .filter(|&column| self.names[column].eq_ignore_ascii_case(choice))
            .min_by_key(|&column| self.names[column] != choice);
        match by_name.or_else(|| self.free().find(|column| choice.parse() == Ok(column + 1))) {
            None if choice != "none" => Err(needs(
                role.option(),
                format!(
                    "{choice:?} is not one of the unused columns, {}",
                    self.list(self.free())
                ),
            )),
            found => Ok(found),
        }
    }

    fn guess_key(&self) -> Result<usize, ReadError> {
        let texts: Vec<_> = self
            .free()
            .filter(|&column| !self.is_numeric(column) && self.values(column).next().is_some())
            .collect();
        let first = self.free().next().unwrap_or(0);
        let key = match (self.by_name(Role::Key)?, texts.as_slice()) {
            _ if self.free().count() <= 1 => Some(first),
            // A numeric `id` beside text may be only a row number.
            (Some(column), [_, ..])
                if self.names[column].eq_ignore_ascii_case("id") && self.is_numeric(column) =>
            {
                None
            }
            (Some(column), _) => Some(column),
            (None, &[only]) if self.is_named => Some(only),
            (None, _) if self.is_named || self.names.len() > Role::ALL.len() => None,
            (None, &[only]) => Some(only),
            (None, _) => self
                .free()
                .skip(1)
                .all(|column| self.could_count(column))
                .then_some(first),
        };
        key.ok_or_else(|| self.ambiguous(Role::Key, self.free()))
    }

    fn by_name(&self, role: Role) -> Result<Option<usize>, ReadError> {
        let rank = |column: usize| {
            role.rank(&self.names[column])
                .filter(|&rank| rank == 0 || role == Role::Key || self.could_count(column))
        };
        let Some(best) = self.free().filter_map(rank).min() else {
            return Ok(None);
        };
        let candidates: Vec<_> = self
            .free()
            .filter(|&column| rank(column) == Some(best))
            .collect();
        if best > 0 && candidates.len() > 1 {
            return Err(self.ambiguous(role, candidates));
        }
        Ok(Some(candidates[0]))
    }

    /// Without a header, the two columns besides the key are the requests and the bytes.
    fn by_position(&self, role: Role, options: &Options) -> Result<Option<usize>, ReadError> {
        // Leaving out the requests does not make their column the bytes.
        let skips_requests = options.column(Role::Requests) == Some("none");
        let column = (0..Role::ALL.len())
            .filter(|column| !self.taken.contains(column))
            .nth(skips_requests.into());
        let Some(column) = column
            .filter(|&column| self.names.len() <= Role::ALL.len() && self.could_count(column))
        else {
            return Ok(None);
        };
        let numbers: Vec<u64> = self.values(column).flat_map(str::parse).collect();
        let is_row_number = column == 0
            && numbers
                .array_windows()
                .all(|[a, b]| b.checked_sub(*a) == Some(1));
        let is_time = numbers.iter().all(|number| matches!(number, 1_400_000_000..2_000_000_000 | 1_400_000_000_000..2_000_000_000_000));
        if numbers.len() > 2 && (is_row_number || is_time) {
            return Err(needs(
                role.option(),
                format!(
                    "column {} looks like ids or times, not {}; choose it, or none",
                    column + 1,
                    role.noun()
                ),
            ));
        }
        Ok(Some(column))
    }

    /// Refuses a column in which `1.200` could as well be a fraction as a count.
    fn check_decimal(&self, column: usize, syntax: Syntax) -> Result<(), ReadError> {
        let parse = |value: &str, mark| number::parse(value.as_bytes(), mark, 1);
        let usual = if syntax == Syntax::SemicolonCsv {
            ','
        } else {
            '.'
        };
        let is_doubtful = |value: &&str| {
            parse(value, None)
                .zip(parse(value, Some(usual)))
                .is_some_and(|(grouped, fraction)| grouped != fraction)
        };
        let is_fraction =
            |value: &str| parse(value, None).is_none() && parse(value, Some(usual)).is_some();
        let is_json = matches!(syntax, Syntax::Json | Syntax::JsonLines);
        match self.values(column).find(is_doubtful) {
            Some(value)
                if is_json
                    || self.values(column).all(|value| is_doubtful(&value))
                    || self.values(column).any(is_fraction) =>
            {
                Err(needs(
                    "decimal",
                    format!("{value:?} could be a fraction, or have a thousands separator"),
                ))
            }
            _ => Ok(()),
        }
    }

    fn describe(&self, mapping: &Mapping, options: &Options, report: &mut Report) {
        for (index, column) in report.columns.iter_mut().enumerate() {
            column.role = Role::ALL
                .into_iter()
                .find(|&role| mapping.column(role) == Some(index))
                .or(mapping.key_rest.contains(&index).then_some(Role::Key))
                .or((mapping.partition == Some(index)).then_some(Role::Partition));
        }
        let unused = self.list(self.free().filter(|&column| {
            self.is_numeric(column) && !names::is_unrelated(&self.names[column])
        }));
        if !unused.is_empty() && mapping.requests.is_none() && options.requests_column.is_none() {
            report.note(format!("The numbers in {unused} are not used. If they are requests or bytes, set that column."));
        }
    }

    fn free(&self) -> impl Iterator<Item = usize> {
        (0..self.names.len()).filter(|column| !self.taken.contains(column))
    }

    fn values(&self, column: usize) -> impl Iterator<Item = &str> {
        self.rows
            .iter()
            .filter_map(move |row| Some(row.get(column)?.trim()))
            .filter(|value| !value.is_empty())
    }

    fn is_numeric(&self, column: usize) -> bool {
        let known = || {
            self.values(column)
                .filter(|value| !number::is_placeholder(value.as_bytes()))
        };
        2 * known().filter(|value| is_number(value)).count() > known().count()
    }

    /// Returns `false` for a column that is plainly text. Its other faults make bad rows.
    fn could_count(&self, column: usize) -> bool {
        self.values(column).count() < 2
            || self
                .values(column)
                .any(|value| is_number(value.trim_start_matches('-')))
    }

    fn list(&self, columns: impl IntoIterator<Item = usize>) -> String {
        let names = columns
            .into_iter()
            .take(12)
            .map(|column| format!("{:?}", excerpt(self.names[column].as_bytes())));
        names.collect::<Vec<_>>().join(", ")
    }

    fn ambiguous(&self, role: Role, columns: impl IntoIterator<Item = usize>) -> ReadError {
        needs(
            role.option(),
            format!(
                "the {} could be in any of {}",
                role.noun(),
                self.list(columns)
            ),
        )
    }
}
