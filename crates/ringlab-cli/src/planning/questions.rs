//! Collects what the inputs leave open, so that one error can ask all of it.

use std::fmt::Display;
use std::io;
use std::process::ExitCode;

use anyhow::Error;
use ringlab_keyfile::{ReadError, Reading};
use ringlab_plan::internal::LEAVE_OUT;
use ringlab_plan::placement::topology::{Contents, ParseOptions, TopologyError};
use ringlab_plan::plan::PlanError;
use serde_json::json;

use crate::output::Output;

/// The flags that answer a question, each with a placeholder for its value if it takes one.
const FLAGS: [(&str, &str); 18] = [
    ("--pool", "NAME"),
    ("--topic", "NAME"),
    ("--replicas", "COUNT"),
    ("--simple-strategy", ""),
    ("--haproxy-version", "VERSION"),
    ("--topology-header", "YES_OR_NO"),
    ("--partitioner", "NAME"),
    ("--key-type", "TYPE"),
    ("--format", "FORMAT"),
    ("--encoding", "NAME"),
    ("--header", "YES_OR_NO"),
    ("--key-column", "COLUMN"),
    ("--requests-column", "COLUMN"),
    ("--bytes-column", "COLUMN"),
    ("--decimal", "MARK"),
    ("--trim-keys", "YES_OR_NO"),
    ("--keep-totals", ""),
    ("--keep-floats", ""),
];

/// A flag, and its value or nothing.
type Setting = (String, String);

#[derive(Default)]
pub(crate) struct Questions {
    open: Vec<Question>,
    /// Each incomplete node of `--add`, and the same with placeholders.
    nodes: Vec<(String, String)>,
}

struct Question {
    message: String,
    /// What the command needs, with a placeholder.
    template: Option<Setting>,
    /// The possible answers, each with what it would mean.
    choices: Vec<(Vec<Setting>, String)>,
}

impl Questions {
    pub(super) const fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Adds `error` if it asks for a flag, and returns whether it does.
    pub(super) fn add_error(&mut self, error: &Error) -> bool {
        let place = error.source().map(|_| format!("{error}: "));
        asked_option(error).is_some_and(|(option, message)| {
            self.add(&place.unwrap_or_default(), option, message, Vec::new())
        })
    }

    /// Adds a question about a key file.
    pub(super) fn add_readings(&mut self, place: impl Display, error: &ReadError, all: &[Reading]) {
        let choice = |reading: &Reading| {
            let settings = reading.settings.iter().map(|(option, value)| {
                let value = match (*option, value.as_str()) {
                    ("keepTotals", "false") => return ("--skip-totals".to_owned(), String::new()),
                    ("keepFloats" | "keepTotals", _) => "",
                    ("header" | "trimKeys", "true") => "yes",
                    ("header" | "trimKeys", _) => "no",
                    (_, value) => value,
                };
                (flag(option, ""), value.to_owned())
            });
            (settings.collect(), reading.first_rows.clone())
        };
        if let ReadError::Option { option, message } = error {
            let place = format!("cannot read {place}: ");
            self.add(&place, option, message, all.iter().map(choice).collect());
        }
    }

    pub(super) fn add_node(&mut self, description: &str, problem: &str, template: String) {
        self.nodes.push((description.to_owned(), template));
        self.open.push(Question {
            message: format!("--add {description}: {problem}"),
            template: None,
            choices: Vec::new(),
        });
    }

    /// Adds a question about a topology, and gives `options` a provisional answer, with which further
    /// questions can be found. Returns `false` if `option` is not such a question.
    pub(super) fn assume(
        &mut self,
        origin: &str,
        (option, message): (&str, &str),
        file: &Contents,
        options: &mut ParseOptions,
    ) -> bool {
        let set = |flag: &str, value: &str| vec![(flag.to_owned(), value.to_owned())];
        let factors = |count: &dyn Display| {
            let factors = file
                .datacenters
                .iter()
                .map(|name| format!("{name}={count}"));
            Vec::from_iter(factors).join(",")
        };
        let (before, mut choices) = (options.clone(), Vec::new());
        let has_no_factor = options.replicas.is_none() && options.datacenters.is_empty();
        match (option, options.replicas) {
            _ if message.ends_with(LEAVE_OUT) => {}
            ("pool", _) if options.pool.is_none() => {
                let usable = file.pools.iter().find(|(_, error)| error.is_none());
                options.pool = usable.map(|(name, _)| name.clone());
            }
            ("replicas", _) if has_no_factor && file.needs_replicas => {
                if options.simple_strategy || file.datacenters.is_empty() {
                    options.replicas = Some(1);
                } else {
                    options.datacenters = vec![(file.datacenters[0].clone(), 1)];
                }
            }
            ("simple_strategy", Some(factor)) => {
                choices = vec![
                    (
                        set("--replicas", &factors(&factor)),
                        "NetworkTopologyStrategy".into(),
                    ),
                    (set("--simple-strategy", ""), "SimpleStrategy".into()),
                ];
                let first = file.datacenters.first().cloned().unwrap_or_default();
                (options.replicas, options.datacenters) = (None, vec![(first, factor)]);
            }
            ("haproxy_version", _) => options.haproxy_version = "2.6".parse().ok(),
            ("topology_header", _) => {
                choices = vec![
                    (set("--topology-header", "yes"), "a heading".into()),
                    (set("--topology-header", "no"), "a node".into()),
                ];
                options.topology_header = Some(true);
            }
            _ => {}
        }
        if *options == before {
            return false;
        }
        self.add(&format!("{origin}: "), option, message, choices);
        if !options.datacenters.is_empty()
            && matches!(option, "replicas" | "simple_strategy")
            && let Some(question) = self.open.last_mut()
        {
            question.template = set("--replicas", &factors(&"COUNT")).pop();
        }
        true
    }

