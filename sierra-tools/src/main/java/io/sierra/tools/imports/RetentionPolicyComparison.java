package io.sierra.tools.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Compares the retention policies of an exported store with those of the target. Each line of
 * {@code $retention} has all policies of its time, so the last line has the current ones.
 */
final class RetentionPolicyComparison {
    /** A policy takes effect immediately, so an exception must precede the wider policy. */
    private static final Comparator<String> NARROWEST_FIRST =
            Comparator.comparing((String pattern) -> pattern.endsWith("*"))
                    .thenComparing(Comparator.comparingInt(String::length).reversed())
                    .thenComparing(Comparator.naturalOrder());

    private record Keep(String kind, long count) {}

    /** Loads Jackson's data binding, which is slow, only for a file with policies. */
    private static final class Json {
        static final JsonMapper MAPPER = new JsonMapper();
    }

    /** The source's current policies, by pattern. */
    private final Map<String, Keep> current = new HashMap<>();

    /** The patterns of all lines, which include those of removed policies. */
    private final Set<String> patterns = new TreeSet<>(NARROWEST_FIRST);

    static boolean isRecord(EventLine line) {
        return SystemStreams.KEY_OF_RULES.toUuid().equals(line.partitionKey())
                && line.stream().equals(SystemStreams.RETENTION.toString());
    }

    void add(EventLine line) throws IOException {
        current.clear();
        for (JsonNode policy : Json.MAPPER.readTree(line.payload()).path("rules")) {
            String pattern = policy.path("pattern").asText();
            current.put(
                    pattern, new Keep(policy.path("keep").asText(), policy.path("count").asLong()));
            patterns.add(pattern);
        }
    }

    /** Returns the commands that give the target the source's policies. Others are not removed. */
    List<String> compare(ReconnectingClient link) throws IOException {
        if (patterns.isEmpty()) {
            return List.of();
        }
        Map<String, Keep> target = policiesOf(link);
        List<String> changes = new ArrayList<>();
        List<String> removals = new ArrayList<>();
        for (String pattern : patterns) {
            Keep keep = current.get(pattern);
            if (keep == null && target.containsKey(pattern)) {
                // Widest first: a removed exception must not uncover another removed policy.
                removals.addFirst(command(pattern, new Keep("remove", 0)));
            } else if (keep != null && !keep.equals(target.get(pattern))) {
                changes.add(command(pattern, keep));
            }
        }
        changes.addAll(removals);
        return changes;
    }

    /** Returns no policies if the user may not list them. */
    private static Map<String, Keep> policiesOf(ReconnectingClient link) throws IOException {
        Map<String, Keep> policies = new HashMap<>();
        if (link.call(List.of("ERETAIN"), "NOPERM") instanceof RespValue.Array(var elements)) {
            for (RespValue element : elements) {
                RespValue.Dictionary policy = element.asDictionary();
                long count = policy.get("count") instanceof RespValue.Int(long number) ? number : 0;
                policies.put(policy.text("pattern"), new Keep(policy.text("keep"), count));
            }
        }
        return policies;
    }

    private static String command(String pattern, Keep keep) {
        List<Object> words = new ArrayList<>(List.of("ERETAIN", pattern));
        if (pattern.equals("*")) {
            words.add("ALL");
        }
        words.add(keep.kind().toUpperCase(Locale.ROOT));
        if (keep.count() > 0) {
            words.add(Long.toString(keep.count()));
        }
        return RedisCliCommand.of(words);
    }
}
