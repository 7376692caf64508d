package io.sierra.year;

import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** An event as a server returns it. */
record StoredEvent(String id, long sequence, long version, String name, String payload) {
    private static final String SHOP_STREAMS =
            "STREAMPREFIX order- STREAMPREFIX receipt- STREAMPREFIX sensor- STREAMPREFIX cart-"
                    + " STREAMPREFIX plan- STREAMPREFIX job-";

    /** Reads all events of the shop as a new read model does, and groups them by stream. */
    static Map<String, List<StoredEvent>> readAll(Connection connection) throws IOException {
        Map<String, List<StoredEvent>> streams = new TreeMap<>();
        var _ =
                connection.readFeed(
                        /* token= */ "",
                        SHOP_STREAMS,
                        event ->
                                streams.computeIfAbsent(
                                                event.get("stream_id").string(),
                                                _ -> new ArrayList<>())
                                        .add(of(event)));
        return streams;
    }

    private static StoredEvent of(RespReply event) {
        return new StoredEvent(
                event.get("event_id").string(),
                event.get("partition_sequence").number(),
                event.get("stream_version").number(),
                event.get("event_name").string(),
                event.get("payload").string());
    }
}
