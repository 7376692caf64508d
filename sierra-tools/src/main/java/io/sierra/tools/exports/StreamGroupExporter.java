package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.tools.format.ExportedStreamGroups;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamGroupProgress;
import io.sierra.tools.remote.StreamListing;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Writes a line for each selected stream that has or had Redis Streams groups, so that an import
 * can name the groups that it would leave behind. Must run after the scans, because a trim in
 * between would otherwise move a group's position past an entry.
 */
final class StreamGroupExporter {
    private final ReconnectingClient link;
    private final ExportPlan plan;
    private final OutputStream out;
    private long written;

    StreamGroupExporter(ReconnectingClient link, ExportPlan plan, OutputStream out) {
        this.link = link;
        this.plan = plan;
        this.out = out;
    }

    /** Returns the number of lines. */
    long export(ExportScope scope) throws IOException {
        try {
            if (scope.stream() != null) {
                PartitionKey key = plan.keyRule().keyOf(scope.stream());
                if (plan.includesStream(scope.stream().toString(), key)) {
                    write(List.of(scope.stream().toString()), /* hadGroups= */ false);
                }
            } else if (plan.permissions()
                    .mayReadAll(RedisGroupStateStreams.PREFIX + scope.prefix())) {
                exportListed(RedisGroupStateStreams.PREFIX, scope.prefix());
            } else {
                exportListed("", scope.prefix());
            }
        } catch (RespValue.RefusedException e) {
            if (!String.valueOf(e.getMessage()).startsWith("NOPERM")) {
                throw e;
            }
            rejectUnreadable(String.valueOf(e.getMessage()));
        }
        return written;
    }

    private void rejectUnreadable(String error) {
        plan.permissions()
                .reject(
                        "this user may not read Redis Streams groups (" + error + ")",
                        "grant the permission +@read, add --events-only");
    }

    /** Lists the streams by their system streams, or by themselves if that prefix is empty. */
    private void exportListed(String systemPrefix, String prefix) throws IOException {
        StreamListing listing = StreamListing.ofStreams(link, systemPrefix + prefix);
        while (listing.hasMore()) {
            List<String> streams = new ArrayList<>();
            for (RespValue.Dictionary entry : listing.nextPage()) {
                String stream = entry.text("stream_id").substring(systemPrefix.length());
                PartitionKey key = ExportPlan.keyIn(entry);
                // Redis Streams commands reach only the stream with the default key.
                if (!stream.isEmpty()
                        && key.equals(keyOf(stream))
                        && plan.includesStream(stream, key)) {
                    streams.add(stream);
                }
            }
            write(streams, /* hadGroups= */ !systemPrefix.isEmpty());
        }
    }

    private PartitionKey keyOf(String stream) {
        return plan.keyRule().keyOf(StreamId.of(stream));
    }

    private void write(List<String> streams, boolean hadGroups) throws IOException {
        var replies =
                link.callEach(
                        streams,
                        stream -> List.of("XINFO", "GROUPS", stream),
                        StreamGroupProgress.NO_STREAM,
                        "NOPERM");
        for (String stream : streams) {
            RespValue reply = replies.next();
            if (reply instanceof RespValue.Failed error && ExportPermissions.isDenied(error)) {
                rejectUnreadable(error.message());
            } else if (reply instanceof RespValue.Array(var groups)
                    && (hadGroups || !groups.isEmpty())) {
                out.write(groupsOf(stream).lineOf(stream, keyOf(stream)));
                written++;
            }
        }
    }

    private ExportedStreamGroups groupsOf(String stream) throws IOException {
        StreamBounds bounds = StreamGroupProgress.boundsOf(stream, link);
        List<ExportedStreamGroups.Group> groups = new ArrayList<>();
        for (StreamGroupProgress group : StreamGroupProgress.of(stream, bounds, link)) {
            groups.add(positionOf(group, stream, bounds));
        }
        return new ExportedStreamGroups(groups);
    }

    /**
     * No copy gives the entry a lower version than this position has. If its version is higher, the
     * server resolves the position to an earlier entry, so that none is skipped.
     */
    private ExportedStreamGroups.Group positionOf(
            StreamGroupProgress group, String stream, StreamBounds bounds) throws IOException {
        StreamRef ref = new StreamRef(stream, /* partitionKey= */ null);
        List<RespValue.Dictionary> before =
                group.firstOpen() <= bounds.first()
                        ? List.of()
                        : StreamRef.eventsOf(
                                link.call(ref.previewFrom(group.firstOpen() - 1, "-")));
        if (before.isEmpty()) {
            return new ExportedStreamGroups.Group(group.name(), "0", /* afterEventId= */ null);
        }
        RespValue.Dictionary entry = before.getFirst();
        return new ExportedStreamGroups.Group(
                group.name(),
                entry.number("timestamp") + "-" + (entry.number("stream_version") - bounds.first()),
                UUID.fromString(entry.text("event_id")));
    }
}
