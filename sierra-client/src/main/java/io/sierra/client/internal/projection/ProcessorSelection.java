package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The events that one release of an application's processor handles (its <em>selection</em>),
 * defined by stream prefixes, event names and schema versions. It is stored with the checkpoints,
 * so that a later release can tell which events were skipped.
 *
 * @param versions the newest schema version by event name; empty for all names and versions
 */
public record ProcessorSelection(StreamPrefixes prefixes, Map<String, Integer> versions) {
    ProcessorSelection(String prefix, Map<String, Integer> versions) {
        this(StreamPrefixes.of(prefix), versions);
    }

    /**
     * Returns one selection for each prefix, which is how clients before 0.6.0 see this selection.
     */
    Stream<ProcessorSelection> byPrefix() {
        return prefixes.each().stream().map(prefix -> new ProcessorSelection(prefix, versions));
    }

    boolean selects(StoredEvent event) {
        return prefixes.match(event.stream()) && selects(event.name()) && !skips(event);
    }

    /**
     * Returns true for a snapshot, and for a system record unless the processor is raw or names
     * system streams.
     */
    boolean skips(StoredEvent event) {
        return SystemEventClassifier.isSnapshot(event)
                || (!versions.isEmpty()
                        && SystemEventClassifier.isSkipped(event, prefixes.each().get(0)));
    }

    boolean selects(String name) {
        return versions.isEmpty() || versions.containsKey(name);
    }

    /** Returns true if this selection includes every event and version that {@code other} does. */
    boolean covers(ProcessorSelection other) {
        if (!other.prefixes.each().stream().allMatch(prefixes::match)) {
            return false;
        }
        return versions.isEmpty()
                || (!other.versions.isEmpty()
                        && other.versions.entrySet().stream().allMatch(this::knows));
    }

    private boolean knows(Map.Entry<String, Integer> event) {
        return versions.getOrDefault(event.getKey(), Integer.MIN_VALUE) >= event.getValue();
    }

    static ProcessorSelection parse(String line) {
        String[] words = line.split(" ", -1);
        Map<String, Integer> versions = new HashMap<>();
        for (int i = 1; i < words.length; i++) {
            String[] event = words[i].split(":", 2);
            versions.put(URLDecoder.decode(event[0], UTF_8), Integer.valueOf(event[1]));
        }
        String prefix = words[0].substring(0, words[0].length() - 1);
        return new ProcessorSelection(URLDecoder.decode(prefix, UTF_8), versions);
    }

    /** Returns true if the next line has another prefix of the same selection. */
    static boolean isContinued(String line) {
        return line.split(" ", 2)[0].endsWith("+");
    }

    /**
     * Returns a line such as {@code order-* OrderPaid:1 OrderPlaced:2} for each prefix, with
     * URL-encoded names. All lines except the last have a plus instead of the asterisk.
     */
    Stream<String> lines() {
        String last = prefixes.each().get(prefixes.each().size() - 1);
        return prefixes.each().stream()
                .map(prefix -> lineOf(prefix, prefix.equals(last) ? '*' : '+'));
    }

    @Override
    public String toString() {
        return prefixes.each().stream()
                .map(prefix -> lineOf(prefix, '*'))
                .collect(Collectors.joining(", "));
    }

    private String lineOf(String prefix, char end) {
        StringBuilder line = new StringBuilder(URLEncoder.encode(prefix, UTF_8)).append(end);
        new TreeMap<>(versions)
                .forEach((name, version) ->
                        line.append(' ')
                                .append(URLEncoder.encode(name, UTF_8))
                                .append(':')
                                .append(version));
        return line.toString();
    }
}
