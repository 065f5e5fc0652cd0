//! An immutable ring of 64-bit points, shared by the placements that generate their own points.

use super::distinct::first_distinct;

/// Approximate number of points per index entry.
const POINTS_PER_ENTRY: usize = 2;

/// Sorted points and their owners, indexed by leading bits so that a search scans only a few.
#[derive(Clone, Debug, Default)]
pub(super) struct Circle {
    points: Vec<u64>,
    owners: Vec<u16>,
    /// For each prefix, the number of points with a smaller prefix.
    index: Vec<u32>,
    shift: u32,
    /// Number of distinct owners.
    nodes: usize,
}

impl Circle {
    /// Sorts and indexes `(point, owner)` pairs. Equal points keep their input order. O(points x
    /// log points).
    pub(super) fn new(mut points: Vec<(u64, u16)>) -> Self {
        points.sort_by_key(|&(point, _)| point);
        let mut nodes: Vec<u16> = points.iter().map(|&(_, owner)| owner).collect();
        nodes.sort_unstable();
        nodes.dedup();
        let entries = (points.len() / POINTS_PER_ENTRY).next_power_of_two().max(2);
        let shift = u64::BITS - entries.trailing_zeros();
        let mut index = vec![0; entries + 1];
        for &(point, _) in &points {
            index[(point >> shift) as usize + 1] += 1;
        }
        for entry in 0..entries {
            index[entry + 1] += index[entry];
        }
        let (points, owners) = points.into_iter().unzip();
        let nodes = nodes.len();
        Self {
            points,
            owners,
            index,
            shift,
            nodes,
        }
    }

    /// Returns the position of the first point at or clockwise of `point`, or `None` if the circle
    /// is empty.
    #[inline]
    pub(super) fn at_or_after(&self, point: u64) -> Option<usize> {
        let from = *self.index.get((point >> self.shift) as usize)? as usize;
        let skipped = self.points[from..]
            .iter()
            .take_while(|&&other| other < point)
            .count();
        self.wrapped(from + skipped)
    }

    /// Returns the position of the first point strictly clockwise of `point`.
    #[inline]
    pub(super) fn after(&self, point: u64) -> Option<usize> {
        match point.checked_add(1) {
            Some(next) => self.at_or_after(next),
            None => self.wrapped(self.points.len()),
        }
    }

    /// Returns the owner of the point at `position`.
    #[inline]
    pub(super) fn owner(&self, position: usize) -> usize {
        self.owners[position].into()
    }

    /// Returns the number of points.
    pub(super) fn len(&self) -> usize {
        self.points.len()
    }

    /// Returns the position of the first point that equals its successor.
    pub(super) fn first_duplicate(&self) -> Option<usize> {
        self.points.windows(2).position(|pair| pair[0] == pair[1])
    }

    /// Iterates once around the circle from `position`, yielding each point's owner.
    pub(super) fn clockwise(&self, position: usize) -> impl Iterator<Item = usize> {
        let (before, from) = self.owners.split_at(position);
        from.iter().chain(before).map(|&owner| owner.into())
    }

    pub(super) fn point(&self, position: usize) -> u64 {
        self.points[position]
    }

    /// Returns the previous position, wrapping around.
    pub(super) fn before(&self, position: usize) -> usize {
        position.checked_sub(1).unwrap_or(self.points.len() - 1)
    }

    /// Fills `owners` with the distinct owners clockwise from `position` and returns the count.
    /// O(n) on average.
    pub(super) fn first_from(&self, position: Option<usize>, owners: &mut [usize]) -> usize {
        let Some(position) = position else {
            return 0;
        };
        first_distinct(self.clockwise(position), self.nodes, owners)
    }

    /// Fills `owners` with the distinct owners in order of distance from `point`, in either
    /// direction, and returns the count. The preceding point wins a tie.
    pub(super) fn nearest(&self, point: u64, owners: &mut [usize]) -> usize {
        let Some(mut after) = self.at_or_after(point) else {
            return 0;
        };
        let mut before = self.before(after);
        let outward = (0..self.len()).map(|_| {
            let nearer;
            if point.wrapping_sub(self.point(before)) <= self.point(after).wrapping_sub(point) {
                (nearer, before) = (before, self.before(before));
            } else {
                (nearer, after) = (after, (after + 1) % self.len());
            }
            self.owner(nearer)
        });
        first_distinct(outward, self.nodes, owners)
    }

    #[inline]
    fn wrapped(&self, position: usize) -> Option<usize> {
        if position < self.points.len() {
            Some(position)
        } else {
            (!self.points.is_empty()).then_some(0)
        }
    }
}
