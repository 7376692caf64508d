package io.sierra.storage.catalogue;

/** The kind of a catalogue row, which is the first component of its sort key. */
enum CatalogueRowKind {
    /** Key: segment. Value: the number of its expired events, which no other row counts. */
    EXPIRED(6, 1),

    /** Key: segment. Values: the timestamps of its earliest and latest event. */
    SEGMENT(0, 2),

    /** Key: partition. Values: exclusive end sequence, event count, number of stream starts. */
    PARTITION(1, 3),

    /** Key: event name and partition. Value: the event count. */
    NAME(2, 1),

    /** Key: day and partition; see {@link CatalogueRow#day}. Value: the event count. */
    DAY(3, 1),

    /**
     * Key: stream name and partition. Values: the high and low half of the partition key, the last
     * version, the last timestamp, and the {@link #WEIGHT}.
     */
    STREAM(4, 5),

    /** Stream and event totals of the file's earlier blocks; see {@link PrefixSumBuilder}. */
    SUM(5, 2);

    /**
     * Index of the stream row value that holds twice the event count, plus 1 if the stream starts
     * here, meaning that no earlier file has a row for the stream.
     */
    static final int WEIGHT = 4;

    private final int code;
    private final int valueCount;

    CatalogueRowKind(int code, int valueCount) {
        this.code = code;
        this.valueCount = valueCount;
    }

    /** Returns the code that identifies this kind on disk. */
    int code() {
        return code;
    }

    /** Returns the position of this kind in the sort order. */
    int rank() {
        return this == EXPIRED ? 0 : code + 1;
    }

    int valueCount() {
        return valueCount;
    }

    static CatalogueRowKind of(int code) {
        return switch (code) {
            case 0 -> SEGMENT;
            case 1 -> PARTITION;
            case 2 -> NAME;
            case 3 -> DAY;
            case 4 -> STREAM;
            case 5 -> SUM;
            case 6 -> EXPIRED;
            default -> throw new IllegalArgumentException("unknown row kind " + code);
        };
    }

    /** Merges into {@code row} the values of a row of earlier events with the same key. */
    void addOlder(CatalogueRow row, CatalogueRow older) {
        switch (this) {
            case SEGMENT -> {
                row.setValue(0, Math.min(row.value(0), older.value(0)));
                row.setValue(1, Math.max(row.value(1), older.value(1)));
            }
            case PARTITION -> {
                add(row, older, 1);
                add(row, older, 2);
            }
            case EXPIRED, NAME, DAY -> add(row, older, 0);
            case STREAM ->
                    row.setValue(
                            WEIGHT,
                            CatalogueRow.sumOfWeights(row.value(WEIGHT), older.value(WEIGHT)));
            case SUM -> throw new IllegalStateException("prefix sums cannot be merged");
        }
    }

    private static void add(CatalogueRow row, CatalogueRow older, int index) {
        row.setValue(index, row.value(index) + older.value(index));
    }
}
