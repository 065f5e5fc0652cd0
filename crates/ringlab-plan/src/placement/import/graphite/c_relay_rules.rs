//! The statements of carbon-c-relay that decide which metrics reach a cluster, and by what name.

use super::super::words::Word;
use super::ImportError;
use crate::placement::topology::router::{Action, Rule};

/// The words that end a list of expressions.
const CLAUSES: [&str; 6] = ["validate", "route", "send", "stop", "into", "every"];

/// Returns the rules up to the last that sends to `cluster`, or none if no rule does.
pub(super) fn rules(
    statements: &[Vec<Word<'_>>],
    cluster: &str,
    warnings: &mut Vec<String>,
) -> Result<Vec<Rule>, ImportError> {
    let is_sent = |words: &[Word<'_>]| {
        words[0].text == "match" && targets(words).any(|target| target == cluster)
    };
    let statements: Vec<_> = statements
        .iter()
        .filter(|words| !words.is_empty())
        .collect();
    for words in statements.iter().filter(|words| words[0].text == "include") {
        warnings.push(words[0].warning("the rules of included files are not applied"));
    }
    let Some(last) = statements.iter().rposition(|words| is_sent(words)) else {
        if statements.iter().any(|words| words[0].text == "match") {
            warnings.push(format!(
                "no match rule sends to cluster {cluster:?}, so it gets none of these metrics \
                 today; they are placed as if it got all"
            ));
        }
        return Ok(Vec::new());
    };
    let mut rules = Vec::new();
    for words in &statements[..=last] {
        if let Some(clause) = words.iter().find(|word| word.text == "validate") {
            warnings.push(clause.warning("every metric is taken to pass this validation"));
        }
        let stops = words.last().is_some_and(|word| word.text == "stop")
            || words[0].text == "match" && targets(words).any(|target| target == "blackhole");
        let action = match (words[0].text, after(words, "into")) {
            ("rewrite", Some(replacement)) => Action::Rewrite(replacement),
            ("rewrite", None) => return Err(words[0].expected_after("an expression and \"into\"")),
            _ if is_sent(words) => Action::Send(after(words, "using")),
            ("match" | "aggregate", _) if stops => Action::Stop,
            _ => continue,
        };
        rules.push(Rule {
            patterns: patterns(words, warnings)?,
            action,
        });
    }
    Ok(rules)
}

/// Iterates over the names after `send to`.
fn targets<'a>(words: &[Word<'a>]) -> impl Iterator<Item = &'a str> {
    let clause = words.iter().skip_while(|word| word.text != "send");
    clause.skip(2).map(|word| word.text.trim_matches('"'))
}

fn after(words: &[Word<'_>], keyword: &str) -> Option<String> {
    let mut rest = words.iter().skip_while(|word| word.text != keyword);
    rest.nth(1).map(|word| unquote(word.text))
}

fn patterns(words: &[Word<'_>], warnings: &mut Vec<String>) -> Result<Vec<String>, ImportError> {
    let mut patterns = Vec::new();
    for word in words[1..]
        .iter()
        .take_while(|word| !CLAUSES.contains(&word.text))
    {
        let pattern = unquote(word.text);
        if pattern == "*" {
            return Ok(Vec::new());
        } else if pattern.contains("\\d") {
            warnings.push(word.warning(
                "\\d is taken for a digit, which needs a relay built with PCRE or Oniguruma; \
                 [0-9] works in all",
            ));
        }
        Rule::compile(&pattern).map_err(|message| word.error(message))?;
        patterns.push(pattern);
    }
    Ok(patterns)
}

/// In quotes, a backslash stands for the character after it.
fn unquote(word: &str) -> String {
    let Some(quoted) = word
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
    else {
        return word.to_owned();
    };
    let mut chars = quoted.chars();
    let next = || match chars.next()? {
        '\\' => chars.next(),
        char => Some(char),
    };
    std::iter::from_fn(next).collect()
}
