package io.sierra.client.internal.subscription;

import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.ArrayList;
import java.util.Comparator;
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
 * @param prefixes the subscriber must apply these too, because a server may apply shorter ones
 * @param partitions the partitions to read; empty for all partitions
 */
public record SubscriptionFilter(
        @Nullable String stream,
        long fromVersion,
        StreamPrefixes prefixes,
        Set<Integer> partitions) {
    /** Validates the prefixes that an application has passed. */
    public static StreamPrefixes prefixesOf(String first, String... more) {
        List<String> all = Stream.concat(Stream.of(first), Stream.of(more)).toList();
        if (all.size() > StreamPrefixes.MAX_COUNT) {
            throw new IllegalArgumentException(
                    "at most "
                            + StreamPrefixes.MAX_COUNT
                            + " stream prefixes are allowed, but got "
                            + all.size());
        }
        if (more.length > 0 && all.stream().anyMatch(prefix -> prefix.startsWith("$"))) {
            throw new IllegalArgumentException(
                    "a prefix that starts with $ cannot be combined with other prefixes, but got "
                            + all);
        }
        return new StreamPrefixes(all);
    }

    /**
     * Merges the most similar prefixes until a command can take them. A processor can have too
     * many, because it adds the stream of tombstones and the selections of other releases.
     */
    static StreamPrefixes withinLimit(StreamPrefixes prefixes) {
        List<String> each = prefixes.each();
        if (each.size() <= StreamPrefixes.MAX_COUNT) {
            return prefixes;
        }
        String merged =
                IntStream.range(1, each.size())
                        .mapToObj(i -> new StreamPrefixes(each.subList(i - 1, i + 1)).common())
                        .max(Comparator.comparingInt(String::length))
                        .orElseThrow();
        return withinLimit(
                new StreamPrefixes(
                        each.stream().map(one -> one.startsWith(merged) ? merged : one).toList()));
    }

    /** Returns the options of a command that select streams and event names. */
    public static List<Object> optionsOf(StreamPrefixes prefixes, List<String> names) {
        List<Object> words = new ArrayList<>();
        StreamPrefixes sent = withinLimit(prefixes);
        if (!sent.equals(StreamPrefixes.ALL)) {
            sent.each().forEach(prefix -> words.addAll(List.of("STREAMPREFIX", prefix)));
        }
        if (!names.isEmpty()) {
            words.addAll(List.of("NAMES", names.size()));
            words.addAll(names);
        }
        return words;
    }

    @Override
    public String toString() {
        if (stream != null) {
            return "stream " + stream;
        }
        return prefixes.equals(StreamPrefixes.ALL)
                ? "all streams"
                : "streams " + String.join("*, ", prefixes.each()) + "*";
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
