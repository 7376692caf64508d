package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Hashing;
import org.agrona.collections.Long2LongHashMap;

/**
 * Fetches the sub-millisecond parts of event timestamps from a server. Ordinary reads omit them,
 * but they determine the order of events across partitions.
 */
public final class SubMillisecondTimestampReader {
    /** The server reads all events of a range, so a wider gap starts a new range. */
    private static final int MAX_GAP = 8;

    /** The most events that the server lists for one range. */
    private static final int MAX_RANGE = 1_000;

    private SubMillisecondTimestampReader() {}

    /**
     * Returns the fractions of a page of one partition's events, by sequence. Events that have
     * expired since are missing.
     */
    public static Long2LongHashMap of(List<RespValue.Dictionary> page, ReconnectingClient link)
            throws IOException {
        Long2LongHashMap fractions =
                new Long2LongHashMap(
                        2 * page.size(), Hashing.DEFAULT_LOAD_FACTOR, /* missingValue= */ -1);
        if (page.isEmpty()) {
            return fractions;
        }
        List<List<Object>> commands = new ArrayList<>();
        for (int i = 0; i < page.size(); i++) {
            long first = sequenceOf(page.get(i));
            long last = first;
            for (; i + 1 < page.size(); i++) {
                long next = sequenceOf(page.get(i + 1));
                if (next - last > MAX_GAP || next - first >= MAX_RANGE) {
                    break;
                }
                last = next;
            }
            commands.add(command(page.get(i).number("partition_id"), first, last + 1));
        }
        read(commands, link, fractions);
        if (!fractions.containsKey(sequenceOf(page.getLast()))) {
            read(commands, link, fractions); // a prefetched reply may be older than the page
        }
        return fractions;
    }

    /**
     * Returns the command that {@link #of} sends for a page with all events of a half-open range.
     */
    public static List<Object> command(long partitionId, long first, long end) {
        return List.of("ECUT", "FRACTIONS", partitionId, first, end);
    }

    private static void read(
            List<List<Object>> commands, ReconnectingClient link, Long2LongHashMap fractions)
            throws IOException {
        for (RespValue reply : link.callAll(commands)) {
            List<RespValue> pairs = RespClient.elementsOf(reply);
            for (int i = 0; i + 1 < pairs.size(); i += 2) {
                fractions.put(pairs.get(i).asNumber(), pairs.get(i + 1).asNumber());
            }
        }
    }

    private static long sequenceOf(RespValue.Dictionary event) throws IOException {
        return event.number("partition_sequence");
    }

    /** Returns false if the user lacks the permissions that {@link #of} needs. */
    public static boolean arePermitted(ReconnectingClient link) throws IOException {
        // The server checks permissions before it rejects the partition.
        RespValue reply = link.call(List.of("ECUT", "FRACTIONS", -1, 0, 0), "NOPERM", "INVALIDARG");
        return !(reply instanceof RespValue.Failed error && error.code().equals("NOPERM"));
    }
}
