package io.sierra.server.year;

import org.jspecify.annotations.Nullable;

/** What the scenario compares between two days. */
enum Subject {
    STORE("Store"),
    PROCESS("Process"),
    STARTUP("Startup", Metric.SEGMENTS),
    IDLE_DAY("An idle day"),
    UPKEEP("A day's retention and compaction"),
    BACKUP("A day's backup"),
    BACKUP_SCRUB("A day's scrub of the backup", Metric.DISK_BYTES),
    APPENDS("A day's appends"),
    LOADS("A day's loads"),
    GROUPS("A day's consumers"),
    LISTINGS("Listings and counts"),
    FIRST_PAGE("First page"),
    FILTERED_FIRST_PAGE("First page with a filter"),
    RESTORE("Restore", Metric.DISK_BYTES),
    RESTORED_STARTUP("Second startup after a restore", Metric.SEGMENTS),
    REPLACED_DISK("Replaced disk", Metric.DISK_BYTES);

    final String label;

    /** The size of the {@link #STORE} with which the cost may grow, or null if it must not grow. */
    final @Nullable Metric mayGrowWith;

    Subject(String label) {
        this(label, /* mayGrowWith= */ null);
    }

    Subject(String label, @Nullable Metric mayGrowWith) {
        this.label = label;
        this.mayGrowWith = mayGrowWith;
    }
}
