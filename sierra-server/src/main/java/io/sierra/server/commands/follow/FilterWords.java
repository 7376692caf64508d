package io.sierra.server.commands.follow;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.push.EventMatcher;
import java.util.List;

/** Options that choose events: {@code NAMES} and {@code STREAMPREFIX}, each at most once. */
final class FilterWords {
    private static final String NAMES = "NAMES";
    private static final String STREAMPREFIX = "STREAMPREFIX";
    private static final int MAX_PREFIX_LENGTH_BYTES = StreamId.MAX_LENGTH_BYTES;

    private final Words words;
    private List<byte[]> names = List.of();
    private byte[] streamPrefix = {};

    FilterWords(Words words) {
        this.words = words;
    }

    /** Takes {@code NAMES <n> <event name> …}, if it comes next. */
    boolean takeNames() {
        if (!words.takeKeyword(NAMES)) {
            return false;
        }
        Words.requireFirst(names.isEmpty(), "names");
        names = words.takeEventNames(NAMES);
        return true;
    }

    /** Takes {@code STREAMPREFIX <prefix>}, if it comes next. */
    boolean takeStreamPrefix() {
        if (!words.takeKeyword(STREAMPREFIX)) {
            return false;
        }
        Words.requireFirst(streamPrefix.length == 0, "stream prefix");
        byte[] prefix = words.isUtf8() ? words.takeData() : null;
        if (prefix == null) {
            throw words.unexpected("prefix after STREAMPREFIX");
        }
        if (prefix.length < 1 || prefix.length > MAX_PREFIX_LENGTH_BYTES) {
            throw Words.invalidArgument(
                    "stream prefix must be 1 to "
                            + MAX_PREFIX_LENGTH_BYTES
                            + " bytes in length, but got "
                            + prefix.length);
        }
        streamPrefix = prefix;
        return true;
    }

    /** The names, in UTF-8; empty if all events are wanted. */
    List<byte[]> names() {
        return names;
    }

    /** The prefix, in UTF-8; empty if all streams are wanted. */
    byte[] streamPrefix() {
        return streamPrefix;
    }

    /** The events that are wanted; {@link EventFilter#ALL} if there was no option. */
    EventFilter filter() {
        return EventMatcher.of(names, streamPrefix);
    }
}
