//! The part of the ring that is in view.

use std::borrow::Cow;
use std::rc::Rc;

use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::Token;
use serde::{Deserialize, Serialize};
use yew::Reducible;

use crate::spans::Span;

/// Narrow enough to separate millions of keys, and far above the precision of an `f64`.
const WIDTH_MIN: f64 = 1.0 / (1u64 << 28) as f64;

/// A stretch of the ring, as fractions of it. It may wrap past 1.
///
/// An *offset* is a place within the window, from 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Window {
    pub start: f64,
    pub width: f64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Move {
    /// Magnifies, keeping the offset `anchor` in place.
    Zoom {
        factor: f64,
        anchor: f64,
    },
    /// Moves by a fraction of the window.
    Pan(f64),
    Show {
        centre: f64,
        width: f64,
    },
    /// Brings a position into view.
    Reveal(f64),
    Reset,
}

impl Move {
    pub(crate) const IN: Self = Self::zoom(4.0);
    pub(crate) const OUT: Self = Self::zoom(0.25);
    pub(crate) const BACK: Self = Self::Pan(-0.25);
    pub(crate) const FORWARD: Self = Self::Pan(0.25);

    pub(crate) const fn zoom(factor: f64) -> Self {
        Self::Zoom {
            factor,
            anchor: 0.5,
        }
    }
}

impl Window {
    pub(crate) const WHOLE: Self = Self {
        start: 0.0,
        width: 1.0,
    };

    pub(crate) fn is_whole(self) -> bool {
        self.width >= 1.0
    }

    pub(crate) fn moved(self, step: Move) -> Self {
        let (position, offset, width) = match step {
            Move::Zoom { factor, anchor } => {
                (self.position_at(anchor), anchor, self.width / factor)
            }
            Move::Pan(by) => (self.position_at(by), 0.0, self.width),
            Move::Show { centre, width } => (centre, 0.5, width),
            Move::Reveal(position) => (
                position,
                self.offset_of(position).unwrap_or(0.5),
                self.width,
            ),
            Move::Reset => return Self::WHOLE,
        };
        // Zooming in and out again need not multiply to exactly 1.
        if width > 0.9999 {
            return Self::WHOLE;
        }
        let width = width.max(WIDTH_MIN);
        Self {
            start: (position - offset * width).rem_euclid(1.0),
            width,
        }
    }

    pub(crate) fn position_at(self, offset: f64) -> f64 {
        (self.start + offset * self.width).rem_euclid(1.0)
    }

    pub(crate) fn token_at(self, offset: f64) -> Token {
        Token((self.position_at(offset) * TokenRange::RING_WIDTH as f64) as u64)
    }

    /// Returns the offset of `position`, if it is in view.
    pub(crate) fn offset_of(self, position: f64) -> Option<f64> {
        Some((position - self.start).rem_euclid(1.0) / self.width).filter(|&offset| offset <= 1.0)
    }

    /// Returns the tokens in view, or `None` if they all are.
    pub(crate) fn tokens(self) -> Option<TokenRange> {
        (!self.is_whole()).then(|| TokenRange {
            after: self.token_at(0.0),
            to: self.token_at(1.0),
        })
    }

    /// Returns the visible parts of ascending `spans`, as offsets.
    pub(crate) fn clip(self, spans: &[Span]) -> Cow<'_, [Span]> {
        if self.is_whole() {
            return spans.into();
        }
        let clipped = [self.start, self.start - 1.0]
            .into_iter()
            .flat_map(|start| {
                let offset = move |position: f64| ((position - start) / self.width).clamp(0.0, 1.0);
                spans[spans.partition_point(|span| span.end <= start)..]
                    .iter()
                    .take_while(move |span| span.start < start + self.width)
                    .map(move |span| Span {
                        start: offset(span.start),
                        end: offset(span.end),
                        ..*span
                    })
            });
        clipped.collect()
    }

    /// Abbreviates the token at `offset` to the digits that matter at this zoom.
    pub(crate) fn label_at(self, offset: f64) -> String {
        let digits = 2 + (-self.width.log2() / 4.0).ceil() as usize;
        format!(
            "0x{}",
            &format!("{:016x}", self.token_at(offset).0)[..digits]
        )
    }
}

impl Default for Window {
    fn default() -> Self {
        Self::WHOLE
    }
}

impl Reducible for Window {
    type Action = Move;

    fn reduce(self: Rc<Self>, step: Move) -> Rc<Self> {
        Rc::new(self.moved(step))
    }
}
