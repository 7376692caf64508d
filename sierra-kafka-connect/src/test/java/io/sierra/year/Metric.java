package io.sierra.year;

/** A quantity that the scenario measures, for all three nodes together. */
enum Metric {
    CPU_TIME("CPU ms", 1_000_000, 1_000_000),
    ALLOCATED_BYTES("KB allocated", 1024, 65_536),
    READ_BYTES("KB read", 1024, 65_536),
    WRITTEN_BYTES("KB written", 1024, 65_536),
    OPENED_FILES("files opened", 1, 10),
    HEAP_BYTES("KB of heap", 1024, 1),
    DESCRIPTORS("file descriptors", 1, 1),
    SEGMENTS("segments", 1, 1),
    DISK_BYTES("KB on disk", 1024, 1),
    LIVE_EVENTS("live events", 1, 1);

    final String label;
    final long unit;

    /** What background work may add to any measurement. A smaller value counts as this value. */
    final long resolution;

    Metric(String label, long unit, long resolution) {
        this.label = label;
        this.unit = unit;
        this.resolution = resolution;
    }
}
