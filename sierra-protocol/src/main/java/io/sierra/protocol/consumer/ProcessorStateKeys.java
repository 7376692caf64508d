package io.sierra.protocol.consumer;

/**
 * The property keys under which the Java client's event processors store their checkpoints and
 * parked events. The client writes this state, the server rewinds it after a data loss, and an
 * import translates its positions.
 */
public final class ProcessorStateKeys {
    /** A revision, and then one line for each selection. */
    public static final String SELECTIONS = "selections";

    /** Precedes a partition. The value is the next sequence to handle. */
    public static final String POSITION = "position.";

    /** Precedes a partition. The value identifies a handled event, to detect a restore. */
    public static final String ANCHOR = "anchor.";

    /** Precedes "partition.sequence". The value has three lines: event id, reason and stream. */
    public static final String PARKED = "parked.";

    /** Precedes a partition. The value is the position after the latest rewind by the server. */
    public static final String REWOUND = "rewound.";

    /** Precedes the name of a note. */
    public static final String NOTE = "note.";

    /** The name of the note that changes at each reset. The server lists its rewinds there. */
    public static final String RESET = "reset";

    /** The name of the note with the comma-separated start positions. */
    public static final String START = "start";

    /** The name of the note with the server's time at the first start, in milliseconds. */
    public static final String SINCE = "since";

    private ProcessorStateKeys() {}
}
