package io.sierra.protocol.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A filter that selects the streams whose ids start with any of several prefixes.
 *
 * @param each sorted, without duplicates; only the empty prefix if all streams are selected
 */
public record StreamPrefixes(List<String> each) {
    public static final StreamPrefixes ALL = of("");

    /** The most prefixes in one command. */
    public static final int MAX_COUNT = 32;

    /** An unpaired surrogate, which no prefix in a command can contain. */
    private static final String SEPARATOR = String.valueOf(Character.MIN_HIGH_SURROGATE);

    private static final Pattern BY_SEPARATOR = Pattern.compile(SEPARATOR);

    /** A byte that UTF-8 never contains. */
    private static final int SEPARATOR_BYTE = 0xFF;

    public StreamPrefixes {
        each = each.isEmpty() || each.contains("") ? List.of("") : List.copyOf(new TreeSet<>(each));
    }

    public static StreamPrefixes of(String prefix) {
        return new StreamPrefixes(List.of(prefix));
    }

    public static StreamPrefixes ofUtf8(List<byte[]> prefixes) {
        return new StreamPrefixes(
                prefixes.stream().map(prefix -> new String(prefix, UTF_8)).toList());
    }

    /** Reverses {@link #joined}. */
    public static StreamPrefixes split(String joined) {
        return joined.contains(SEPARATOR)
                ? new StreamPrefixes(List.of(BY_SEPARATOR.split(joined, -1)))
                : of(joined);
    }

    /**
     * Returns the prefixes as one string, for a public record that cannot get another component.
     * The string has no UTF-8 encoding.
     */
    public String joined() {
        return String.join(SEPARATOR, each);
    }

    /** Returns the bytes that a token hashes, which for one prefix are its UTF-8. */
    public byte[] hashedBytes() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (String prefix : each) {
            if (out.size() > 0) {
                out.write(SEPARATOR_BYTE);
            }
            out.writeBytes(prefix.getBytes(UTF_8));
        }
        return out.toByteArray();
    }

    public boolean isSingle() {
        return each.size() == 1;
    }

    /** Returns true if a stream id, or a longer prefix, starts with one of these prefixes. */
    public boolean match(String stream) {
        for (String prefix : each) {
            if (stream.startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the longest single prefix that selects all these streams. */
    public String common() {
        String common = each.get(0);
        while (!each.get(each.size() - 1).startsWith(common)) {
            common = common.substring(0, common.offsetByCodePoints(common.length(), -1));
        }
        return common;
    }

    @Override
    public String toString() {
        return String.join(" or ", each);
    }
}
