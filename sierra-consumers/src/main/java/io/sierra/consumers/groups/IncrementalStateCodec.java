package io.sierra.consumers.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupPartitionState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Encodes and replays the state of a consumer group as a snapshot followed by changes. A group uses
 * this format while it tracks failed streams, which can make its state too large to rewrite each
 * time. There are three kinds of JSON records:
 *
 * <pre>
 * snapshot  {"names": …, "snapshot": true, "patch": {…}, "rows": […], "parts": 2}
 * change    {"after": 41, "patch": {"next": {"3": 90}}, "rows": […], "parts": 2}
 * part      {"rows": […]}
 * </pre>
 *
 * <p>The first key identifies the kind of record. A snapshot is also a valid text for {@link
 * GroupStateCodec}, with the next generation, so a reader that ignores the other records restarts
 * all members at safe checkpoints. With many failed streams, that text has only the first open
 * sequences, and a patch and rows supply the rest.
 *
 * <p>A change applies to the state at version {@code after}. Its patch has the values of the text
 * that differ, with array indexes as keys and null for a removed key.
 *
 * <p>A row describes one failed stream. It starts with the index among {@link GroupState#filters},
 * the partition and the stream id, and ends there if the stream is removed. Rows that do not fit go
 * into the directly preceding {@code parts}, which have no effect of their own.
 */
final class IncrementalStateCodec {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final int PART_BYTES = 64 << 10;

    /** The approximate length of a row without its stream id. */
    private static final int ROW_BYTES = 80;

    private final ObjectNode last;
    private final Iterator<ArrayNode> rows;
    private int parts;
    private boolean hasNext = true;

    private IncrementalStateCodec(ObjectNode last, Stream<ArrayNode> rows) {
        this.last = last;
        this.rows = rows.iterator();
    }

    static IncrementalStateCodec snapshot(GroupState state) {
        if (state.failedCount() <= ConsumerGroup.MIN_STREAM_LIMIT) {
            return new IncrementalStateCodec(
                    GroupStateCodec.toJson(state.fenced()).put("snapshot", true), Stream.empty());
        }
        ObjectNode text =
                GroupStateCodec.toJson(
                        state.fenced()
                                .withEachPartition(partition ->
                                        new GroupPartitionState(
                                                partition.firstUnacknowledgedSequence(),
                                                partition.owner())));
        JsonNode patch = difference(text, headOf(state.fenced()));
        text.put("snapshot", true).set("patch", patch);
        return new IncrementalStateCodec(text, rowsOf(withoutStreams(state), state));
    }

    static IncrementalStateCodec change(long after, GroupState previous, GroupState state) {
        ObjectNode text = JSON.objectNode().put("after", after);
        text.set("patch", difference(headOf(previous), headOf(state)));
        return new IncrementalStateCodec(text, rowsOf(previous, state));
    }

    static byte[] emptyPart() {
        return GroupStateCodec.bytesOf(JSON.objectNode().set("rows", JSON.arrayNode()));
    }

    boolean hasNext() {
        return hasNext;
    }

    /** Returns the payload of the next record. Encodes only one part at a time. */
    byte[] next() {
        ArrayNode page = JSON.arrayNode();
        int bytes = 0;
        while (rows.hasNext() && bytes < PART_BYTES) {
            ArrayNode row = rows.next();
            bytes += ROW_BYTES + row.get(2).asText().getBytes(UTF_8).length;
            page.add(row);
        }
        hasNext = rows.hasNext();
        ObjectNode record = hasNext ? JSON.objectNode() : last;
        if (!page.isEmpty()) {
            record.set("rows", page);
        }
        if (hasNext) {
            parts++;
        } else if (parts > 0) {
            record.put("parts", parts);
        }
        return GroupStateCodec.bytesOf(record);
    }

    /** Returns the text of a state without its failed streams. */
    static ObjectNode headOf(GroupState state) {
        return GroupStateCodec.toJson(withoutStreams(state));
    }

    private static GroupState withoutStreams(GroupState state) {
        return state.withEachPartition(partition -> partition.withFailures(FailedStreams.NONE));
    }

    /** Returns the failed streams by filter and partition. */
    private static List<FailedStreams> tablesOf(GroupState state) {
        List<FailedStreams> tables = new ArrayList<>();
        state.filters()
                .forEach(each ->
                        each.partitions()
                                .forEach(partition -> tables.add(partition.failedStreams())));
        return tables;
    }

    private static Stream<ArrayNode> rowsOf(GroupState previous, GroupState state) {
        int partitions = state.group().partitions().size();
        List<FailedStreams> before = tablesOf(previous);
        List<FailedStreams> after = tablesOf(state);
        List<Map.Entry<Integer, String>> changed = new ArrayList<>();
        IntStream.range(0, after.size())
                .boxed()
                .forEach(table ->
                        after.get(table)
                                .idsChangedSince(before.get(table))
                                .forEach(id -> changed.add(Map.entry(table, id))));
        return changed.stream()
                .map(each -> {
                    int table = each.getKey();
                    ArrayNode row =
                            JSON.arrayNode()
                                    .add(table / partitions)
                                    .add(table % partitions)
                                    .add(each.getValue());
                    FailedStream stream = after.get(table).find(each.getValue());
                    if (stream != null) {
                        FailedStreamCodec.writeRow(stream, row);
                    }
                    return row;
                });
    }

    private static JsonNode difference(JsonNode old, JsonNode now) {
        ObjectNode patch = JSON.objectNode();
        if (old.isObject() && now.isObject()) {
            old.fieldNames()
                    .forEachRemaining(key -> {
                        if (!now.has(key)) {
                            patch.putNull(key);
                        }
                    });
            now.forEachEntry((key, value) -> putDifference(patch, key, old.path(key), value));
        } else if (old.isArray() && old.size() == now.size()) {
            for (int i = 0; i < now.size(); i++) {
                putDifference(patch, Integer.toString(i), old.get(i), now.get(i));
            }
        } else {
            return now;
        }
        return patch;
    }

    private static void putDifference(ObjectNode patch, String key, JsonNode old, JsonNode now) {
        if (!old.equals(now)) {
            patch.set(key, difference(old, now));
        }
    }

    /** Rebuilds a state. Invalid records cause unchecked exceptions. */
    static final class Replay {
        private final JsonNode head;
        private final List<FailedStreams> tables;
        private final int partitions;

        Replay(GroupState start) {
            head = headOf(start);
            tables = tablesOf(start);
            partitions = start.group().partitions().size();
        }

        /** Starts at a snapshot, whose parts and rows must still be applied. */
        static Replay of(JsonNode snapshot) throws IOException {
            GroupState state = GroupStateCodec.stateOf(snapshot);
            return new Replay(state.withGeneration(snapshot.path("generation").asLong() - 1));
        }

        void apply(JsonNode record) {
            var _ = patched(head, record.path("patch"));
            for (JsonNode row : record.path("rows")) {
                Iterator<JsonNode> values = row.iterator();
                int table = values.next().asInt() * partitions + values.next().asInt();
                String id = values.next().asText();
                FailedStreams known = tables.get(table);
                tables.set(
                        table,
                        (values.hasNext()
                                        ? known.withStream(FailedStreamCodec.readRow(id, values))
                                        : known.withoutStream(id))
                                .resetChangeTracking());
            }
        }

        int failedCount() {
            return tables.stream().mapToInt(FailedStreams::size).sum();
        }

        GroupState state() throws IOException {
            Iterator<FailedStreams> each = tables.iterator();
            return GroupStateCodec.stateOf(head)
                    .withEachPartition(
                            partition -> partition.withFailures(each.next().resetChangeTracking()));
        }

        private static JsonNode patched(JsonNode old, JsonNode patch) {
            if (!patch.isObject() || !old.isContainerNode()) {
                return patch;
            }
            patch.forEachEntry((key, value) -> {
                if (old instanceof ArrayNode array) {
                    int index = Integer.parseInt(key);
                    array.set(index, patched(array.get(index), value));
                } else if (value.isNull()) {
                    ((ObjectNode) old).remove(key);
                } else {
                    ((ObjectNode) old).set(key, patched(old.path(key), value));
                }
            });
            return old;
        }
    }
}
