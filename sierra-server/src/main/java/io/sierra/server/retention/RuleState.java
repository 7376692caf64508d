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
 * Payload of each event of {@code $retention}: all rules, so that a start reads one event.
 *
 * <pre>
 * {"user":"ann","rules":[{"pattern":"telemetry-*","keep":"events","count":1000,"gone":250}]}
 * </pre>
 *
 * @param gone events that each rule has taken, by its pattern
 */
record RuleState(Rules rules, Map<String, Long> gone) {
    static final RuleState EMPTY = new RuleState(Rules.NONE, Map.of());

    private static final JsonFactory JSON = new JsonFactory();

    long goneBy(Rule rule) {
        return gone.getOrDefault(rule.pattern(), 0L);
    }

    RuleState with(Rules changed) {
        return new RuleState(changed, gone);
    }

    RuleState plus(Map<String, Long> more) {
        Map<String, Long> sums = new HashMap<>(gone);
        more.forEach((pattern, events) -> sums.merge(pattern, events, Long::sum));
        return new RuleState(rules, sums);
    }

    /**
     * Its text.
     *
     * @param user who has made the change; null if the server has, or users have no names
     */
    byte[] encode(@Nullable String user) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            if (user != null) {
                json.writeStringField("user", user);
            }
            json.writeArrayFieldStart("rules");
            for (Rule rule : rules.all()) {
                json.writeStartObject();
                json.writeStringField("pattern", rule.pattern());
                json.writeStringField("keep", rule.keep().text());
                json.writeNumberField("count", rule.count());
                json.writeNumberField("gone", goneBy(rule));
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // nothing is written to a disk
        }
        return text.toByteArray();
    }

    /** Reads all rules or none: one that is left out may be the one that protects a stream. */
    static RuleState decode(byte[] payload) throws IOException {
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

    private static RuleState decodeRules(JsonParser json) throws IOException {
        List<Rule> rules = new ArrayList<>();
        Map<String, Long> gone = new HashMap<>();
        while (json.nextToken() == JsonToken.START_OBJECT) {
            Map<String, String> fields = new HashMap<>();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                json.nextToken();
                fields.put(json.currentName(), json.getText());
                json.skipChildren();
            }
            Rule rule =
                    new Rule(
                            fields.getOrDefault("pattern", ""),
                            Rule.Keep.valueOf(
                                    fields.getOrDefault("keep", "").toUpperCase(Locale.ROOT)),
                            Long.parseLong(fields.getOrDefault("count", "0")));
            rules.add(rule);
            gone.put(rule.pattern(), Long.parseLong(fields.getOrDefault("gone", "0")));
        }
        return new RuleState(new Rules(rules), gone);
    }
}
