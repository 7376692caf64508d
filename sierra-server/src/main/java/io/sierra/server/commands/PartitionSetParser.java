package io.sierra.server.commands;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.text.UnsignedLongParser;
import io.sierra.server.text.UuidParser;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Parses a command argument that selects partitions: {@code *}, a comma-separated list of ids and
 * keys, or an id range {@code first-last}. Whitespace around ids and keys is ignored.
 */
public final class PartitionSetParser {
    /** The accepted syntax, for error messages. */
    public static final String FORM =
            "*, partition id or key, a comma-separated list of them or a range of ids"
                    + " (first-last)";

    private PartitionSetParser() {}

    public static @Nullable PartitionSet parse(byte[] text) {
        String words = new String(text, StandardCharsets.UTF_8);
        if (words.equals("*")) {
            return new PartitionSet.All();
        }
        PartitionSet some = parseList(words);
        return some == null ? parseRange(words) : some;
    }

    private static @Nullable PartitionSet parseList(String words) {
        SequencedSet<PartitionSelector> selectors = new LinkedHashSet<>();
        for (int start = 0, end; start <= words.length(); start = end + 1) {
            int comma = words.indexOf(',', start); // a split would hold millions of strings at once
            end = comma < 0 ? words.length() : comma;
            PartitionSelector selector = parseOne(words.substring(start, end));
            if (selector == null) {
                return null;
            }
            selectors.add(selector);
        }
        return new PartitionSet.Some(List.copyOf(selectors));
    }

    private static @Nullable PartitionSelector parseOne(String word) {
        UUID key = UuidParser.parse(word.getBytes(StandardCharsets.UTF_8));
        if (key != null) {
            return new PartitionSelector.ByKey(PartitionKey.of(key));
        }
        int id = parseId(word);
        return id == UnsignedLongParser.NONE ? null : new PartitionSelector.ById(id);
    }

    private static @Nullable PartitionSet parseRange(String words) {
        int hyphen = words.indexOf('-');
        if (hyphen < 0) {
            return null;
        }
        int first = parseId(words.substring(0, hyphen));
        int last = parseId(words.substring(hyphen + 1));
        boolean isRange = first != UnsignedLongParser.NONE && first <= last;
        return isRange ? new PartitionSet.Span(first, last) : null;
    }

    private static int parseId(String word) {
        return UnsignedLongParser.parsePartitionId(word.strip().getBytes(StandardCharsets.UTF_8));
    }
}
