package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.codec.SystemRecords;
import io.sierra.client.resp.StoredEvent;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The events that one application release of a processor handles.
 *
 * @param prefix the prefix of stream ids; empty for all streams
 * @param versions the newest schema version by event name; empty for all names and versions
 */
public record HandledEvents(String prefix, Map<String, Integer> versions) {
    boolean selects(StoredEvent event) {
        return event.stream().startsWith(prefix) && selects(event.name()) && !skips(event);
    }

    /** Returns true for a system record, unless the processor is raw or names system streams. */
    boolean skips(StoredEvent event) {
        return !versions.isEmpty() && SystemRecords.isSkipped(event, prefix);
    }

    boolean selects(String name) {
        return versions.isEmpty() || versions.containsKey(name);
    }

    /** Returns true if this selection includes every event and version that {@code other} does. */
    boolean covers(HandledEvents other) {
        if (!other.prefix.startsWith(prefix)) {
            return false;
        }
        return versions.isEmpty()
                || (!other.versions.isEmpty()
                        && other.versions.entrySet().stream().allMatch(this::knows));
    }

    private boolean knows(Map.Entry<String, Integer> event) {
        return versions.getOrDefault(event.getKey(), Integer.MIN_VALUE) >= event.getValue();
    }

    static HandledEvents parse(String line) {
        String[] words = line.split(" ", -1);
        Map<String, Integer> versions = new HashMap<>();
        for (int i = 1; i < words.length; i++) {
            String[] event = words[i].split(":", 2);
            versions.put(URLDecoder.decode(event[0], UTF_8), Integer.valueOf(event[1]));
        }
        String prefix = words[0].substring(0, words[0].length() - 1);
        return new HandledEvents(URLDecoder.decode(prefix, UTF_8), versions);
    }

    /** Returns a line such as {@code order-* OrderPaid:1 OrderPlaced:2}, with URL-encoded names. */
    @Override
    public String toString() {
        StringBuilder line = new StringBuilder(URLEncoder.encode(prefix, UTF_8)).append('*');
        new TreeMap<>(versions)
                .forEach((name, version) ->
                        line.append(' ')
                                .append(URLEncoder.encode(name, UTF_8))
                                .append(':')
                                .append(version));
        return line.toString();
    }
}
