package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * How far a Redis Streams group has processed its stream.
 *
 * @param firstOpen the version of the first entry that is pending or was not delivered
 * @param lastDeliveredId as in {@code XINFO GROUPS}
 */
public record StreamGroupProgress(String name, long firstOpen, String lastDeliveredId) {
    /** The error of {@code XINFO} for a stream without entries and groups. */
    public static final String NO_STREAM = "ERR no such key";

    /** Returns the bounds that {@link #of} needs. */
    public static StreamBounds boundsOf(String stream, ReconnectingClient link) throws IOException {
        return StreamBounds.of(new StreamRef(stream, /* partitionKey= */ null), link);
    }

    /** Reads the groups of a stream. With concurrent changes, {@link #firstOpen} can be too low. */
    public static List<StreamGroupProgress> of(
            String stream, StreamBounds bounds, ReconnectingClient link) throws IOException {
        RespValue reply = link.call(List.of("XINFO", "GROUPS", stream), NO_STREAM);
        List<StreamGroupProgress> groups = new ArrayList<>();
        if (reply instanceof RespValue.Array(List<RespValue> elements)) {
            for (RespValue element : elements) {
                groups.add(read(stream, element.asDictionary(), bounds, link));
            }
        }
        return groups;
    }

    private static StreamGroupProgress read(
            String stream, RespValue.Dictionary group, StreamBounds bounds, ReconnectingClient link)
            throws IOException {
        String name = group.text("name");
        String lastDelivered = group.text("last-delivered-id");
        // ENTRIESREAD can make the lag too low, and an id beyond the end can be too high.
        long firstOpen = bounds.last() + 1 - group.number("lag");
        if (link.call(List.of("XREAD", "COUNT", 1, "STREAMS", stream, lastDelivered))
                instanceof RespValue.Dictionary undelivered) {
            RespValue entry = RespClient.elementsOf(undelivered.get(stream)).getFirst();
            firstOpen = Math.min(firstOpen, versionIn(RespClient.elementsOf(entry).getFirst()));
        }
        for (RespValue entry :
                RespClient.elementsOf(link.call(List.of("XPENDING", stream, name, "-", "+", 1)))) {
            firstOpen = Math.min(firstOpen, versionIn(RespClient.elementsOf(entry).getFirst()));
        }
        return new StreamGroupProgress(name, firstOpen, lastDelivered);
    }

    /** An entry id is {@code <milliseconds>-<stream version>}. */
    private static long versionIn(RespValue entryId) {
        String id = entryId.toString();
        return Long.parseLong(id.substring(id.indexOf('-') + 1));
    }
}
