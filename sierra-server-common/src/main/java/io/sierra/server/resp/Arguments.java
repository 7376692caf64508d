package io.sierra.server.resp;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A decoded request: the command name at index 0, followed by its arguments. A caller that obtains
 * a byte array may keep it without copying.
 */
public final class Arguments {
    /** Fits an append with all options. */
    private static final int INITIAL_CAPACITY = 24;

    /** Estimated memory overhead per element, including the objects parsed from the element. */
    private static final int ELEMENT_BYTES = 100;

    private byte[][] values;

    /** Null while all elements are bulk strings, which is the usual case. */
    private ArgumentKind @Nullable [] kinds;

    private int count;
    private boolean isCut;
    private @Nullable String rejection;

    Arguments(int expectedCount) {
        values = new byte[Math.min(expectedCount, INITIAL_CAPACITY)][];
    }

    /** Creates a request of UTF-8 bulk strings. */
    public static Arguments of(String name, String... arguments) {
        Arguments request = new Arguments(1 + arguments.length);
        request.add(name.getBytes(StandardCharsets.UTF_8));
        for (String argument : arguments) {
            request.add(argument.getBytes(StandardCharsets.UTF_8));
        }
        return request;
    }

    /** Creates a request of bulk strings, the first of which is the command name. */
    public static Arguments of(List<byte[]> elements) {
        Arguments request = new Arguments(elements.size());
        elements.forEach(request::add);
        return request;
    }

    /** Creates the placeholder of a discarded request, which is answered with {@code rejection}. */
    public static Arguments rejected(String rejection) {
        Arguments request = new Arguments(0);
        request.reject(rejection);
        return request;
    }

    /** Returns the number of elements, including the command name. */
    public int count() {
        return count;
    }

    public long lengthBytes() {
        long length = 0;
        for (int i = 0; i < count; i++) {
            length += values[i].length;
        }
        return length;
    }

    public long heldBytes() {
        return heldBytes(lengthBytes(), count);
    }

    static long heldBytes(long lengthBytes, int count) {
        return lengthBytes + (long) ELEMENT_BYTES * count;
    }

    /** Returns an element's bytes: the digits of a number, or empty for a type without text. */
    public byte[] bytes(int index) {
        assert index < count;
        return values[index];
    }

    public ArgumentKind kind(int index) {
        assert index < count;
        ArgumentKind[] known = kinds;
        return known == null ? ArgumentKind.BULK : known[index];
    }

    /** Decodes an element as UTF-8, replacing malformed sequences. */
    public String text(int index) {
        return new String(bytes(index), StandardCharsets.UTF_8);
    }

    public String upperCaseName() {
        return upperCaseText(0);
    }

    /**
     * Returns an element with only its ASCII letters in upper case. Unicode case mapping expands
     * some letters to two, which could turn an ordinary argument into a keyword.
     */
    public String upperCaseText(int index) {
        byte[] text = bytes(index);
        byte[] upper = new byte[text.length];
        for (int i = 0; i < text.length; i++) {
            upper[i] = (byte) upperCase(text[i]);
        }
        return new String(upper, StandardCharsets.UTF_8);
    }

    /** Returns true if the element is text equal to the upper-case keyword, ignoring ASCII case. */
    public boolean isKeyword(int index, String keyword) {
        return equalsIgnoringCase(bytes(index), keyword) && kind(index).isText();
    }

    /**
     * Returns the error for a well-formed request that the decoder discarded, for example for
     * exceeding a size limit. Returns null for an ordinary request.
     */
    public @Nullable String rejection() {
        return rejection;
    }

    public List<byte[]> bytesFrom(int first) {
        return IntStream.range(first, count()).mapToObj(this::bytes).toList();
    }

    public List<String> textsFrom(int first) {
        return IntStream.range(first, count()).mapToObj(this::text).toList();
    }

    /** Returns the elements from index {@code first} as a separate request. */
    public Arguments sliceFrom(int first) {
        Arguments rest = new Arguments(count - first);
        for (int i = first; i < count; i++) {
            rest.add(kind(i), values[i]);
        }
        return rest;
    }

    /** Returns the first {@code length} elements, plus a placeholder for the rest. */
    public Arguments truncate(int length, String placeholder) {
        Arguments shorter = new Arguments(length + 1);
        for (int i = 0; i < length; i++) {
            shorter.add(values[i]);
        }
        shorter.add(placeholder.getBytes(StandardCharsets.UTF_8));
        shorter.isCut = true;
        return shorter;
    }

    /** Returns true if the last element is the placeholder of {@link #truncate}. */
    public boolean isTruncated() {
        return isCut;
    }

    void add(byte[] bulk) {
        add(ArgumentKind.BULK, bulk);
    }

    void add(ArgumentKind kind, byte[] value) {
        if (count == values.length) {
            grow();
        }
        if (kind != ArgumentKind.BULK || kinds != null) {
            kindsForWriting()[count] = kind;
        }
        values[count++] = value;
    }

    void reject(String text) {
        rejection = text;
        values = new byte[][] {};
        kinds = null;
        count = 0;
    }

    private void grow() {
        int capacity = Math.max(INITIAL_CAPACITY, values.length * 2);
        values = Arrays.copyOf(values, capacity);
        if (kinds != null) {
            kinds = Arrays.copyOf(kinds, capacity);
        }
    }

    private ArgumentKind[] kindsForWriting() {
        ArgumentKind[] known = kinds;
        if (known == null) {
            known = new ArgumentKind[values.length];
            Arrays.fill(known, ArgumentKind.BULK);
            kinds = known;
        }
        return known;
    }

    private static boolean equalsIgnoringCase(byte[] value, String upperCase) {
        if (value.length != upperCase.length()) {
            return false;
        }
        for (int i = 0; i < value.length; i++) {
            if (upperCase(value[i]) != upperCase.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private static int upperCase(byte letter) {
        return letter >= 'a' && letter <= 'z' ? letter - ('a' - 'A') : letter;
    }

    @Override
    public String toString() {
        return count == 0
                ? "(refused)"
                : text(0).toUpperCase(Locale.ROOT) + " with " + (count - 1) + " arguments";
    }
}
