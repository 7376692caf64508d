package io.sierra.client.internal.subscription;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the streams and partitions of a subscription.
 *
 * @param stream the only stream to read; null for all streams
 * @param fromVersion the first version of {@code stream} to read
 * @param prefix the prefix of the stream ids; empty for all streams
 * @param partitions the partitions to read; empty for all partitions
 */
public record SubscriptionFilter(
        @Nullable String stream, long fromVersion, String prefix, Set<Integer> partitions) {
    @Override
    public String toString() {
        if (stream != null) {
            return "stream " + stream;
        }
        return prefix.isEmpty() ? "all streams" : "streams " + prefix + "*";
    }

    public boolean includes(int partition) {
        return partitions.isEmpty() || partitions.contains(partition);
    }

    /** Returns the selected partitions of a store, as a sorted and mutable list. */
    List<Integer> partitionsOf(int count) {
        Stream<Integer> selected =
                partitions.isEmpty() ? IntStream.range(0, count).boxed() : partitions.stream();
        return selected.sorted().collect(Collectors.toCollection(ArrayList::new));
    }
}
