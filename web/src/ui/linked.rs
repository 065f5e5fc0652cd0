//! The part of the view's state that a link carries, as in `cluster?simple&compare&guide=3`.
//!
//! Links are a released format: add options, but do not rename or reuse one.

use std::fmt;

use super::route::Route;
use crate::wire::challenge::Challenge;

/// The fragment that opens the cluster of a first visit.
pub(crate) const START: &str = "start";
/// More choices than any lesson has.
const STEPS_MAX: usize = 16;

/// What a link says about the page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkedView {
    pub(crate) route: Route,
    pub(crate) has_details: bool,
    pub(crate) is_comparing: bool,
    /// A bit for each topic of the guide that the user has seen.
    pub(crate) guide: u8,
    /// The challenge to judge the run by.
    pub(crate) challenge: Option<Challenge>,
    /// The choices made in the lesson that the route names.
    pub(crate) steps: Vec<usize>,
}

impl LinkedView {
    /// Reverses `Display`. An unknown route becomes the default one, and unknown options are ignored.
    pub(crate) fn parse(text: &str) -> Self {
        let (route, options) = text.split_once('?').unwrap_or((text, ""));
        let mut view = Self {
            route: Route::parse(route).unwrap_or_default(),
            has_details: true,
            ..Self::default()
        };
        for option in options.split('&') {
            match option.split_once('=').unwrap_or((option, "")) {
                ("simple", _) => view.has_details = false,
                ("compare", _) => view.is_comparing = true,
                ("guide", seen) => view.guide = seen.parse().unwrap_or_default(),
                ("challenge", slug) => view.challenge = Challenge::from_slug(slug),
                ("steps", steps) => {
                    let steps = steps.split('.').map_while(|step| step.parse::<u8>().ok());
                    view.steps = steps.take(STEPS_MAX).map(usize::from).collect();
                }
                _ => {}
            }
        }
        view
    }
}

impl fmt::Display for LinkedView {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps: Vec<_> = self.steps.iter().map(usize::to_string).collect();
        let options = [
            (!self.has_details).then(|| "simple".to_owned()),
            self.is_comparing.then(|| "compare".to_owned()),
            (self.guide > 0).then(|| format!("guide={}", self.guide)),
            (self.challenge).map(|it| format!("challenge={}", it.brief().slug)),
            (!steps.is_empty()).then(|| format!("steps={}", steps.join("."))),
        ];
        write!(out, "{}", self.route)?;
        for (index, option) in options.into_iter().flatten().enumerate() {
            write!(out, "{}{option}", if index == 0 { '?' } else { '&' })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn released_views_and_every_option_survive_a_round_trip() {
        for text in [
            "cluster",
            "learn/quorums?simple",
            "cluster?simple&compare&guide=3",
            "cluster?challenge=zone",
            "learn/quorums?steps=2.0.1",
        ] {
            assert_eq!(LinkedView::parse(text).to_string(), text);
        }
        let odd = LinkedView::parse("nowhere?solved&guide=x&challenge=none&steps=1.x.2");
        assert_eq!(odd.to_string(), "cluster?steps=1");
    }
}
