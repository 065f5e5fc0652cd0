//! The index of a ring's points (virtual nodes), laid out so that a lookup reads one cache line.
//!
//! The token space is split into equal arcs, each stored in a [`Line`]. One multiplication gives a
//! token's line and its *remainder*, the approximate offset within that line. A line holds up to 15
//! points and averages eight or nine, so few overflow; their excess points go to `spilled`.
//!
//! Tokens are not stored. When remainders tie, a point's token is recomputed from its owner and its
//! entry in `indices`.

mod iter;
#[cfg(test)]
mod tests;

use std::hint::black_box;
use std::ops::Range;

use self::iter::{Clockwise, CounterClockwise};
use super::lanes::{LANES, Lanes, insert_lane, remove_lane};
use super::line::{LINE_POINTS_MAX, Line, REMAINDER_BITS};
use super::nodes::{Nodes, Point, Slot};
use crate::ring::hash::Token;
use crate::sorted::{self, SortedMap};

/// Number of lines that share one map of spilled points. Only a few of them overflow.
const LINES_PER_SPILL_MAP: usize = 256;
/// Mean points per line after a rebuild: about half full, so that few lines spill.
const LINE_MEAN: usize = 8;
/// The index grows when the mean number of points per line exceeds this.
const LINE_MEAN_MAX: usize = 9;
/// The index shrinks when the mean number of points per line falls below this.
const LINE_MEAN_MIN: usize = 3;

/// All points of a ring, sorted by token and then by node name.
#[derive(Clone, Debug)]
pub(super) struct Points {
    lines: Vec<Line>,
    /// Each point's index among its owner's virtual nodes, parallel to `lines`.
    indices: Vec<Lanes>,
    /// Points beyond the fifteenth of a line, keyed by line and sharded by [`LINES_PER_SPILL_MAP`].
    spilled: Vec<SortedMap<usize, Vec<Point>>>,
    len: usize,
    /// Number of points that share their token with an earlier point.
    shadowed: usize,
}

/// A cursor just before point `at` of a line, or after the line's last point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    line: usize,
    at: usize,
}

impl Points {
    /// Builds the index for all nodes. O(points).
    pub(super) fn build(nodes: &Nodes) -> Self {
        let len: usize = nodes
            .slots()
            .iter()
            .map(|&slot| nodes.points(slot) as usize)
            .sum();
        let lines = len.div_ceil(LINE_MEAN).max(1);
        let mut points = Self {
            lines: vec![Line::EMPTY; lines],
            indices: vec![[0; LANES]; lines],
            spilled: vec![SortedMap::new(); lines.div_ceil(LINES_PER_SPILL_MAP)],
            len,
            shadowed: 0,
        };
        let overflow = points.distribute(nodes);
        for line in 0..lines {
            if !points.lines[line].sort(&mut points.indices[line]) {
                points.sort_slow(nodes, line);
            }
        }
        for point in overflow {
            points.insert_slow(nodes, point);
        }
        points.fill_lookahead();
        points
    }

    /// Appends each point to its line, unsorted. Returns the points that did not fit.
    fn distribute(&mut self, nodes: &Nodes) -> Vec<Point> {
        let mut overflow = Vec::new();
        for &slot in nodes.slots() {
            for point in Point::of(slot, 0..nodes.points(slot)) {
                let (line, remainder) = self.split_token(nodes.token(point));
                let at = self.lines[line].len();
                if at == LINE_POINTS_MAX {
                    overflow.push(point);
                } else {
                    self.lines[line].push(remainder, slot);
                    self.indices[line][at] = point.index;
                }
            }
        }
        overflow
    }

    /// Inserts a node's points `from..to`, or rebuilds the index if the lines would become too
    /// full.
    pub(super) fn insert(&mut self, nodes: &Nodes, slot: Slot, from: u32, to: u32) {
        self.len += (to - from) as usize;
        if self.len > LINE_MEAN_MAX * self.lines.len() {
            *self = Self::build(nodes);
            return;
        }
        self.prefetch(nodes, slot, from..to);
        for point in Point::of(slot, from..to) {
            match self.insert_fast(nodes, point) {
                Some(position) => self.propagate_insert(position, slot),
                None => {
                    let position = self.insert_slow(nodes, point);
                    self.refresh_before(position);
                }
            }
        }
    }

