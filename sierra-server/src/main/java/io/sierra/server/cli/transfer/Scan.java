package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A stream or a partition of a server, to be read from its beginning.
 *
 * @param command that reads it, up to the range
 * @param options arguments after the range
 * @param position field of an event to which the range refers
 * @param events number of events at the beginning
 * @param isBounded whether to stop there, instead of including events that are appended meanwhile
 */
record Scan(
        List<Object> command,
        List<Object> options,
        String position,
        long events,
        boolean isBounded) {

    static List<Scan> ofStore(ServerLink link) throws IOException {
        int partitions = link.ask(RespClient::partitionCount);
        List<Scan> scans = new ArrayList<>();
        for (String id : IntStream.range(0, partitions).mapToObj(Integer::toString).toList()) {
            scans.add(ofPartition(link, id));
        }
        return scans;
    }

    /**
     * Scan of one partition.
     *
     * @param selector its id or a key that belongs to it
     */
    static Scan ofPartition(ServerLink link, String selector) throws IOException {
        RespValue last = link.ask(client -> client.call("EPSEQ", selector));
        return new Scan(
                List.of("EPSCAN", selector),
                List.of(),
                "partition_sequence",
                countUpTo(last),
                /* isBounded= */ false);
    }

    /** Scan of one stream, which may be empty. Without a key it is the one that the name gives. */
    static Scan ofStream(ServerLink link, String stream, @Nullable String partitionKey)
            throws IOException {
        List<Object> options =
                partitionKey == null ? List.of() : List.of("PARTITION_KEY", partitionKey);
        List<Object> version = new ArrayList<>(List.of("ESVER", stream));
        version.addAll(options);
        long events = countUpTo(link.ask(client -> client.call(version.toArray())));
        return new Scan(
                List.of("ESCAN", stream),
                options,
                "stream_version",
                events,
                /* isBounded= */ false);
    }

    /** The same scan without the events that are appended from now on. */
    Scan bounded() {
        return new Scan(command, options, position, events, /* isBounded= */ true);
    }

    /** The inclusive end of the range to read. */
    String end() {
        return isBounded ? Long.toString(events - 1) : "+";
    }

    private static long countUpTo(RespValue last) throws IOException {
        return last instanceof RespValue.Null ? 0 : last.asNumber() + 1;
    }
}