    fn add(
        &mut self,
        place: &str,
        option: &str,
        message: &str,
        choices: Vec<(Vec<Setting>, String)>,
    ) -> bool {
        let flag = flag(option, message);
        let value = FLAGS
            .iter()
            .find(|(known, _)| *known == flag)
            .map(|it| it.1);
        let Some(value) = value.filter(|_| !message.ends_with(LEAVE_OUT)) else {
            return false;
        };
        let mut templates = self.open.iter().flat_map(|question| &question.template);
        if !templates.any(|(asked, _)| *asked == flag) {
            self.open.push(Question {
                message: format!("{place}{message}; set {flag}"),
                template: Some((flag, value.to_owned())),
                choices,
            });
        }
        true
    }

    /// Prints the questions as one error. A single choice between readings gets a whole command for each.
    pub(super) fn ask(&self, output: Output) -> ExitCode {
        let is_one_choice = matches!(&self.open[..], [only] if !only.choices.is_empty());
        let mut lines = Vec::new();
        for question in &self.open {
            lines.push(format!("error: {}", question.message));
            for (settings, meaning) in &question.choices {
                let answer = if is_one_choice {
                    self.command(settings)
                } else {
                    join(&Vec::from_iter(words(settings)))
                };
                lines.extend([format!("  For {meaning}:"), format!("    {answer}")]);
            }
        }
        let templates = self.open.iter().filter_map(|it| it.template.clone());
        let command = self.command(&Vec::from_iter(templates));
        if !is_one_choice {
            lines.push("Fill in the words in capitals, and run:".to_owned());
            lines.push(format!("    {command}"));
        }
        let messages = Vec::from_iter(self.open.iter().map(|it| it.message.as_str()));
        let choices = self.open.iter().flat_map(|question| &question.choices);
        let choices = choices.map(|(settings, meaning)| {
            json!({ "flags": Vec::from_iter(words(settings)), "meaning": meaning })
        });
        let error = json!({
            "code": ringlab_client::ApiError::FAILED,
            "message": messages.join("\n"),
            "may_be_stored": false,
            "choices": Vec::from_iter(choices),
            "command": command,
        });
        let document = json!({ "error": error });
        output.write(io::stderr(), &document, &lines).ok();
        ExitCode::FAILURE
    }

    /// Returns this process's command line, with `settings` in place of any that it has for their flags.
    fn command(&self, settings: &[Setting]) -> String {
        let given = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
        let mut given = given.flat_map(|word| match word.split_once('=') {
            Some((flag, value)) if flag.starts_with("--") => vec![flag.into(), value.into()],
            _ => vec![word],
        });
        let mut command = Vec::new();
        while let Some(word) = given.next() {
            let is_replaced = settings
                .iter()
                .any(|(flag, value)| *flag == word && !value.is_empty());
            match word.as_str() {
                "--" => {
                    command.extend(words(settings).chain([word]).chain(given));
                    return join(&command);
                }
                _ if is_replaced => _ = given.next(),
                // The URL may have a password.
                "--from" => {
                    command.extend([word].into_iter().chain(given.next().map(|_| "URL".into())))
                }
                "--add" => {
                    let node = given.next().unwrap_or_default();
                    let completed = self
                        .nodes
                        .iter()
                        .find(|(incomplete, _)| *incomplete == node);
                    command.extend([word, completed.map_or(node, |(_, it)| it.clone())]);
                }
                _ => command.push(word),
            }
        }
        command.extend(words(settings));
        join(&command)
    }
}

fn words(settings: &[Setting]) -> impl Iterator<Item = String> {
    let words = settings.iter().flat_map(|(flag, value)| [flag, value]);
    words.filter(|word| !word.is_empty()).cloned()
}

fn join(words: &[String]) -> String {
    let quoter = shlex::Quoter::new().allow_nul(true);
    quoter
        .join(words.iter().map(String::as_str))
        .unwrap_or_default()
}

/// Returns the option that an error of the libraries names, and its message.
pub(super) fn asked_option(error: &Error) -> Option<(&'static str, &str)> {
    match (
        error.downcast_ref(),
        error.downcast_ref(),
        error.downcast_ref(),
    ) {
        (Some(ReadError::Option { option, message }), ..)
        | (_, Some(TopologyError::Option { option, message }), _)
        | (.., Some(PlanError::Option { option, message })) => Some((option, message)),
        _ => None,
    }
}

/// The libraries name options by their fields, which a user of the command has never seen.
pub(super) fn flag(option: &str, message: &str) -> String {
    match option {
        "pool" if message.contains("topic") => "--topic".to_owned(),
        option => format!("--{}", heck::AsKebabCase(option)),
    }
}
