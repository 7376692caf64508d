package io.sierra.server.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.read.CountTooExpensiveException;
import io.sierra.storage.read.EventCountAccumulator;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.StreamListNotReadyException;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Counts streams and events as clients see them: without the system streams that store deadlines
 * and {@code XREADGROUP} consumer groups.
 */
public final class VisibleStreamCounter {
    private static final List<byte[]> PREFIXES =
            Stream.of(SystemStreamKind.values())
                    .filter(SystemStreamKind.Reader.SUBSCRIPTION::omits)
                    .map(kind -> kind.id().getBytes(UTF_8))
                    .sorted(Arrays::compare)
                    .toList();

    private final byte[] prefix;
    private final EventReader reader;
    private final long[] ends;
    private final List<byte[]> hidden = new ArrayList<>();

    /** Prepares a count of the streams with a prefix, up to the given watermarks. */
    public VisibleStreamCounter(byte[] prefix, EventReader reader, long[] ends) throws IOException {
        this.prefix = prefix;
        this.reader = reader;
        this.ends = ends;
        for (byte[] candidate : hiddenPrefixesUnder(prefix)) {
            if (hasStreams(candidate, reader, ends)) {
                hidden.add(candidate);
            }
        }
    }

    /** Returns true if the count has to examine hidden streams, which can take long. */
    public boolean mustScanHiddenStreams() {
        return !hidden.isEmpty();
    }

    /** Returns the hidden prefixes that extend the given one; all of them for "" and "$". */
    public static List<byte[]> hiddenPrefixesUnder(byte[] prefix) {
        return PREFIXES.stream()
                .filter(hidden ->
                        Arrays.mismatch(prefix, hidden) == prefix.length
                                && prefix.length < hidden.length)
                .toList();
    }

    private static boolean hasStreams(byte[] prefix, EventReader reader, long[] ends)
            throws IOException {
        try {
            return !reader.listStreams(
                            new StreamNameRange(prefix, new byte[0]), /* count= */ 1, ends)
                    .streams()
                    .isEmpty();
        } catch (StreamListNotReadyException _) {
            return false; // the total count can be available before the stream catalogue
        }
    }

    public EventCounts count(EventGrouping by) throws IOException {
        if (!mustScanHiddenStreams()) {
            return reader.countEvents(prefix, by, ends);
        }
        EventCountAccumulator tally = new EventCountAccumulator();
        // Count the hidden streams first, so that concurrent appends to them cannot make the
        // difference negative.
        for (byte[] subtracted : hidden) {
            try {
                tally.subtract(reader.countEvents(subtracted, by, ends));
            } catch (CountTooExpensiveException _) {
                // Too many hidden events to group by name or day, so they remain in the count.
            }
        }
        tally.add(reader.countEvents(prefix, by, ends));
        return tally.counts();
    }
}
