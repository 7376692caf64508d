package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.server.access.Access;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Selects the events that an export writes: those that match all given options. */
final class EventFilter {
    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            description = "Export only streams whose id starts with TEXT.")
    private String prefix = "";

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "Export only events with this name.")
    private @Nullable String name;

    @Option(
            names = "--from-time",
            paramLabel = "TIME",
            converter = Timestamps.Converter.class,
            description =
                    "Export only events at or after TIME. Write TIME as 2024-05-06,"
                            + " 2024-05-06T07:08:09Z, 2024-05-06T09:08+02:00 or Unix milliseconds.")
    private long firstMillis;

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            converter = Timestamps.Converter.class,
            description = "Export only events before TIME.")
    private long endMillis = Long.MAX_VALUE;

    @Option(
            names = "--users",
            description = "Also export the system stream $users, which contains the user accounts.")
    private boolean withUsers;

    private long ofUsers;
    private boolean namesStream;

    /** Notes that the export is of one stream, which may be that of groups of workers. */
    void onNamedStream() {
        namesStream = true;
    }

    /** Whether the given range of times is empty. */
    boolean isEmptyRange() {
        return firstMillis >= endMillis;
    }

    /** Whether to write an event from the server. */
    boolean matches(RespValue.Dictionary event) throws IOException {
        long timestampMillis = event.number("timestamp");
        boolean isChosen =
                firstMillis <= timestampMillis
                        && timestampMillis < endMillis
                        && (name == null || name.equals(event.text("event_name")))
                        && event.text("stream_id").startsWith(prefix)
                        && (namesStream
                                || prefix.startsWith(PendingStreams.PREFIX)
                                || !event.text("stream_id").startsWith(PendingStreams.PREFIX));
        if (isChosen && !withUsers && Access.isStreamOfUsers(event.bytes("stream_id"))) {
            ofUsers++;
            return false;
        }
        return isChosen;
    }

    /** Number of events that were left out only because they are of users. */
    long ofUsers() {
        return ofUsers;
    }
}
