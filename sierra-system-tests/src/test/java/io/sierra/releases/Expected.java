package io.sierra.releases;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * What a release reported about its store before it stopped. Lists of strings hold the {@linkplain
 * Queries#nameOf names of events}. The fields for features that the release lacks are empty.
 *
 * @param events the events as the release returned them
 * @param versions the version of each stream
 * @param unreadOrders the events that were appended after all consumers had stopped
 * @param feedToken the position of a feed reader before the unread orders
 * @param pendingEntries the pending entries of the Redis Streams group
 * @param deadlines the pending deadlines as the release listed them
 */
record Expected(
        List<JsonNode> events,
        Map<String, Long> versions,
        List<String> unreadOrders,
        String feedToken,
        List<Group> groups,
        List<String> pendingEntries,
        List<JsonNode> deadlines) {

    private static final String FILE = "expected.json";

    private static final ObjectMapper MAPPER =
            new ObjectMapper().enable(DeserializationFeature.USE_LONG_FOR_INTS);

    /**
     * A consumer group.
     *
     * @param token the token that the last member received, or empty for a subscriber
     * @param unread the events that the next member receives
     * @param parked the events of the parked stream, which arrive only after a retry
     */
    record Group(
            String name, String prefix, String token, List<String> unread, List<String> parked) {}

    static Expected read(Path directory) throws IOException {
        return MAPPER.readValue(directory.resolve(FILE).toFile(), Expected.class);
    }

    void write(Path directory) throws IOException {
        MAPPER.writeValue(directory.resolve(FILE).toFile(), this);
    }
}
