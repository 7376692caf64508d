package io.sierra.server.connection;

import io.sierra.storage.concurrent.OwnedBy;

/** Unanswered commands of one connection, and their limits. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class InFlight {
    private final int maxCommands;
    private final long maxBytes;
    private int commands;
    private long bytes;

    InFlight(FrontEndOptions options) {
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

    /** Bytes of events being appended. */
    long bytes() {
        return bytes;
    }

    /** Whether a further command may be taken in. */
    boolean hasRoom() {
        return commands < maxCommands && bytes < maxBytes;
    }

    /** Whether enough is done to resume taking requests. */
    boolean isHalfEmpty() {
        return commands <= maxCommands / 2 && bytes <= maxBytes / 2;
    }
}
