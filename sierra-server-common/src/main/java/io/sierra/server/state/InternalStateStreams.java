package io.sierra.server.state;

import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;

/**
 * Recognizes the internal streams in which the server stores the consumer group state and the
 * deadlines (scheduled events) of another stream. Subscriptions, polls, lists and counts omit them,
 * unless a prefix selects them explicitly.
 */
public final class InternalStateStreams {
    private InternalStateStreams() {}

    /** Returns true if the first {@code lengthBytes} of an id or pattern name such streams. */
    public static boolean hasPrefix(byte[] utf8, int lengthBytes) {
        return Reader.SUBSCRIPTION.omits(SystemStreamKind.of(utf8, lengthBytes));
    }
}
