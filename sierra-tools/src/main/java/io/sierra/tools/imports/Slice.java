package io.sierra.tools.imports;

import java.util.List;
import java.util.stream.IntStream;

/** One of {@code count} equal parts of all hashes. A table that is too large is built in slices. */
record Slice(int index, int count) {
    static final Slice ALL = new Slice(0, 1);

    /** Returns enough slices for each part of a table to fit into the given memory. */
    static List<Slice> toFit(long tableBytes, long limitBytes) {
        return ALL.split((int) (tableBytes / limitBytes) + 1);
    }

    List<Slice> split(int parts) {
        return IntStream.range(0, parts)
                .mapToObj(i -> new Slice(index + i * count, parts * count))
                .toList();
    }

    boolean contains(long hash) {
        return Math.floorMod(hash, count) == index;
    }
}
