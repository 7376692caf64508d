package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.erase.SnapshotStreamNaming;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a stream in an import or export by its name and partition key, where a null key means
 * the stream's default key. Two references can be compared only if {@code PartitionKeyMapper} has
 * normalized their keys.
 */
public record StreamRef(String name, @Nullable UUID partitionKey) {
    private static final int MAX_LISTED = 20;

    /** Formats streams for a message, one per line. */
    public static String list(Collection<StreamRef> streams) {
        String names =
                streams.stream()
                        .map(StreamRef::name)
                        .sorted()
                        .limit(MAX_LISTED)
                        .map(ControlCharacters::escape)
                        .map("%n  %s"::formatted)
                        .collect(Collectors.joining());
        int more = streams.size() - MAX_LISTED;
        return more > 0 ? "%s%n  and %,d more".formatted(names, more) : names;
    }

    /** Returns true if the name is that of an application's snapshot stream. */
    public static boolean isSnapshotStream(String name) {
        return SnapshotStreams.isSnapshotStream(name) && SystemStreamKind.of(name) == null;
    }

    /** Returns true unless the name is that of a system stream or a snapshot stream. */
    public static boolean hasApplicationEvents(String name) {
        return SystemStreamKind.of(name) == null && !isSnapshotStream(name);
    }

    public PartitionKey keyBy(PartitionKeyRule rule) {
        return partitionKey == null ? rule.keyOf(StreamId.of(name)) : PartitionKey.of(partitionKey);
    }

    /** Returns the stream whose snapshots this stream holds, or null if it holds no snapshots. */
    public @Nullable StreamRef base() {
        StreamId base = SnapshotStreamNaming.baseStreamOf(StreamId.of(name));
        if (base == null) {
            return null;
        }
        boolean isDefault = base.defaultPartitionKey().toUuid().equals(partitionKey);
        return new StreamRef(base.toString(), isDefault ? null : partitionKey);
    }

    /** Returns a 64-bit hash, for compact tables with an entry for every stream of a file. */
    public long hash() {
        return hash(StreamId.of(name), partitionKey);
    }

    public static long hash(StreamId stream, @Nullable UUID partitionKey) {
        long nameHash = stream.defaultPartitionKey().leastSignificantBits();
        return partitionKey == null ? nameHash : 31 * nameHash + partitionKey.hashCode();
    }

    /** Reads the first page of the events in an inclusive range of versions. */
    public List<RespValue.Dictionary> firstPage(long first, long last, ReconnectingClient link)
            throws IOException {
        return eventsOf(link.call(command("ESCAN", first, last)));
    }

    /** Returns true if another page follows this page of a scan or listing. */
    public static boolean hasMore(RespValue page) throws IOException {
        return page.asDictionary().get("has_more").equals(new RespValue.Bool(true));
    }

    public static List<RespValue.Dictionary> eventsOf(RespValue page) throws IOException {
        return entriesOf(page, "events");
    }

    public static List<RespValue.Dictionary> entriesOf(RespValue page, String name)
            throws IOException {
        List<RespValue.Dictionary> events = new ArrayList<>();
        for (RespValue element : RespClient.elementsOf(page.asDictionary().get(name))) {
            events.add(
                    element instanceof RespValue.Array(var row)
                            ? new RespValue.Dictionary(new EventArrayMapView(row))
                            : element.asDictionary());
        }
        return events;
    }

    /** Returns the current last event of each stream that has one, without its contents. */
    public static Map<StreamRef, RespValue.Dictionary> lastEvents(
            List<StreamRef> streams, ReconnectingClient link) throws IOException {
        // Makes a follower catch up before the scans.
        var _ = link.callEach(streams, stream -> stream.command("ESVER"));
        var pages = link.callEach(streams, stream -> stream.previewFrom("+", "-"));
        Map<StreamRef, RespValue.Dictionary> last = new HashMap<>();
        for (StreamRef stream : streams) {
            eventsOf(pages.next()).forEach(event -> last.put(stream, event));
        }
        return last;
    }

    /** Returns the streams that are known to have had no event, not even an expired one. */
    public static Set<StreamRef> neverWritten(List<StreamRef> streams, ReconnectingClient link)
            throws IOException {
        var replies = link.callEach(streams, stream -> stream.command("ESLIFE"), "NOPERM");
        Set<StreamRef> found = new HashSet<>();
        for (StreamRef stream : streams) {
            if (replies.next() instanceof RespValue.Dictionary life
                    && life.get("last_version") instanceof RespValue.Null) {
                found.add(stream);
            }
        }
        return found;
    }

    /** Builds a command that reads the first event from a version on, without its contents. */
    public List<Object> previewFrom(Object start, Object end) {
        return command("ESCAN", start, end, "COUNT", 1, "PREVIEW", 0);
    }

    /** Builds a command that takes this stream, further arguments and the partition key. */
    public List<Object> command(String command, Object... arguments) {
        List<Object> words = new ArrayList<>(List.of(command, name));
        words.addAll(List.of(arguments));
        if (partitionKey != null) {
            words.addAll(List.of("PARTITION_KEY", partitionKey));
        }
        return words;
    }
}
