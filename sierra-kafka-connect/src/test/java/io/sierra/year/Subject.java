package io.sierra.year;

import java.util.List;

/** What the scenario compares between two days. */
enum Subject {
    STORE("Store"),
    PROCESS("Process"),
    STARTUP("Startup", Metric.SEGMENTS),
    IDLE_DAY("An idle day"),
    UPKEEP("A day's retention and compaction"),
    BACKUP("A day's backup"),
    BACKUP_SCRUB("A day's scrub of the backup", Metric.DISK_BYTES, Metric.SEGMENTS),
    APPENDS("A day's appends"),
    LOADS("A day's loads"),
    GROUPS("A day's consumers"),
    LISTINGS("Listings and counts"),
    FIRST_PAGE("Ten first pages"),
    FILTERED_FIRST_PAGE("Ten first pages with a filter"),
    RESTORE("Restore", Metric.DISK_BYTES, Metric.SEGMENTS),
    RESTORED_STARTUP("Second startup after a restore", Metric.SEGMENTS),
    REPLACED_DISK("Replaced disk", Metric.DISK_BYTES, Metric.SEGMENTS);

    final String label;

    /**
     * The sizes of the {@link #STORE} with which the cost may grow. A copy opens and indexes each
     * segment, however few bytes remain in the segment.
     */
    @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
    final List<Metric> mayGrowWith;

    Subject(String label, Metric... mayGrowWith) {
        this.label = label;
        this.mayGrowWith = List.of(mayGrowWith);
    }
}
