//! Picks the next flush or compaction. It only reads the engine's parts, and `work` starts the job.

use std::ops::Range;
use std::sync::Arc;

use super::compaction::choose;
use super::footprint::Footprint;
use super::jobs::Jobs;
use super::reclaim::{Reclaim, Request};
use super::space::Space;
use super::sstable::Table;
use super::tables::Tables;
use super::{LsmSettings, TABLES_MAX};

/// A full compaction starts when at least one entry in this many is a deletion marker.
const DELETIONS_ONE_IN: u64 = 4;

/// What the choice depends on. A chosen compaction is a range of indices into the live tables.
pub(super) struct Picker<'a> {
    settings: &'a LsmSettings,
    tables: &'a Tables,
    footprint: Footprint<'a>,
    space: &'a Space,
    reclaim: &'a Reclaim,
}

impl<'a> Picker<'a> {
    pub(super) const fn new(
        settings: &'a LsmSettings,
        tables: &'a Tables,
        footprint: Footprint<'a>,
        space: &'a Space,
        reclaim: &'a Reclaim,
    ) -> Self {
        Self {
            settings,
            tables,
            footprint,
            space,
            reclaim,
        }
    }

    /// Returns whether to flush a memtable before it is full. Its writes start in the log's `first_segment`.
    pub(super) fn is_flush_worthwhile(&self, first_segment: u64) -> bool {
        if self.reclaim.is_paused() {
            return false;
        }
        if let Some(Request::Flush(segment)) = self.reclaim.request() {
            return first_segment <= segment;
        }
        // Flushing first saves rewriting a table twice, and may be what lets its rewrite fit.
        let flushed = self.footprint.flushed_dead_bytes();
        let enough = self.tolerated_dead_bytes().min(flushed / 4);
        self.is_reclaim_due() && self.footprint.unflushed_dead_bytes() >= enough
    }

    /// Selects a run of similar-sized tables. If there is no space to merge it, a shorter one is
    /// worth its writes only once the tables are many.
    pub(super) fn choose_tier(&self, jobs: &Jobs) -> Option<Range<usize>> {
        let has_many_tables = self.tables.len() >= TABLES_MAX / 2;
        if self.reclaim.is_bulk_loading() && !has_many_tables {
            return None;
        }
        let newer = self.first_table_after_paused(jobs);
        let bytes = |table: &Arc<Table>| {
            let is_intact = self.tables.is_intact(table);
            // A table over half the size limit is left out, because the result of merging it could
            // be too large to rewrite on this disk.
            let may_grow =
                self.footprint.rewritten_bytes(table) <= self.space.table_bytes_max() / 2;
            (is_intact && may_grow).then(|| table.bytes())
        };
        let bytes: Vec<_> = self.tables.live()[newer..].iter().map(bytes).collect();
        let run = choose(&bytes, self.settings)?;
        let shortest = if has_many_tables {
            2
        } else {
            self.settings.merge_width as usize
        };
        let ends = (run.start + shortest..=run.end).rev();
        ends.map(|end| newer + run.start..newer + end)
            .find(|run| self.may_compact(run.clone()))
    }

    /// Returns the index of the first table newer than the inputs of all paused compactions.
    ///
    /// These tables are compacted first. Otherwise they could reach the table limit during a long
    /// compaction, and a write would stall until it ends.
    fn first_table_after_paused(&self, jobs: &Jobs) -> usize {
        let last = jobs.newest_paused_input();
        let index = last.and_then(|number| self.tables.position(number));
        index.map_or(0, |index| index + 1)
    }

    /// Selects all tables if there are enough deletion markers to justify a full compaction. This
    /// reclaims space after bulk removals, such as when ranges move to another node.
    pub(super) fn choose_full_compaction(&self) -> Option<Range<usize>> {
        let tables = self.tables.live();
        let sum = |count: fn(&Table) -> u64| tables.iter().map(|table| count(table)).sum::<u64>();
        let deletions = sum(Table::deletions);
        let entries = sum(Table::entries);
        let is_worthwhile = deletions > 0 && deletions.saturating_mul(DELETIONS_ONE_IN) >= entries;
        let all = 0..self.tables.len();
        (is_worthwhile && self.tables.are_all_intact() && self.may_compact(all.clone()))
            .then_some(all)
    }

    /// Selects a table to rewrite without its dead entries, once no flush is due. The oldest goes
    /// first, because deletion markers must stay as long as the records that they hide.
    pub(super) fn choose_rewrite(&self) -> Option<Range<usize>> {
        let is_due = self.is_reclaim_due();
        let tolerated = self.tolerated_dead_bytes().max(1);
        let live_per_dead = self.footprint.live_bytes().div_ceil(tolerated).max(1);
        let is_worthwhile = |table: &Arc<Table>| {
            let dead = self.footprint.dead_in(table).bytes;
            if let Some(Request::Rewrite(end)) = self.reclaim.request() {
                return table.number() < end && (dead > 0 || table.deletions() > 0);
            }
            // Half the overall threshold, so that some table always qualifies.
            let live = table.stored_bytes().saturating_sub(dead);
            is_due && 2 * dead * live_per_dead > live
        };
        let tables = self.tables.live().iter().enumerate();
        tables
            .filter(|(_, table)| is_worthwhile(table))
            .find_map(|(index, _)| self.choose_single(index))
    }

    /// Selects the table at `index`, if it can be rewritten.
    pub(super) fn choose_single(&self, index: usize) -> Option<Range<usize>> {
        let run = index..index + 1;
        let is_intact = self.tables.is_intact(&self.tables.live()[index]);
        (is_intact && self.may_compact(run.clone())).then_some(run)
    }

    /// Returns whether a compaction of these tables may start. A single table does not grow, so it
    /// may be of any size.
    fn may_compact(&self, run: Range<usize>) -> bool {
        let inputs = &self.tables.live()[run];
        let rewritten = |table| self.footprint.rewritten_bytes(table);
        let bytes = inputs.iter().map(rewritten).sum();
        let has_allowed_size = inputs.len() == 1 || bytes <= self.space.table_bytes_max();
        let fits = self.space.fits_job(bytes, self.settings);
        has_allowed_size && fits && !self.reclaim.is_paused()
    }

    fn is_reclaim_due(&self) -> bool {
        let dead = self.footprint.flushed_dead_bytes() + self.footprint.unflushed_dead_bytes();
        dead > self.tolerated_dead_bytes()
    }

    fn tolerated_dead_bytes(&self) -> u64 {
        let live = self.footprint.live_bytes();
        self.reclaim
            .tolerated_dead_bytes(live, self.space, self.settings)
    }
}
