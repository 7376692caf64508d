package io.sierra.server.retention;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All retention policies of a store and their statistics, as the JSON payload of an event in the
 * system stream {@code $retention}. Each event holds the complete state, so startup reads only the
 * latest.
 *
 * <pre>
 * {"user":"ann","rules":[{"pattern":"telemetry-*","keep":"events","count":1000,"gone":250}]}
 * </pre>
 *
 * @param expiredCounts the number of events that each policy has expired, by pattern
 */
record RetentionState(PolicySet rules, Map<String, Long> expiredCounts) {
    static final RetentionState EMPTY = new RetentionState(PolicySet.NONE, Map.of());

    private static final JsonFactory JSON = new JsonFactory();

    long expiredBy(RetentionPolicy rule) {
        return expiredCounts.getOrDefault(rule.pattern(), 0L);
    }

    RetentionState with(PolicySet changed) {
        return new RetentionState(changed, expiredCounts);
    }

    RetentionState plus(Map<String, Long> more) {
        Map<String, Long> sums = new HashMap<>(expiredCounts);
        more.forEach((pattern, events) -> sums.merge(pattern, events, Long::sum));
        return new RetentionState(rules, sums);
    }

    /** Encodes this state as JSON, with the change's author unless {@code user} is null. */
    byte[] encode(@Nullable String user) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            if (user != null) {
                json.writeStringField("user", user);
            }
            json.writeArrayFieldStart("rules");
            for (RetentionPolicy rule : rules.all()) {
                json.writeStartObject();
                json.writeStringField("pattern", rule.pattern());
                json.writeStringField("keep", rule.keep().text());
                json.writeNumberField("count", rule.count());
                json.writeNumberField("gone", expiredBy(rule));
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen in memory
        }
        return text.toByteArray();
    }

    /** Decodes all policies or throws, because a skipped policy might be protecting a stream. */
    static RetentionState decode(byte[] payload) throws IOException {
        try (JsonParser json = JSON.createParser(payload)) {
            if (json.nextToken() == JsonToken.START_OBJECT) {
                while (json.nextToken() == JsonToken.FIELD_NAME) {
                    if (json.nextToken() == JsonToken.START_ARRAY
                            && "rules".equals(json.currentName())) {
                        return decodeRules(json);
                    }
                    json.skipChildren();
                }
            }
            throw new IOException("the event has no list of retention policies");
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "the event has a retention policy that this release does not support", e);
        }
    }

    private static RetentionState decodeRules(JsonParser json) throws IOException {
        List<RetentionPolicy> rules = new ArrayList<>();
        Map<String, Long> expiredCounts = new HashMap<>();
        while (json.nextToken() == JsonToken.START_OBJECT) {
            Map<String, String> fields = new HashMap<>();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                json.nextToken();
                fields.put(json.currentName(), json.getText());
                json.skipChildren();
            }
            RetentionPolicy rule =
                    new RetentionPolicy(
                            fields.getOrDefault("pattern", ""),
                            RetentionPolicy.Keep.valueOf(
                                    fields.getOrDefault("keep", "").toUpperCase(Locale.ROOT)),
                            Long.parseLong(fields.getOrDefault("count", "0")));
            rules.add(rule);
            expiredCounts.put(rule.pattern(), Long.parseLong(fields.getOrDefault("gone", "0")));
        }
        return new RetentionState(new PolicySet(rules), expiredCounts);
    }
}
