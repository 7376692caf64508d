package io.sierra.storage.segment;

import java.io.IOException;

/** Thrown for corrupt segment data. The message has file, offset, expected and actual value. */
public final class CorruptSegmentException extends IOException {
    public CorruptSegmentException(
            String file, long fileOffset, String what, Object expected, Object actual) {
        super(
                "%s at offset %d: %s should be %s but is %s"
                        .formatted(file, fileOffset, what, expected, actual));
    }

    /** Reports data that cannot be read or decoded; the message must name the file and offset. */
    public CorruptSegmentException(String unreadable) {
        super(unreadable);
    }
}
