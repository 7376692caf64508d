package io.sierra.storage.catalogue;

/** Kind of a row. Rows are sorted by this first. */
enum RowKind {
    /** Segment {@code number}: how many of its events have expired, and are in no other row. */
    EXPIRED(6, 1),

    /** Segment {@code number}: times of its earliest and its latest event. */
    SEGMENT(0, 2),

    /**
     * Partition {@code number}: end of its sequences in these segments, exclusive; how many events
     * there are; how many streams begin here.
     */
    PARTITION(1, 3),

    /** Name of events in partition {@code number}: how many events have it. */
    NAME(2, 1),

    /** Day in a partition, see {@link CatalogueRow#day}: how many events are of it. */
    DAY(3, 1),

    /**
     * Name of a stream in partition {@code number}: high and low half of its partition key, its
     * last version, the time of its last event, its {@link #WEIGHT}.
     */
    STREAM(4, 5),

    /** Streams that begin in earlier blocks of the file, and their events: see {@link PrefixSumBuilder}. */
    SUM(5, 2);

    /**
     * Value of a stream's row: twice the events that it stands for, plus 1 if it begins here: if no
     * earlier file has a row of the stream.
     */
    static final int WEIGHT = 4;

    private final int code;
    private final int valueCount;

    RowKind(int code, int valueCount) {
        this.code = code;
        this.valueCount = valueCount;
    }

    /** Number of the kind in a file. */
    int code() {
        return code;
    }

    /** Number that ascends with the order of the kinds. */
    int rank() {
        return this == EXPIRED ? 0 : code + 1;
    }

    int valueCount() {
        return valueCount;
    }

    /** The kind with this {@link #code}. */
    static RowKind of(int code) {
        return switch (code) {
            case 0 -> SEGMENT;
            case 1 -> PARTITION;
            case 2 -> NAME;
            case 3 -> DAY;
            case 4 -> STREAM;
            case 5 -> SUM;
            case 6 -> EXPIRED;
            default -> throw new IllegalArgumentException("there is no row of kind " + code);
        };
    }

    /** Lets a row say, too, what one of the same key says about earlier events. */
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
                    row.setWeight(row.events() + older.events(), row.begins() || older.begins());
            case SUM -> throw new IllegalStateException("sums are of one file");
        }
    }

    private static void add(CatalogueRow row, CatalogueRow older, int index) {
        row.setValue(index, row.value(index) + older.value(index));
    }
}
