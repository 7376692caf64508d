package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.sierra.protocol.consumer.StreamPrefixes;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
        TildeStreams tildeStreams,
        boolean hasDeletions,
        boolean hasReceipts,
        int version) {

    /** The treatment of application events in streams whose id ends with {@code ~}. */
    enum TildeStreams {
        /** The task fails at such an event, so the offsets have passed none. */
        UNSET,
        SKIPPED,
        PUBLISHED
    }

    /** Accepts the offsets of 0.10.0, and ignores the fields that a later release appends. */
    private static final Pattern ENCODED =
            Pattern.compile(
                    "prefixes=([^;]*);names=([^;]*);excluded=([^;]*);tilde=(true|false)"
                            + ";deletions=(true|false);version=(\\d+)"
                            + "(?:;receipts=(true|false);tilde_unset=(true|false))?(;.*)?");

    boolean hasTildeStreams() {
        return tildeStreams == TildeStreams.PUBLISHED;
    }

    boolean selectsName(String name) {
        return (names.isEmpty() || names.contains(name)) && !excludedNames.contains(name);
    }

    /**
     * Returns the filter to record after the offsets of earlier filters. Removing the setting for
     * tilde streams must not hide that the offsets have skipped their events.
     */
    SourceFilter continuing(List<SourceFilter> earlier, int newVersion) {
        boolean hasSkipped =
                earlier.stream().anyMatch(filter -> filter.tildeStreams == TildeStreams.SKIPPED);
        return new SourceFilter(
                prefixes,
                names,
                excludedNames,
                hasSkipped ? TildeStreams.SKIPPED : tildeStreams,
                hasDeletions,
                hasReceipts,
                newVersion);
    }

    /** Returns the settings by which this filter selects events that an earlier filter skipped. */
    List<String> settingsWiderThan(SourceFilter earlier) {
        List<String> settings = new ArrayList<>();
        if (!prefixes.each().stream().allMatch(earlier.prefixes::match)) {
            settings.add(SourceConfig.STREAM_PREFIXES);
        }
        if ((!earlier.names.isEmpty() && !selectsOnly(earlier.names)) || addsReceiptsTo(earlier)) {
            settings.add(SourceConfig.EVENT_NAMES);
        }
        if (earlier.excludedNames.stream().anyMatch(this::needsHistoryOf)) {
            settings.add(SourceConfig.EXCLUDED_EVENT_NAMES);
        }
        if (hasTildeStreams() && earlier.tildeStreams == TildeStreams.SKIPPED) {
            settings.add(SourceConfig.INCLUDE_TILDE_STREAMS);
        }
        if (hasDeletions && !earlier.hasDeletions) {
            settings.add(SourceConfig.DELETIONS_TOPIC);
        }
        return settings;
    }

    private boolean addsReceiptsTo(SourceFilter earlier) {
        return hasReceipts && !earlier.hasReceipts && earlier.selectsName(Receipts.EVENT_NAME);
    }

    /** The exclusion of receipts is redundant, so removing it does not widen the filter. */
    private boolean needsHistoryOf(String excludedName) {
        return selectsName(excludedName)
                && (hasReceipts || !excludedName.equals(Receipts.EVENT_NAME));
    }

    private boolean selectsOnly(List<String> allowed) {
        return !names.isEmpty()
                && names.stream().filter(this::selectsName).allMatch(allowed::contains);
    }

    /** Returns a text that needs no escaping in JSON, or in a shell's single quotes. */
    String encode() {
        return "prefixes=%s;names=%s;excluded=%s;tilde=%s;deletions=%s;version=%s;receipts=%s;tilde_unset=%s"
                .formatted(
                        encodeList(prefixes.each()),
                        encodeList(names),
                        encodeList(excludedNames),
                        hasTildeStreams(),
                        hasDeletions,
                        version,
                        hasReceipts,
                        tildeStreams == TildeStreams.UNSET);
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
                    decodeTildeStreams(fields),
                    Boolean.parseBoolean(fields.group(5)),
                    !Objects.equals(fields.group(7), "false"), // 0.10.0 published receipts
                    Integer.parseInt(fields.group(6)));
        } catch (IllegalArgumentException e) {
            throw malformed(text);
        }
    }

    private static TildeStreams decodeTildeStreams(Matcher fields) {
        if (Boolean.parseBoolean(fields.group(8))) {
            return TildeStreams.UNSET;
        }
        return Boolean.parseBoolean(fields.group(4))
                ? TildeStreams.PUBLISHED
                : TildeStreams.SKIPPED;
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
