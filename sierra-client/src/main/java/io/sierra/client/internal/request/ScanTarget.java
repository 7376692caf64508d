package io.sierra.client.internal.request;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.PartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a query reads: a stream, a partition, or the streams with a tag.
 *
 * @param stream null for a partition or tag, whose events are numbered by sequence
 * @param key the partition key of the stream or tag; null for a whole partition
 */
public record ScanTarget(@Nullable String stream, @Nullable PartitionKey key, int partition) {
    /** Matches a stream prefix that determines the tag of its streams. */
    private static final Pattern TAGGED = Pattern.compile("[^{]*\\{[^}]+}.*", Pattern.DOTALL);

    public static ScanTarget ofStream(String stream, PartitionKey key) {
        return new ScanTarget(stream, key, /* partition= */ -1);
    }

    public static ScanTarget ofPartition(int partition) {
        if (partition < 0) {
            throw new IllegalArgumentException(
                    "partition must not be negative, but got " + partition);
        }
        return new ScanTarget(/* stream= */ null, /* key= */ null, partition);
    }

    public static ScanTarget ofTag(String tag) {
        if (tag.isEmpty() || tag.contains("{") || tag.contains("}")) {
            throw new IllegalArgumentException(
                    "invalid tag \""
                            + tag
                            + "\": pass only the text between the braces, such as shop for"
                            + " order-17:{shop}");
        }
        return new ScanTarget(
                /* stream= */ null, AppendRequest.keyOf("{" + tag + "}"), /* partition= */ -1);
    }

    /** Returns the key hash or partition id by which reads are routed. */
    public int scope() {
        return partitionIn(PartitionKey::hash);
    }

    public boolean isStream() {
        return stream != null;
    }

    /** Returns a mutable {@code ESCAN} or {@code EPSCAN} command, to which options can be added. */
    public List<Object> scan(String start, String end) {
        return new ArrayList<>(
                stream == null
                        ? List.of("EPSCAN", key == null ? partition : key, start, end)
                        : List.of(
                                "ESCAN",
                                stream,
                                start,
                                end,
                                "PARTITION_KEY",
                                Objects.requireNonNull(key)));
    }

    /** Returns the command that asks the leader for the last version or sequence. */
    public List<Object> last() {
        return stream == null
                ? List.of("EPSEQ", key == null ? partition : key)
                : List.of("ESVER", stream, "PARTITION_KEY", Objects.requireNonNull(key));
    }

    public long numberOf(StoredEvent event) {
        return isStream() ? event.version() : event.sequence();
    }

    /** Returns false for events of other tags, which the server does not filter out. */
    public boolean includes(StoredEvent event) {
        return includes(event.stream());
    }

    /** Returns false for a stream with another tag. */
    public boolean includes(String streamId) {
        return isStream() || key == null || AppendRequest.keyOf(streamId).equals(key);
    }

    /** Returns false if all streams with this prefix have another tag. */
    public boolean mayIncludePrefix(String prefix) {
        return !TAGGED.matcher(prefix).matches() || includes(prefix);
    }

    /** Returns the partition of the events, given a function that maps keys to partitions. */
    public int partitionIn(ToIntFunction<PartitionKey> partitionOf) {
        return key == null ? partition : partitionOf.applyAsInt(key);
    }
}
