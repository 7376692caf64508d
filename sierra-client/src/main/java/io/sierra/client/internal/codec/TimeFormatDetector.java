package io.sierra.client.internal.codec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects how the date-time values in a stored event payload were serialized, so that they are read
 * back correctly. Up to client 0.2.0, the application's Jackson mapper wrote and read them. Later
 * releases write times with their zones, and read them as written.
 *
 * @param zone the zone to which the mapper converts the times that it reads
 * @param mapper writes as the application's mapper does
 * @param codec writes times with their zones
 */
public record TimeFormatDetector(TimeZone zone, Encoder mapper, Encoder codec) {
    private static final Pattern TIME =
            Pattern.compile(
                    "\\d\\d:\\d\\d[\\d:.]{0,13} ?(Z|[+-][\\d:]{2,8})(\\[[\\w/+:-]{1,64}])?");

    /** Serializes a value. */
    public interface Encoder {
        byte[] encode(Object value) throws IOException;
    }

    /** Returns the times in a payload, or none if all are already in the mapper's zone UTC. */
    public List<String> affectedIn(byte[] payload) {
        List<String> times = timesIn(payload);
        return times.stream().allMatch(time -> time.endsWith("Z"))
                        && zone.toZoneId().normalized().equals(ZoneOffset.UTC)
                ? List.of()
                : times;
    }

    /** Returns true if the codec writes one of the stored times for a value, but the mapper not. */
    public boolean wereWrittenWithZones(List<String> stored, Object value) {
        try {
            List<String> byMapper = timesIn(mapper.encode(value));
            Set<String> unexplained = surplus(stored, byMapper);
            return !unexplained.isEmpty()
                    && !Collections.disjoint(
                            unexplained, surplus(timesIn(codec.encode(value)), byMapper));
        } catch (IOException | RuntimeException e) { // a getter may fail for an old event
            return stored.stream().anyMatch(time -> time.endsWith("]"));
        }
    }

    private static Set<String> surplus(List<String> times, List<String> others) {
        Map<String, Integer> counts = new HashMap<>();
        times.forEach(time -> counts.merge(time, 1, Integer::sum));
        others.forEach(time -> counts.computeIfPresent(time, (key, n) -> n == 1 ? null : n - 1));
        return counts.keySet();
    }

    private static List<String> timesIn(byte[] payload) {
        String text = new String(payload, StandardCharsets.ISO_8859_1);
        List<String> times = new ArrayList<>();
        Matcher time = TIME.matcher(text);
        for (int colon = text.indexOf(':', 2); colon >= 0; colon = text.indexOf(':', colon + 1)) {
            if (Character.isDigit(text.charAt(colon - 1))
                    && time.region(colon - 2, text.length()).lookingAt()) {
                times.add(time.group());
                colon = time.end();
            }
        }
        return times;
    }
}
