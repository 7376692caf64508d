package io.sierra.storage.index;

import static java.util.Objects.requireNonNull;

import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The reference model of one stream's versions or one partition's sequences. */
final class SeriesIndexReferenceModel {
    private final NavigableMap<Long, Long> locations = new TreeMap<>();
    private long end;

    void add(long location) {
        locations.put(end++, location);
    }

    /** Skips the next numbers, which creates a gap. */
    void skip(int count) {
        end += count;
    }

    /** Returns the next number to be assigned. */
    long end() {
        return end;
    }

    long location(long number) {
        return requireNonNull(locations.get(number));
    }

    /** Returns the highest existing number, or -1. */
    long last() {
        return lastUpTo(Long.MAX_VALUE);
    }

    /** Returns the highest existing number at or below {@code number}, or -1. */
    long lastUpTo(long number) {
        return orNone(locations.floorKey(number));
    }

    /** Returns the lowest existing number at or above {@code number}, or -1. */
    long firstFrom(long number) {
        return orNone(locations.ceilingKey(number));
    }

    /** Counts the consecutive existing numbers from {@code number} on, up to {@code max}. */
    int countFrom(long number, int max) {
        int count = 0;
        while (count < max && locations.containsKey(number + count)) count++;
        return count;
    }

    private static long orNone(@Nullable Long number) {
        return number == null ? -1 : number;
    }
}
