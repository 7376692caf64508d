package io.sierra.consumers.groups;

import static io.sierra.protocol.consumer.ProcessorStateKeys.ANCHOR;
import static io.sierra.protocol.consumer.ProcessorStateKeys.NOTE;
import static io.sierra.protocol.consumer.ProcessorStateKeys.PARKED;
import static io.sierra.protocol.consumer.ProcessorStateKeys.POSITION;
import static io.sierra.protocol.consumer.ProcessorStateKeys.REWOUND;
import static io.sierra.protocol.consumer.ProcessorStateKeys.SELECTIONS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.state.SystemStream;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and rewinds, on the server, the checkpoints that a Java client's processor has stored in
 * its system stream. They are in the client's properties format.
 */
record ProcessorCheckpoints(Node node, ListedStream stream) {
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);
    private static final String NAME = SystemStreamKind.Names.PROCESSOR_CHANGED;

    /** Lists the applied rewinds. */
    private static final String RESET = NOTE + ProcessorStateKeys.RESET;

    private static final String REWIND_TIME = NOTE + "cut_at";

    private record Stored(long version, Properties state) {}

    /** Returns the positions to which losses have moved the processor, or null. */
    GroupProblemReport.@Nullable Rewind rewinds() throws IOException {
        try {
            Properties state = read().map(Stored::state).orElseGet(Properties::new);
            Map<Integer, Long> rewound = new TreeMap<>();
            for (String key : state.stringPropertyNames()) {
                if (key.startsWith(REWOUND)) {
                    rewound.put(
                            Integer.valueOf(key.substring(REWOUND.length())),
                            Long.valueOf(state.getProperty(key)));
                }
            }
            return rewound.isEmpty()
                    ? null
                    : new GroupProblemReport.Rewind(
                            Long.parseLong(state.getProperty(REWIND_TIME)), rewound);
        } catch (IllegalArgumentException _) {
            return null; // not the state of a processor
        }
    }

    /**
     * Returns the new positions of the partitions in which the processor had passed lost events.
     */
    Map<Integer, Long> rewindTo(PendingRewind rewind) throws GroupException, IOException {
        Map<Integer, Long> rewound = new TreeMap<>();
        var _ =
                new SystemStream<>(
                                node,
                                stream.streamId(),
                                stream.partitionKey(),
                                RETRY_BACKOFF,
                                GroupException::new)
                        .compareAndAppend(() -> {
                            rewound.clear();
                            try {
                                return prepare(rewind, rewound);
                            } catch (IllegalArgumentException _) {
                                return null; // not the state of a processor
                            }
                        });
        return rewound;
    }

    /** Limits a comma-separated list of positions, which is in the order of the partitions. */
    private static String limited(String positions, PendingRewind rewind) {
        String[] each = positions.isEmpty() ? new String[0] : positions.split(",", -1);
        Arrays.setAll(
                each,
                id ->
                        Long.toString(
                                Math.min(
                                        Long.parseLong(each[id]),
                                        rewind.ends().getOrDefault(id, Long.MAX_VALUE))));
        return String.join(",", each);
    }

    private Optional<Stored> read() throws IOException {
        Optional<Map.Entry<Long, byte[]>> last =
                FirstEventReader.readFromStream(
                        node.reader(),
                        stream.streamId(),
                        stream.partitionKey(),
                        new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true),
                        node.reader().watermark(stream.partitionId()),
                        event ->
                                NAME.equals(new String(EventFieldCopier.nameOf(event), UTF_8))
                                        ? Map.entry(
                                                event.streamVersion(),
                                                EventFieldCopier.payloadOf(event))
                                        : null);
        if (last.isEmpty()) {
            return Optional.empty();
        }
        Properties state = new Properties();
        state.load(new StringReader(new String(last.get().getValue(), UTF_8)));
        return Optional.of(new Stored(last.get().getKey(), state));
    }

    private SystemStream.@Nullable Change prepare(PendingRewind rewind, Map<Integer, Long> rewound)
            throws IOException {
        Stored last = read().orElse(null);
        String revision = "cut-" + rewind.millis();
        if (last == null || last.state.getProperty(RESET, "").contains(revision + ";")) {
            return null;
        }
        Properties state = last.state;
        // Records the rewind as a reset, and gives the selections a new revision. Running instances
        // of the processor then reload the state.
        state.setProperty(RESET, state.getProperty(RESET, "") + revision + ";");
        state.computeIfPresent(
                SELECTIONS, (_, text) -> text.toString().replaceFirst("^.+", revision));
        state.computeIfPresent(
                NOTE + ProcessorStateKeys.START, (_, starts) -> limited(starts.toString(), rewind));
        for (String key : state.stringPropertyNames()) {
            String[] parts = key.split("\\.", -1);
            Long end =
                    parts.length > 1 && parts[1].matches("\\d+")
                            ? rewind.ends().get(Integer.valueOf(parts[1]))
                            : null;
            if (end == null) {
                continue;
            }
            if (key.startsWith(POSITION) && Long.parseLong(state.getProperty(key)) > end) {
                state.setProperty(key, end.toString());
                state.remove(ANCHOR + parts[1]);
                state.setProperty(REWOUND + parts[1], end.toString());
                state.setProperty(REWIND_TIME, Long.toString(rewind.millis()));
                rewound.put(Integer.valueOf(parts[1]), end);
            } else if (key.startsWith(PARKED) && Long.parseLong(parts[parts.length - 1]) >= end) {
                state.remove(key);
            }
        }
        StringWriter text = new StringWriter();
        state.store(text, /* comments= */ null);
        return new SystemStream.Change(NAME, text.toString().getBytes(UTF_8), last.version);
    }
}