    /// Reads the lines that updating these points will need, so that the cache misses overlap: each
    /// point's own line, the next one, and the previous two, whose lookahead usually includes it.
    fn prefetch(&self, nodes: &Nodes, slot: Slot, indices: Range<u32>) {
        let line_len = |point| {
            let (line, _) = self.split_token(nodes.token(point));
            let before = self.previous_line(line);
            let near = [
                self.next_line(line),
                line,
                before,
                self.previous_line(before),
            ];
            let lens = near.map(|line| self.lines[line].len());
            lens.iter().sum::<usize>() + usize::from(self.indices[line][0])
        };
        black_box(Point::of(slot, indices).map(line_len).sum::<usize>());
    }

    /// Removes a node's points `from..to`, which must still be in `nodes`. Call `shrink` after
    /// updating `nodes`.
    pub(super) fn remove(&mut self, nodes: &Nodes, slot: Slot, from: u32, to: u32) {
        self.len -= (to - from) as usize;
        if self.len == 0 {
            *self = Self::default();
            return;
        }
        self.prefetch(nodes, slot, from..to);
        for point in Point::of(slot, from..to) {
            match self.remove_fast(nodes, point) {
                Some(position) => self.propagate_remove(position),
                None => {
                    let position = self.remove_slow(nodes, point);
                    self.refresh_before(position);
                }
            }
        }
    }

    /// Rebuilds the index with fewer lines if it has become sparse.
    pub(super) fn shrink(&mut self, nodes: &Nodes) {
        if self.len < LINE_MEAN_MIN * self.lines.len() && self.lines.len() > 1 {
            *self = Self::build(nodes);
        }
    }

    /// Returns the token's owner and the following owners stored in the same line. The slice is
    /// empty if the remainder ties with a point.
    #[inline]
    pub(super) fn owners(&self, token: Token) -> &[Slot] {
        let probe = self.probe(token);
        probe.map_or(&[], |(line, at)| line.owners_from(at))
    }

    /// Reads each token's line ahead of the lookups, so that the cache misses overlap.
    #[inline]
    pub(super) fn prefetch_owners(&self, tokens: &[Token]) {
        let first = |&token: &Token| {
            let (line, _) = self.split_token(token);
            u32::from(self.lines[line].owner(0))
        };
        black_box(tokens.iter().map(first).fold(0, u32::wrapping_add));
    }

    /// Returns the first `N` distinct entries of [`Self::owners`]. If there are too few, the result
    /// is `None` or contains [`NO_SLOT`](super::nodes::NO_SLOT).
    #[inline]
    pub(super) fn first_distinct<const N: usize>(&self, token: Token) -> Option<[Slot; N]> {
        let (line, at) = self.probe(token)?;
        line.first_distinct(at)
    }

    /// Returns a token's line and its rank there, or `None` if the remainder ties with a point.
    #[inline]
    fn probe(&self, token: Token) -> Option<(&Line, usize)> {
        let (line, remainder) = self.split_token(token);
        let line = &self.lines[line];
        let at = line.rank(remainder);
        (!line.ties(at, remainder)).then_some((line, at))
    }

    /// Returns the number of points, including shadowed ones.
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Returns the number of points that share their token with an earlier point.
    pub(super) fn shadowed(&self) -> usize {
        self.shadowed
    }

    /// Returns the position just before the first point at or after `token`.
    pub(super) fn locate(&self, nodes: &Nodes, token: Token) -> Position {
        let (line, remainder) = self.split_token(token);
        let mut at = self.lines[line].rank(remainder);
        let maybe_before = |at| at >= LINE_POINTS_MAX || self.lines[line].ties(at, remainder);
        while at < self.line_len(line)
            && maybe_before(at)
            && nodes.token(self.point(line, at)) < token
        {
            at += 1;
        }
        Position { line, at }
    }

    /// Returns the owners from `position` onwards that are stored in its line.
    pub(super) fn owners_at(&self, position: Position) -> &[Slot] {
        if position.at > LINE_POINTS_MAX {
            return &[];
        }
        self.lines[position.line].owners_from(position.at)
    }

    /// Returns the last point before `position`.
    pub(super) fn before(&self, position: Position) -> Option<Point> {
        if let Some(at) = position.at.checked_sub(1) {
            return Some(self.point(position.line, at));
        }
        let line = self.previous_line(position.line);
        match self.line_len(line).checked_sub(1) {
            Some(at) => Some(self.point(line, at)),
            None => self.counter_clockwise(position).next(),
        }
    }

