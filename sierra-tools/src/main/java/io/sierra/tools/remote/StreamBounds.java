package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The range of versions that a stream has on the server.
 *
 * @param begins the version after the stream's last deletion, or 0
 * @param first the version of the oldest event, or {@code last + 1} if there is none
 * @param last the last version that was assigned, or -1
 */
public record StreamBounds(long begins, long first, long last) {
    /** Returns true if events can expire in the store, or if the server withholds the answer. */
    public static boolean canExpire(ReconnectingClient link) throws IOException {
        RespValue reply = link.call(List.of("ESLIFE", "any"), "NOPERM", "READERR");
        return !(reply instanceof RespValue.Dictionary fields)
                || fields.get("can_expire").equals(new RespValue.Bool(true));
    }

    public static StreamBounds of(StreamRef stream, ReconnectingClient link) throws IOException {
        return read(link.call(stream.command("ESLIFE"), "NOPERM"), stream, link);
    }

    /** Reads the bounds of several streams in one round trip. */
    public static Map<StreamRef, StreamBounds> of(
            Collection<StreamRef> streams, ReconnectingClient link) throws IOException {
        List<StreamRef> distinct = streams.stream().distinct().toList();
        var replies = link.callEach(distinct, stream -> stream.command("ESLIFE"), "NOPERM");
        Map<StreamRef, StreamBounds> bounds = new HashMap<>();
        for (StreamRef stream : distinct) {
            bounds.put(stream, read(replies.next(), stream, link));
        }
        return bounds;
    }

    private static StreamBounds read(RespValue reply, StreamRef stream, ReconnectingClient link)
            throws IOException {
        if (reply instanceof RespValue.Dictionary fields) {
            long last = versionOr(fields.get("last_version"), -1);
            return new StreamBounds(
                    fields.number("begins"),
                    versionOr(fields.get("first_version"), last + 1),
                    last);
        }
        // Without permission for ESLIFE, any event may have expired. An import may only append.
        long last = versionOr(link.call(stream.command("ESVER"), "NOPERM"), -1);
        return new StreamBounds(0, last + 1, last);
    }

    private static long versionOr(RespValue version, long fallback) {
        return version instanceof RespValue.Int(long number) ? number : fallback;
    }

    /** Returns true if the stream has ever had an event. */
    public boolean exists() {
        return last >= 0;
    }

    public boolean hasLostEvents() {
        return first > 0;
    }

    public boolean hasLiveEvents() {
        return first <= last;
    }
}
