//! Decides which columns hold the keys, requests and bytes.

pub(super) mod composite;
pub(super) mod floats;
pub(super) mod header;
mod names;

pub(super) use self::names::STANDARD_NAMES;
use ringlab_plan::placement::topology::{KeyKind, LogField};

use super::number::{self, is_number};
use super::options::needs;
use super::report::excerpt;
use super::split::{Sample, logs};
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
    /// Whether the key column has HTTP request lines, whose URIs are the keys.
    pub(super) has_requests: bool,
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
    let has_header = match options.header {
        _ if sample.rows.is_empty() || sample.names.is_some() => Some(false),
        None if syntax == Syntax::Table => Some(true),
        None => header::is_header(&sample.rows, options),
        given => given,
    };
    let (header, rows) = sample.rows.split_at((has_header == Some(true)).into());
    let mut columns = Columns::new(header.first().or(sample.names.as_ref()), rows);
    report.header_line = sample.first_line.filter(|_| has_header == Some(true));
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
    if has_header.is_none() {
        let first = excerpt(rows[0].join(", ").as_bytes());
        let message = format!("the first row, {first:?}, could be a header or hold a key");
        return Err(needs("header", message));
    }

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
        let mut choices = Role::ALL.iter().filter_map(|&role| options.column(role));
        let is_chosen = choices.any(|choice| columns.find(Role::Key, choice) == Ok(Some(column)));
        has_partitions && !is_chosen && columns.names[column].eq_ignore_ascii_case("partition")
    });
    columns.taken.extend(key_rest.iter().chain(&partition));
    let [key, requests, bytes] = columns
        .assign(options)
        .inspect_err(|error| report.answers = columns.answers(error, options))?;
    let key = key.ok_or_else(|| needs("keyColumn", "the keys need a column"))?;
    let binary_keys = columns.values(key).filter(|key| key.contains('\0')).count();
    if syntax == Syntax::KafkaConsole && partition.is_none() && 2 * binary_keys > rows.len() {
        return Err(charset::binary_keys());
    }
    let is_padded = |row: &Vec<String>| {
        row.get(key)
            .is_none_or(|field| field.trim_matches(' ') != field)
    };
    let hashed = options.hashed.as_ref();
    let hashes_uris = hashed.is_none_or(|it| it.field == LogField::Uri && !options.has_records());
    let is_request = |value: &&str| logs::target(value.as_bytes()).is_some();
    let has_requests =
        hashes_uris && 2 * columns.values(key).filter(is_request).count() > rows.len();
    if has_requests {
        report.note("The key column has HTTP request lines, so the keys are their URIs.");
    }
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
        has_requests,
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

impl<'a> Columns<'a> {
    fn new(names: Option<&Vec<String>>, rows: &'a [Vec<String>]) -> Self {
        let name = |(number, name): (usize, &String)| match name.trim().trim_matches('"') {
            name if names.is_some() && !name.is_empty() => name.to_owned(),
            _ => format!("column {number}"),
        };
        // A list may give counts only for some of its keys.
        let is_wider = |row: &&Vec<String>| row.len() > 1;
        let model = rows.iter().find(is_wider).or(rows.first());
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
        let is_log = matches!(syntax, Syntax::AccessLog | Syntax::TcpLog);
        match (&options.key_column, &options.hashed) {
            (None, Some(hashed)) if is_log && hashed.field == LogField::Client => {
                Ok(Some("client".to_owned()))
            }
            (None, Some(hashed))
                if syntax == Syntax::TcpLog || is_log && hashed.field == LogField::Missing =>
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
            (None, _) if syntax == Syntax::AccessLog => Ok(Some("uri".to_owned())),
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
                None if role == Role::Key => self.only(role, self.key_candidates())?.or(Some(0)),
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

    /// Returns the columns named `key`, or else those that have values and are not named as an amount, or else all.
    fn key_candidates(&self) -> Vec<usize> {
        let is_key = |&column: &usize| Role::Key.is_named(&self.names[column]);
        let is_amount = |column: usize| {
            let is_named = |role: Role| role.is_named(&self.names[column]);
            (is_named(Role::Requests) || is_named(Role::Bytes)) && self.could_count(column)
        };
        let is_open = |&column: &usize| self.values(column).next().is_some() && !is_amount(column);
        let tests: [&dyn Fn(&usize) -> bool; 3] = [&is_key, &is_open, &|_| true];
        let mut found = tests
            .iter()
            .map(|test| Vec::from_iter(self.free().filter(test)));
        found.find(|all| !all.is_empty()).unwrap_or_default()
    }

    fn by_name(&self, role: Role) -> Result<Option<usize>, ReadError> {
        let exact = self.free().find(|&it| role.is_named(&self.names[it]));
        let fits = |&column: &usize| {
            let name = &self.names[column];
            let has_unit = role == Role::Bytes && names::unit(name).is_some();
            (role.is_mentioned(name) || has_unit) && self.is_numeric(column)
        };
        let all = exact.map_or_else(|| self.free().filter(fits).collect(), |it| vec![it]);
        self.only(role, all)
    }

    /// Returns the choices of column that could settle `error`.
    fn answers(&self, error: &ReadError, options: &Options) -> Vec<Vec<(&'static str, String)>> {
        let &ReadError::Option { option, .. } = error else {
            return Vec::new();
        };
        let label = |column: usize| match &self.names[column] {
            name if self.is_named && self.find(Role::Key, name) == Ok(Some(column)) => name.clone(),
            _ => (column + 1).to_string(),
        };
        let numeric = || self.free().filter(|&column| self.is_numeric(column));
        if option != Role::Key.option() {
            let choices = numeric().map(label).chain(["none".to_owned()]);
            return choices.map(|choice| vec![(option, choice)]).collect();
        }
        let keys = self.key_candidates();
        let mut answers = Vec::from_iter(keys.iter().map(|&key| vec![(option, label(key))]));
        match (options.kind(), &keys[..]) {
            // cqlsh prints a partition key's columns first.
            (KeyKind::Composite(key_type), _) if keys.len() > key_type.width() => {
                let leading = Vec::from_iter(keys[..key_type.width()].iter().copied().map(label));
                answers.insert(0, vec![(option, leading.join(","))]);
            }
            (_, &[key, count])
                if self.is_named
                    && self.is_numeric(count)
                    && self.by_name(Role::Requests) == Ok(None) =>
            {
                let requests = (Role::Requests.option(), label(count));
                answers.insert(0, vec![(option, label(key)), requests]);
            }
            _ => {}
        }
        answers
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
        let is_json = matches!(syntax, Syntax::Json | Syntax::JsonLines);
        match self.values(column).find(is_doubtful) {
            Some(value) if is_json || self.values(column).all(|value| is_doubtful(&value)) => {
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
        let unused = self.list(self.free().filter(|&column| self.is_numeric(column)));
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

    /// Returns the only one of `columns`, or asks which of several has `role`.
    fn only(&self, role: Role, columns: Vec<usize>) -> Result<Option<usize>, ReadError> {
        if columns.len() <= 1 {
            return Ok(columns.first().copied());
        }
        let (noun, names) = (role.noun(), self.list(columns));
        let message = format!("the {noun} could be in any of {names}");
        Err(needs(role.option(), message))
    }
}
