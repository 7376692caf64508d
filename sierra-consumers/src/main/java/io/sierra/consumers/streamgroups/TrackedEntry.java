package io.sierra.consumers.streamgroups;

/**
 * The id and size of a stream entry (an event), as a consumer group tracks it. The id is {@code
 * <millis>-<version>}.
 *
 * @param size the size of the content in units of {@value #UNIT_BYTES} bytes; 0 if only the id is
 *     known
 */
public record TrackedEntry(long millis, long version, int size) {
    static final int UNIT_BYTES = 64;

    /** Creates an entry from an id that a client supplied. */
    public TrackedEntry(long millis, long version) {
        this(millis, version, /* size= */ 0);
    }

    /** Returns the approximate size of the entry in a reply; 0 if only the id is known. */
    public long sizeBytes() {
        return (long) size * UNIT_BYTES;
    }

    public String id() {
        return millis + "-" + version;
    }
}
