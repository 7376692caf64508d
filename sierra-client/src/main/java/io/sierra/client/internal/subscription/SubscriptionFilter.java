package io.sierra.client.internal.subscription;

import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Streams and partitions that are followed.
 *
 * @param stream null: all streams
 * @param fromVersion of {@code stream}
 * @param prefix of stream names; empty: all
 * @param partitions empty: all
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

    String partitionSet() {
        return partitions.isEmpty()
                ? "*"
                : partitions.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
