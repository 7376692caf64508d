package io.sierra.server.commands;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.id.StreamId;
import java.util.ArrayList;
import java.util.List;

/** Parses the event filter options {@code NAMES} and {@code STREAMPREFIX}. */
public final class EventFilterOptionParser {
    private static final String NAMES = "NAMES";
    private static final String STREAMPREFIX = "STREAMPREFIX";
    private static final int MAX_PREFIX_LENGTH_BYTES = StreamId.MAX_LENGTH_BYTES;

    private final ArgumentCursor words;
    private List<byte[]> names = List.of();
    private final List<byte[]> prefixes = new ArrayList<>();
    private final int maxPrefixes;

    /** Allows each option once. */
    public EventFilterOptionParser(ArgumentCursor words) {
        this(words, /* maxPrefixes= */ 1);
    }

    public EventFilterOptionParser(ArgumentCursor words, int maxPrefixes) {
        this.maxPrefixes = maxPrefixes;
        this.words = words;
    }

    /** Consumes {@code NAMES <n> <event name> …} and returns true if that option is next. */
    public boolean takeNames() {
        if (!words.takeKeyword(NAMES)) {
            return false;
        }
        ArgumentCursor.requireNotDuplicate(names.isEmpty(), "names");
        names = words.takeEventNames(NAMES);
        return true;
    }

    /** Consumes {@code STREAMPREFIX <prefix>} and returns true if that option is next. */
    public boolean takeStreamPrefix() {
        if (!words.takeKeyword(STREAMPREFIX)) {
            return false;
        }
        ArgumentCursor.requireNotDuplicate(maxPrefixes > 1 || prefixes.isEmpty(), "stream prefix");
        if (prefixes.size() == maxPrefixes) {
            throw ArgumentCursor.invalidArgument(
                    "STREAMPREFIX may be given at most " + maxPrefixes + " times");
        }
        byte[] prefix = words.isUtf8() ? words.takeBytes() : null;
        if (prefix == null) {
            throw words.unexpectedArgumentError("prefix after STREAMPREFIX");
        }
        if (prefix.length < 1 || prefix.length > MAX_PREFIX_LENGTH_BYTES) {
            throw ArgumentCursor.invalidArgument(
                    "stream prefix must be 1 to "
                            + MAX_PREFIX_LENGTH_BYTES
                            + " bytes in length, but got "
                            + prefix.length);
        }
        prefixes.add(prefix);
        return true;
    }

    /** Returns the event names in UTF-8, or an empty list for all names. */
    public List<byte[]> names() {
        return names;
    }

    /** Returns the only stream prefix in UTF-8, or an empty array for all streams. */
    public byte[] streamPrefix() {
        return prefixes.isEmpty() ? new byte[0] : prefixes.getFirst();
    }

    /** Returns the stream prefixes in UTF-8, or an empty list for all streams. */
    public List<byte[]> prefixes() {
        return prefixes;
    }

    /** Returns the combined filter, which is {@link EventFilter#ALL} if no option was given. */
    public EventFilter filter() {
        return EventFilterFactory.of(names, prefixes);
    }
}
