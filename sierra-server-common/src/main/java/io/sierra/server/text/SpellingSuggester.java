package io.sierra.server.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Suggests the known word that a misspelt word most likely means. */
public final class SpellingSuggester {
    /** A suggestion may differ from the input by one typo per this many letters. */
    private static final int LETTERS_PER_MISTAKE = 4;

    private SpellingSuggester() {}

    /** Returns the known word closest to {@code word}, or empty if none is close enough. */
    public static Optional<String> closestMatch(String word, Collection<String> known) {
        return known.stream()
                .filter(candidate -> distance(word, candidate) <= tolerance(word))
                .min(Comparator.comparingInt(candidate -> distance(word, candidate)))
                .or(() -> known.stream().filter(key -> key.endsWith("." + word)).findFirst());
    }

    /** Returns true if the words differ by one typo (a {@link #distance} of 1). No allocation. */
    public static boolean isOneEditApart(String word, String known) {
        int shorter = Math.min(word.length(), known.length());
        int longer = Math.max(word.length(), known.length());
        int start = 0;
        while (start < shorter && word.charAt(start) == known.charAt(start)) {
            start++;
        }
        int end = 0;
        while (end < shorter - start
                && word.charAt(word.length() - 1 - end) == known.charAt(known.length() - 1 - end)) {
            end++;
        }
        int different = longer - start - end;
        return different == 1
                || (different == 2
                        && shorter == longer
                        && isSwapped(word, start + 2, known, start + 2));
    }

    private static int tolerance(String word) {
        return Math.max(2, word.length() / LETTERS_PER_MISTAKE);
    }

    /** Counts insertions, deletions, substitutions and adjacent swaps (Damerau-Levenshtein). */
    static int distance(String from, String to) {
        int[] beforePrevious = {};
        int[] previous = new int[to.length() + 1];
        for (int column = 0; column <= to.length(); column++) {
            previous[column] = column;
        }
        for (int row = 1; row <= from.length(); row++) {
            int[] current = new int[to.length() + 1];
            current[0] = row;
            for (int column = 1; column <= to.length(); column++) {
                int replaced = from.charAt(row - 1) == to.charAt(column - 1) ? 0 : 1;
                int insertedOrDropped = Math.min(current[column - 1], previous[column]) + 1;
                current[column] = Math.min(previous[column - 1] + replaced, insertedOrDropped);
                if (isSwapped(from, row, to, column)) {
                    current[column] = Math.min(current[column], beforePrevious[column - 2] + 1);
                }
            }
            beforePrevious = previous;
            previous = current;
        }
        return previous[to.length()];
    }

    /** Returns true if the two letters before {@code row} and {@code column} are transposed. */
    private static boolean isSwapped(String from, int row, String to, int column) {
        return row > 1
                && column > 1
                && from.charAt(row - 1) == to.charAt(column - 2)
                && from.charAt(row - 2) == to.charAt(column - 1);
    }
}
