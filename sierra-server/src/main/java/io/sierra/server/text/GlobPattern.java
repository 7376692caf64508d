package io.sierra.server.text;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A Redis glob pattern: {@code *} matches any text, {@code ?} one character, {@code [a-z]} and
 * {@code [^a-z]} a character class, and a backslash escapes the next character. Matching takes at
 * most pattern length times text length steps, and allocates nothing.
 */
public final class GlobPattern {
    private static final int CONTINUATION_BITS = 6;
    private static final int CONTINUATION_MASK = 0x3F;

    private final List<Element> elements;
    private final byte[] literalStart;

    private sealed interface Element {
        /** Matches any text, including the empty text. */
        record AnyText() implements Element {}

        record OneCharacter(CharacterClass characters) implements Element {}
    }

    private interface CharacterClass {
        boolean contains(int codePoint);
    }

    /** Code points from {@code first} to {@code last}, both inclusive. */
    private record Span(int first, int last) {}

    private GlobPattern(List<Element> elements, String literalStart) {
        this.elements = List.copyOf(elements);
        this.literalStart = literalStart.getBytes(StandardCharsets.UTF_8);
    }

    /** Compiles a pattern. Every text is valid: an unclosed bracket extends to the end. */
    public static GlobPattern of(String pattern) {
        String literalStart = pattern.split("[*?\\[\\\\]", 2)[0];
        return new GlobPattern(
                new PatternParser(pattern.codePoints().toArray()).elements(), literalStart);
    }

    /** Returns the UTF-8 prefix that all matches share. Callers must not modify the array. */
    public byte[] literalStart() {
        return literalStart;
    }

    /** Returns true if this is a {@code literal*} pattern matching all texts with this prefix. */
    public boolean matchesAll(byte[] prefix) {
        int literals = (int) new String(literalStart, StandardCharsets.UTF_8).codePoints().count();
        int length = literalStart.length;
        return elements.size() == literals + 1
                && isAnyText(literals)
                && prefix.length >= length
                && Arrays.equals(prefix, 0, length, literalStart, 0, length);
    }

    public boolean matches(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return matches(utf8, utf8.length);
    }

    /** Returns true if the UTF-8 text in the first {@code length} bytes matches as a whole. */
    public boolean matches(byte[] utf8, int length) {
        int element = 0;
        int position = 0;
        int star = -1;
        int starPosition = 0;
        while (position < length) {
            boolean isStar = element < elements.size() && isAnyText(element);
            if (isStar) {
                star = element++;
                starPosition = position;
            } else if (element < elements.size() && accepts(element, utf8, position, length)) {
                element++;
                position = next(utf8, position, length);
            } else if (star >= 0) {
                element = star + 1;
                starPosition = next(utf8, starPosition, length);
                position = starPosition;
            } else {
                return false;
            }
        }
        while (element < elements.size() && isAnyText(element)) {
            element++;
        }
        return element == elements.size();
    }

    private boolean isAnyText(int element) {
        return elements.get(element) instanceof Element.AnyText;
    }

    private boolean accepts(int element, byte[] utf8, int position, int length) {
        return elements.get(element) instanceof Element.OneCharacter(CharacterClass characters)
                && characters.contains(codePoint(utf8, position, length));
    }

    /** Returns the offset of the character after the character at {@code position}. */
    private static int next(byte[] utf8, int position, int length) {
        int next = position + 1;
        while (next < length && isContinuation(utf8[next])) {
            next++;
        }
        return next;
    }

    private static int codePoint(byte[] utf8, int position, int length) {
        int first = utf8[position];
        if (first >= 0) {
            return first;
        }
        int end = next(utf8, position, length);
        int codePoint = first & (CONTINUATION_MASK >>> (end - position - 1));
        for (int i = position + 1; i < end; i++) {
            codePoint = (codePoint << CONTINUATION_BITS) | (utf8[i] & CONTINUATION_MASK);
        }
        return codePoint;
    }

    private static boolean isContinuation(byte b) {
        return (b & ~CONTINUATION_MASK) == (byte) 0x80;
    }

    private static final class PatternParser {
        private final int[] pattern;
        private final List<Element> elements = new ArrayList<>();
        private int position;

        PatternParser(int[] pattern) {
            this.pattern = pattern;
        }

        List<Element> elements() {
            while (position < pattern.length) {
                int next = pattern[position++];
                switch (next) {
                    case '*' -> addAnyText();
                    case '?' -> add(_ -> true);
                    case '[' -> add(oneOf());
                    case '\\' -> add(exactly(escaped(next)));
                    default -> add(exactly(next));
                }
            }
            return elements;
        }

        private void addAnyText() {
            boolean isRepeated =
                    !elements.isEmpty() && elements.getLast() instanceof Element.AnyText;
            if (!isRepeated) {
                elements.add(new Element.AnyText());
            }
        }

        private void add(CharacterClass characters) {
            elements.add(new Element.OneCharacter(characters));
        }

        private static CharacterClass exactly(int wanted) {
            return codePoint -> codePoint == wanted;
        }

        /** Consumes the character after a backslash. A trailing backslash stands for itself. */
        private int escaped(int backslash) {
            return position < pattern.length ? pattern[position++] : backslash;
        }

        private CharacterClass oneOf() {
            boolean isNegated = position < pattern.length && pattern[position] == '^';
            if (isNegated) {
                position++;
            }
            List<Span> spans = new ArrayList<>();
            while (position < pattern.length && pattern[position] != ']') {
                spans.add(span());
            }
            position++;
            return codePoint -> isIn(spans, codePoint) != isNegated;
        }

        private Span span() {
            int first = member();
            boolean isRange =
                    position + 1 < pattern.length
                            && pattern[position] == '-'
                            && pattern[position + 1] != ']';
            if (!isRange) {
                return new Span(first, first);
            }
            position++;
            int last = member();
            return new Span(Math.min(first, last), Math.max(first, last));
        }

        private int member() {
            int next = pattern[position++];
            return next == '\\' ? escaped(next) : next;
        }

        private static boolean isIn(List<Span> spans, int codePoint) {
            for (int i = 0; i < spans.size(); i++) {
                Span span = spans.get(i);
                if (span.first <= codePoint && codePoint <= span.last) {
                    return true;
                }
            }
            return false;
        }
    }
}
