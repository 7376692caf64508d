package io.sierra.server.streams;

/**
 * An entry of a stream, as groups know it. Its id is {@code <millis>-<version>}.
 *
 * @param size of its content, in units of {@value #UNIT_BYTES} bytes; 0 if it is only named
 */
public record Entry(long millis, long version, int size) {
    static final int UNIT_BYTES = 64;

    /** An entry that a client names. */
    public Entry(long millis, long version) {
        this(millis, version, /* size= */ 0);
    }

    /** The id, as clients see it. */
    public String id() {
        return millis + "-" + version;
    }
}
