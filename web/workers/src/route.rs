//! Which view is shown, and how a link names it.

use std::fmt;

/// The maximum length of [`Route::detail`].
const DETAIL_MAX: usize = 64;

/// A top-level view of the dashboard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum View {
    /// The simulated cluster.
    #[default]
    Cluster,
    /// Migration planning.
    Plan,
    /// Placement algorithms side by side.
    Compare,
    /// The course's contents, and the marking of homework.
    Learn,
    /// The real cluster behind the server that serves the page.
    Live,
}

impl View {
    /// Returns the views that this page offers, in navigation order. The first is the default.
    #[must_use]
    pub fn available() -> &'static [Self] {
        let all = &[
            Self::Live,
            Self::Cluster,
            Self::Plan,
            Self::Compare,
            Self::Learn,
        ];
        if server_url().is_some() {
            all
        } else {
            &all[1..]
        }
    }

    /// Returns the view's name in the navigation bar.
    #[must_use]
    pub const fn title(self) -> &'static str {
        match self {
            Self::Cluster => "Cluster",
            Self::Plan => "Plan",
            Self::Compare => "Compare",
            Self::Learn => "Learn",
            Self::Live => "Live",
        }
    }

    /// Returns whether the view shows the plan, so that its link holds that too.
    #[must_use]
    pub const fn has_plan(self) -> bool {
        matches!(self, Self::Plan | Self::Compare)
    }

    /// Returns the view's name in links and element ids.
    #[must_use]
    pub fn slug(self) -> String {
        self.title().to_ascii_lowercase()
    }
}

/// Returns the relative URL of the Ringlab server that serves this page, if one does.
pub fn server_url() -> Option<String> {
    // Native tests have no document.
    if !cfg!(target_arch = "wasm32") {
        return None;
    }
    // Nor has the worker, which reads the views of the links that it marks.
    let meta = web_sys::window()?
        .document()?
        .query_selector("meta[name=ringlab-live]");
    meta.ok()??.get_attribute("content")
}

/// A view and a place within it, written as `plan` or `learn/challenges`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Route {
    /// The visible view.
    pub view: View,
    /// A place that the view defines, in lowercase letters, digits and hyphens. May be empty.
    pub detail: String,
}

impl Route {
    /// Creates a route to `detail` within `view`.
    pub fn new(view: View, detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self { view, detail }
    }

    /// Parses the form that `Display` writes.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (slug, detail) = text.split_once('/').unwrap_or((text, ""));
        let view = *View::available().iter().find(|view| view.slug() == slug)?;
        let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
        (detail.len() <= DETAIL_MAX && detail.bytes().all(is_allowed))
            .then(|| Self::new(view, detail.to_owned()))
    }
}

impl fmt::Display for Route {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.detail.as_str() {
            "" => out.write_str(&self.view.slug()),
            detail => write!(out, "{}/{detail}", self.view.slug()),
        }
    }
}
