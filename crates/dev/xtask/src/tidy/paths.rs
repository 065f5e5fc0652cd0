//! Extracts the paths, such as `crate::ring::Ring`, that a Rust file refers to.

use proc_macro2::{Delimiter, TokenStream, TokenTree};

/// A path that occurs in the code.
pub(super) struct Reference {
    pub(super) line: usize,
    pub(super) path: String,
}

/// Lists the qualified paths in `source`, expanding `use` groups and skipping inline test modules.
///
/// Returns nothing for a file that cannot be tokenized; the compiler reports that.
pub(super) fn references(source: &str) -> Vec<Reference> {
    let mut references = Vec::new();
    collect(source.parse().unwrap_or_default(), "", &mut references);
    references
}

/// Returns `true` if `path` is `module` or an item inside it.
pub(super) fn is_within(path: &str, module: &str) -> bool {
    path.strip_prefix(module)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

fn collect(stream: TokenStream, prefix: &str, references: &mut Vec<Reference>) {
    use TokenTree::{Group, Ident, Punct};

    let tokens: Vec<_> = stream.into_iter().collect();
    let mut rest = tokens.as_slice();
    let mut path = prefix.to_owned();
    loop {
        match rest {
            [] => return,
            [Ident(keyword), Ident(name), _, tail @ ..] if keyword == "mod" && name == "tests" => {
                rest = tail;
            }
            [Ident(segment), Punct(a), Punct(b), tail @ ..]
                if a.as_char() == ':' && b.as_char() == ':' =>
            {
                path = format!("{path}{segment}::");
                rest = tail;
            }
            [token, tail @ ..] => {
                match token {
                    Group(group) if group.delimiter() == Delimiter::Brace => {
                        collect(group.stream(), &path, references)
                    }
                    Group(group) => collect(group.stream(), "", references),
                    Punct(punct) if punct.as_char() == ',' => {}
                    _ if path.is_empty() => {}
                    _ => references.push(Reference {
                        line: token.span().start().line,
                        path: format!("{path}{token}"),
                    }),
                }
                prefix.clone_into(&mut path);
                rest = tail;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(source: &str) -> Vec<String> {
        references(source)
            .iter()
            .map(|found| format!("{} {}", found.line, found.path))
            .collect()
    }

    #[test]
    fn expands_nested_groups() {
        assert_eq!(
            paths("use a::{b::{C, D},\ne::*};"),
            ["1 a::b::C", "1 a::b::D", "2 a::e::*"]
        );
    }

    #[test]
    fn finds_paths_in_expressions_and_macros() {
        assert_eq!(
            paths("fn f() { a::B { x: vec![c::d()] } }"),
            ["1 a::B", "1 c::d"]
        );
    }

    #[test]
    fn skips_comments_strings_and_tests() {
        let source = "/// a::b\nconst C: &str = \"a::b\"; mod tests { use a::b; }";
        assert!(paths(source).is_empty());
    }
}
