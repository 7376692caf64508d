package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.internal.ErrorKinds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the fractions of a millisecond that order the feed, and that scans omit. */
final class StoredFractions {
    /** The reply of an older server to an unknown form of ECUT. */
    static final String UNSUPPORTED = "ERR syntax error";

    /** The server reads all events of a range, so a wider gap starts a new range. */
    private static final int MAX_GAP = 8;

    /** The most events that the server lists for one range. */
    private static final int MAX_RANGE = 1_000;

    private StoredFractions() {}

    /**
     * Returns the fractions of a page of one partition's events, by sequence. Events that have
     * expired since are missing, as are all events if the server is too old to tell.
     */
    static Map<Long, Integer> of(List<RespValue.Dictionary> page, ReconnectingClient link)
            throws IOException {
        Map<Long, Integer> fractions = new HashMap<>();
        if (page.isEmpty()) {
            return fractions;
        }
        List<List<Object>> commands = new ArrayList<>();
        for (int i = 0; i < page.size(); i++) {
            long first = sequenceOf(page.get(i));
            while (i + 1 < page.size()
                    && sequenceOf(page.get(i + 1)) - sequenceOf(page.get(i)) <= MAX_GAP
                    && sequenceOf(page.get(i + 1)) - first < MAX_RANGE) {
                i++;
            }
            commands.add(
                    List.of(
                            "ECUT",
                            "FRACTIONS",
                            page.get(i).number("partition_id"),
                            first,
                            sequenceOf(page.get(i)) + 1));
        }
        for (RespValue reply : link.callAll(commands, UNSUPPORTED, ErrorKinds.UNKNOWN_COMMAND)) {
            if (reply instanceof RespValue.Array(var pairs)) {
                for (int i = 0; i + 1 < pairs.size(); i += 2) {
                    fractions.put(
                            pairs.get(i).asNumber(), Math.toIntExact(pairs.get(i + 1).asNumber()));
                }
            }
        }
        return fractions;
    }

    private static long sequenceOf(RespValue.Dictionary event) throws IOException {
        return event.number("partition_sequence");
    }

    /** Returns false if the user lacks the permissions that {@link #of} needs. */
    static boolean arePermitted(ReconnectingClient link) throws IOException {
        // The server checks permissions before it rejects the partition.
        RespValue reply =
                link.call(List.of("ECUT", "FRACTIONS", -1, 0, 0), "NOPERM", "INVALIDARG", "ERR");
        return !(reply instanceof RespValue.Failed error && error.code().equals("NOPERM"));
    }
}
