package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.sierra.protocol.consumer.StreamPrefixes;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * The Kafka connector's settings that decide which events are published. Every offset that the
 * connector stores records them.
 *
 * @param names empty to select all names
 * @param version a higher version accepts a wider filter without a reset
 */
record SourceFilter(
        StreamPrefixes prefixes,
        List<String> names,
        List<String> excludedNames,
        boolean hasTildeStreams,
        boolean hasDeletions,
        int version) {

    /** Ignores the fields that a later release appends. */
    private static final Pattern ENCODED =
            Pattern.compile(
                    "prefixes=([^;]*);names=([^;]*);excluded=([^;]*);tilde=(true|false)"
                            + ";deletions=(true|false);version=(\\d+)(;.*)?");

    boolean selectsName(String name) {
        return (names.isEmpty() || names.contains(name)) && !excludedNames.contains(name);
    }

    SourceFilter withVersion(int newVersion) {
        return new SourceFilter(
                prefixes, names, excludedNames, hasTildeStreams, hasDeletions, newVersion);
    }

    /** Returns the settings by which this filter selects events that an earlier filter skipped. */
    List<String> settingsWiderThan(SourceFilter earlier) {
        List<String> settings = new ArrayList<>();
        if (!prefixes.each().stream().allMatch(earlier.prefixes::match)) {
            settings.add(SourceConfig.STREAM_PREFIXES);
        }
        if (!earlier.names.isEmpty() && !selectsOnly(earlier.names)) {
            settings.add(SourceConfig.EVENT_NAMES);
        }
        if (earlier.excludedNames.stream().anyMatch(this::selectsName)) {
            settings.add(SourceConfig.EXCLUDED_EVENT_NAMES);
        }
        if (hasTildeStreams && !earlier.hasTildeStreams) {
            settings.add(SourceConfig.INCLUDE_TILDE_STREAMS);
        }
        if (hasDeletions && !earlier.hasDeletions) {
            settings.add(SourceConfig.DELETIONS_TOPIC);
        }
        return settings;
    }

    private boolean selectsOnly(List<String> allowed) {
        return !names.isEmpty()
                && names.stream().filter(this::selectsName).allMatch(allowed::contains);
    }

    /** Returns a text that needs no escaping in JSON, or in a shell's single quotes. */
    String encode() {
        return "prefixes=%s;names=%s;excluded=%s;tilde=%s;deletions=%s;version=%s"
                .formatted(
                        encodeList(prefixes.each()),
                        encodeList(names),
                        encodeList(excludedNames),
                        hasTildeStreams,
                        hasDeletions,
                        version);
    }

    static SourceFilter decode(String text) {
        Matcher fields = ENCODED.matcher(text);
        if (!fields.matches()) {
            throw malformed(text);
        }
        try {
            return new SourceFilter(
                    new StreamPrefixes(decodeList(fields.group(1))),
                    decodeList(fields.group(2)),
                    decodeList(fields.group(3)),
                    Boolean.parseBoolean(fields.group(4)),
                    Boolean.parseBoolean(fields.group(5)),
                    Integer.parseInt(fields.group(6)));
        } catch (IllegalArgumentException e) {
            throw malformed(text);
        }
    }

    private static ConnectException malformed(String text) {
        return new ConnectException("The offset has a malformed filter: " + text);
    }

    private static String encodeList(List<String> values) {
        return values.stream().map(value -> URLEncoder.encode(value, UTF_8)).collect(joining(","));
    }

    private static List<String> decodeList(String text) {
        return Stream.of(text.split(",", -1))
                .filter(value -> !value.isEmpty())
                .map(value -> URLDecoder.decode(value, UTF_8))
                .toList();
    }
}