    /// Iterates over all points, clockwise.
    pub(super) fn clockwise(&self, from: Position) -> Clockwise<'_> {
        Clockwise::new(self, from)
    }

    /// Iterates over all points, counter-clockwise.
    pub(super) fn counter_clockwise(&self, from: Position) -> CounterClockwise<'_> {
        CounterClockwise::new(self, from)
    }

    /// Scales a token to the line count. The integer part is its line and the fraction its
    /// remainder.
    #[inline]
    fn split_token(&self, token: Token) -> (usize, u16) {
        let product = (token.0 >> 32) * self.lines.len() as u64;
        let remainder = product as u32 >> (u32::BITS - REMAINDER_BITS);
        ((product >> 32) as usize, remainder as u16)
    }

    /// Returns the next line clockwise. Avoids `%`, because a division would dominate the cost.
    #[inline]
    fn next_line(&self, line: usize) -> usize {
        let next = line + 1;
        if next == self.lines.len() { 0 } else { next }
    }

    /// Returns the next line counter-clockwise.
    #[inline]
    fn previous_line(&self, line: usize) -> usize {
        line.checked_sub(1).unwrap_or(self.lines.len() - 1)
    }

    fn line_len(&self, line: usize) -> usize {
        match self.lines[line].len() {
            LINE_POINTS_MAX => LINE_POINTS_MAX + self.spilled_of(line).len(),
            len => len,
        }
    }

    fn point(&self, line: usize, at: usize) -> Point {
        match at.checked_sub(LINE_POINTS_MAX) {
            None => Point {
                slot: self.lines[line].owner(at),
                index: self.indices[line][at],
            },
            Some(at) => self.spilled_of(line)[at],
        }
    }

    fn spilled_of(&self, line: usize) -> &[Point] {
        let spill_map = &self.spilled[line / LINES_PER_SPILL_MAP];
        spill_map.get(&line).map_or(&[], Vec::as_slice)
    }

    /// Collects a line's points, including spilled ones.
    fn points_of(&self, line: usize) -> Vec<Point> {
        let indices = 0..self.line_len(line);
        indices.map(|at| self.point(line, at)).collect()
    }

    /// Inserts a point, or returns `None` if its line is full or its remainder ties.
    ///
    /// As with the other single-point updates below, the caller must fix the lookahead of earlier
    /// lines.
    #[inline]
    fn insert_fast(&mut self, nodes: &Nodes, point: Point) -> Option<Position> {
        let (line, remainder) = self.split_token(nodes.token(point));
        let at = self.lines[line].rank(remainder);
        let has_room = self.lines[line].len() < LINE_POINTS_MAX;
        if !has_room || self.lines[line].ties(at, remainder) {
            return None;
        }
        self.lines[line].insert(at, remainder, point.slot);
        self.indices[line] = insert_lane(&self.indices[line], at, point.index);
        Some(Position { line, at })
    }

    #[inline]
    fn remove_fast(&mut self, nodes: &Nodes, point: Point) -> Option<Position> {
        let (line, remainder) = self.split_token(nodes.token(point));
        let at = self.lines[line].rank(remainder);
        let full = self.lines[line].len() == LINE_POINTS_MAX;
        if full || self.lines[line].ties(at + 1, remainder) {
            return None;
        }
        let lookahead_len = LANES - self.lines[line].len();
        let last = self.lines[self.next_line(line)].owner(lookahead_len);
        self.lines[line].remove(at, last);
        self.indices[line] = remove_lane(&self.indices[line], at, 0);
        Some(Position { line, at })
    }

    /// Sorts a line that has tied remainders by comparing full tokens.
    #[cold]
    fn sort_slow(&mut self, nodes: &Nodes, line: usize) {
        let mut all = self.points_of(line);
        sorted::sort_by(&mut all, |&one, &other| nodes.order(one, other));
        let share = |pair: &&[Point]| nodes.token(pair[0]) == nodes.token(pair[1]);
        self.shadowed += all.windows(2).filter(share).count();
        self.rewrite(nodes, line, &all);
    }

    /// Inserts a point by comparing full tokens and rewriting the line. Handles full lines and
    /// ties.
    #[cold]
    fn insert_slow(&mut self, nodes: &Nodes, point: Point) -> Position {
        let (line, _) = self.split_token(nodes.token(point));
        let mut all = self.points_of(line);
        let at = all.partition_point(|&other| nodes.order(other, point).is_lt());
        all.insert(at, point);
        self.shadowed += usize::from(shares_token(nodes, &all, at));
        self.rewrite(nodes, line, &all);
        Position { line, at }
    }

    #[cold]
    fn remove_slow(&mut self, nodes: &Nodes, point: Point) -> Position {
        let (line, _) = self.split_token(nodes.token(point));
        let mut all = self.points_of(line);
        let found = all.iter().position(|&other| other == point);
        let at = found.expect("a node's points are in their lines");
        self.shadowed -= usize::from(shares_token(nodes, &all, at));
        all.remove(at);
        self.rewrite(nodes, line, &all);
        Position { line, at }
    }

    fn rewrite(&mut self, nodes: &Nodes, line: usize, points: &[Point]) {
        let (kept, spilled) = points.split_at(points.len().min(LINE_POINTS_MAX));
        let following = *self.lines[line].owners();
        self.lines[line] = Line::EMPTY;
        self.lines[line].set_lookahead(&following);
        for (at, &point) in kept.iter().enumerate() {
            let (_, remainder) = self.split_token(nodes.token(point));
            self.lines[line].insert(at, remainder, point.slot);
            self.indices[line][at] = point.index;
        }
        let spill_map = &mut self.spilled[line / LINES_PER_SPILL_MAP];
        if spilled.is_empty() {
            spill_map.remove(&line);
        } else {
            spill_map.insert(line, spilled.to_vec());
        }
        self.refresh_line(line);
    }

    /// Refills one line's lookahead from the next line.
    fn refresh_line(&mut self, line: usize) {
        let following = *self.lines[self.next_line(line)].owners();
        self.lines[line].set_lookahead(&following);
        if self.lines[line].len() == LINE_POINTS_MAX && !self.spilled_of(line).is_empty() {
            self.lines[line].mark_spilled();
        }
    }

    /// Adds a newly inserted point to the lookahead of earlier lines.
    fn propagate_insert(&mut self, position: Position, slot: Slot) {
        let Position { mut line, mut at } = position;
        loop {
            line = self.previous_line(line);
            at += self.lines[line].len();
            if at > LINE_POINTS_MAX {
                return;
            }
            if self.lines[line].len() == LINE_POINTS_MAX {
                return self.refresh_before(position);
            }
            self.lines[line].insert_lookahead(at, slot);
        }
    }

    /// Drops a removed point from the lookahead of earlier lines.
    fn propagate_remove(&mut self, position: Position) {
        let Position { mut line, mut at } = position;
        loop {
            let next_line = line;
            line = self.previous_line(line);
            let len = self.lines[line].len();
            at += len;
            if at > LINE_POINTS_MAX {
                return;
            }
            if len == LINE_POINTS_MAX {
                return self.refresh_before(position);
            }
            let last = self.lines[next_line].owner(LINE_POINTS_MAX - len);
            self.lines[line].remove_lookahead(at, last);
        }
    }

    /// Refills every earlier line whose lookahead reaches `position`.
    fn refresh_before(&mut self, position: Position) {
        let Position {
            mut line,
            at: mut distance,
        } = position;
        loop {
            line = self.previous_line(line);
            distance += self.lines[line].len();
            if distance > LINE_POINTS_MAX {
                return;
            }
            self.refresh_line(line);
        }
    }

    /// Fills the lookahead of every line.
    fn fill_lookahead(&mut self) {
        for line in (0..self.lines.len()).rev() {
            self.refresh_line(line);
        }
        // The last lines were filled before line 0 had its own lookahead, so refill them.
        if self.len > 0 {
            self.refresh_before(Position {
                line: 0,
                at: self.lines[0].len(),
            });
        }
    }
}

impl Default for Points {
    /// Returns an index with one empty line.
    fn default() -> Self {
        Self::build(&Nodes::default())
    }
}

fn shares_token(nodes: &Nodes, points: &[Point], at: usize) -> bool {
    let token = nodes.token(points[at]);
    let same = |other: Option<&Point>| other.is_some_and(|&other| nodes.token(other) == token);
    same(points.get(at + 1)) || same(at.checked_sub(1).and_then(|before| points.get(before)))
}
