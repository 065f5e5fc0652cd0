//! Converts a report to and from the form in which processes exchange it.

use ringlab_wire::NodeReport;

use super::Report;

impl From<Report> for NodeReport {
    fn from(report: Report) -> Self {
        Self {
            failure: report.outage().map(str::to_owned),
            state: report.state,
            layout: report.layout,
            settings: report.settings,
            has_deferred_change: report.has_deferred_change,
            unsynced_version: report.unsynced_version,
            load: report.load,
            settled_keys: report.settled_keys,
            hints: report.hints,
            incomplete: report.incomplete,
            unrecoverable: report.unrecoverable,
            is_disk_full: report.is_disk_full,
            suspects: report.suspects,
            keys_copied: report.keys_copied,
            last_cancelled: report.last_cancelled,
            counters: report.counters,
            details: report.details,
        }
    }
}

impl From<NodeReport> for Report {
    fn from(report: NodeReport) -> Self {
        Self {
            state: report.state,
            layout: report.layout,
            settings: report.settings,
            has_deferred_change: report.has_deferred_change,
            unsynced_version: report.unsynced_version,
            load: report.load,
            settled_keys: report.settled_keys,
            hints: report.hints,
            incomplete: report.incomplete,
            unrecoverable: report.unrecoverable,
            is_disk_full: report.is_disk_full,
            suspects: report.suspects,
            keys_copied: report.keys_copied,
            last_cancelled: report.last_cancelled,
            counters: report.counters,
            details: report.details,
            ..Self::new(report.failure)
        }
    }
}
