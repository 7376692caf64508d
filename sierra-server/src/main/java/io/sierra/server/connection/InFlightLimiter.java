package io.sierra.server.connection;

import io.sierra.storage.concurrent.OwnedBy;

/** Counts and limits the unanswered commands of one connection. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class InFlightLimiter {
    private final int maxCommands;
    private final long maxBytes;
    private int commands;
    private long bytes;

    InFlightLimiter(FrontEndOptions options) {
        maxCommands = options.maxInFlight();
        maxBytes = options.maxInFlightBytes();
    }

    void add(long lengthBytes) {
        commands++;
        bytes += lengthBytes;
    }

    void remove(long lengthBytes) {
        commands--;
        bytes -= lengthBytes;
    }

    /** Returns the total size of the in-flight appends, in bytes. */
    long bytes() {
        return bytes;
    }

    /** Returns true if another command may be accepted. */
    boolean hasRoom() {
        return commands < maxCommands && bytes < maxBytes;
    }

    /** Returns true if usage has dropped enough to resume accepting requests. */
    boolean isHalfEmpty() {
        return commands <= maxCommands / 2 && bytes <= maxBytes / 2;
    }
}
