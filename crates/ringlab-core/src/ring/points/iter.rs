//! Iterators that visit every point once, in either direction around the ring.

use super::{Point, Points, Position};

/// Iterates clockwise from a position.
pub(in crate::ring) struct Clockwise<'a> {
    points: &'a Points,
    position: Position,
    /// Number of points in the current line.
    len: usize,
    remaining: usize,
}

/// Iterates counter-clockwise from a position.
pub(in crate::ring) struct CounterClockwise<'a> {
    points: &'a Points,
    position: Position,
    remaining: usize,
}

impl<'a> Clockwise<'a> {
    pub(super) fn new(points: &'a Points, position: Position) -> Self {
        Self {
            points,
            position,
            len: points.line_len(position.line),
            remaining: points.len,
        }
    }
}

impl<'a> CounterClockwise<'a> {
    pub(super) fn new(points: &'a Points, position: Position) -> Self {
        Self {
            points,
            position,
            remaining: points.len,
        }
    }
}

impl Iterator for Clockwise<'_> {
    type Item = Point;

    fn next(&mut self) -> Option<Point> {
        self.remaining = self.remaining.checked_sub(1)?;
        while self.position.at >= self.len {
            let line = self.points.next_line(self.position.line);
            self.position = Position { line, at: 0 };
            self.len = self.points.line_len(line);
        }
        let Position { line, at } = self.position;
        self.position.at += 1;
        Some(self.points.point(line, at))
    }
}

impl Iterator for CounterClockwise<'_> {
    type Item = Point;

    fn next(&mut self) -> Option<Point> {
        self.remaining = self.remaining.checked_sub(1)?;
        while self.position.at == 0 {
            let line = self.points.previous_line(self.position.line);
            let at = self.points.line_len(line);
            self.position = Position { line, at };
        }
        self.position.at -= 1;
        let Position { line, at } = self.position;
        Some(self.points.point(line, at))
    }
}
