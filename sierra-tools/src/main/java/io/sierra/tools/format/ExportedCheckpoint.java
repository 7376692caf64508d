package io.sierra.tools.format;

import static io.sierra.protocol.consumer.ProcessorStateKeys.ANCHOR;
import static io.sierra.protocol.consumer.ProcessorStateKeys.PARKED;
import static io.sierra.protocol.consumer.ProcessorStateKeys.POSITION;
import static io.sierra.protocol.consumer.ProcessorStateKeys.REWOUND;
import static io.sierra.protocol.consumer.ProcessorStateKeys.SELECTIONS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.groups.GroupStateCodec;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import io.sierra.storage.read.CheckpointStreamNaming;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The saved positions of a consumer group or Java client processor, as parsed from an export file.
 * They refer to the source store, so an import translates them.
 */
public sealed interface ExportedCheckpoint {
    /** Parses a checkpoint line; returns null if the line records the deletion of a group. */
    static @Nullable ExportedCheckpoint of(EventLine line) throws IOException {
        if (CheckpointStreamNaming.isProcessorStream(line.stream())) {
            return ProcessorCheckpoint.parse(line.payload());
        }
        return line.payload().length == 0
                ? null
                : new GroupCheckpoint(
                        GroupStateCodec.readWithFilterHistory(line.payload()),
                        GroupStateCodec.readStartMillis(line.payload()),
                        line.payload());
    }

    /** Returns the first sequence of the partition that the consumer has not processed. */
    long next(int partition);

    /** Returns the consumer's start: it needs the events of the trims from this time on. */
    long startMillis();

    /**
     * Returns true if the consumer may process events with this name and stream id prefix.
     *
     * @param name null for events whose names are unknown
     */
    boolean selects(@Nullable String name, String idPrefix);

    /** Serializes this consumer's state with new positions, and relocates its parked events. */
    byte[] at(long[] positions, EventLocator locator) throws IOException;

    @FunctionalInterface
    interface EventLocator {
        /** Returns the position as "partition.sequence", or null if there is no such event. */
        @Nullable String find(UUID eventId) throws IOException;
    }

    /** The checkpoint of a consumer group. The imported group starts without members. */
    record GroupCheckpoint(List<ConsumerGroup> filters, long startMillis, byte[] payload)
            implements ExportedCheckpoint {
        @Override
        public long next(int partition) {
            return filters.stream().mapToLong(group -> next(group, partition)).min().orElseThrow();
        }

        private static long next(ConsumerGroup group, int partition) {
            return partition >= 0 && partition < group.partitions().size()
                    ? group.partitions().get(partition).firstUnacknowledgedSequence()
                    : 0;
        }

        @Override
        public boolean selects(@Nullable String name, String idPrefix) {
            return filters.stream().anyMatch(group -> selects(group.filter(), name, idPrefix));
        }

        private static boolean selects(GroupFilter filter, @Nullable String name, String idPrefix) {
            return (name == null || filter.names().isEmpty() || filter.names().contains(name))
                    && filter.prefixes().each().stream()
                            .anyMatch(prefix ->
                                    prefix.startsWith(idPrefix) || idPrefix.startsWith(prefix));
        }

        @Override
        public byte[] at(long[] positions, EventLocator locator) throws IOException {
            ConsumerGroup source = filters.getFirst();
            ConsumerGroup imported =
                    ConsumerGroup.startingAt(positions, source.filter(), /* generation= */ 0)
                            .withMaxDeliveries(source.maxDeliveries());
            return GroupStateCodec.write(imported, payload);
        }
    }

    /**
     * The positions and parked events of a Java client's processor, in the client's properties
     * format. Anchors and rewinds name sequences of the source and are omitted. All other
     * properties are copied unchanged.
     */
    record ProcessorCheckpoint(Properties properties) implements ExportedCheckpoint {
        private static final Pattern EXCEPTION =
                Pattern.compile("[\\w.$]+(Exception|Error)(?=:|$)");

        private static final String START = ProcessorStateKeys.NOTE + ProcessorStateKeys.START;
        private static final String SINCE = ProcessorStateKeys.NOTE + ProcessorStateKeys.SINCE;

        public static ProcessorCheckpoint parse(byte[] payload) throws IOException {
            Properties properties = new Properties();
            properties.load(new StringReader(new String(payload, UTF_8)));
            return new ProcessorCheckpoint(properties);
        }

        /** Returns where the processor began in each partition; empty if at the first event. */
        public long[] start() {
            String note = properties.getProperty(START, "");
            return note.isEmpty()
                    ? new long[0]
                    : Arrays.stream(note.split(",", -1)).mapToLong(Long::parseLong).toArray();
        }

        @Override
        public long startMillis() {
            return Long.parseLong(properties.getProperty(SINCE, "0"));
        }

        public ProcessorCheckpoint withStart(long[] start) {
            Properties changed = new Properties();
            changed.putAll(properties);
            changed.setProperty(
                    START,
                    Arrays.stream(start).mapToObj(Long::toString).collect(Collectors.joining(",")));
            return new ProcessorCheckpoint(changed);
        }

        @Override
        public long next(int partition) {
            return Long.parseLong(properties.getProperty(POSITION + partition, "0"));
        }

        @Override
        public boolean selects(@Nullable String name, String idPrefix) {
            // A revision, then one line per selection: order-* OrderPlaced:2 OrderPaid:1
            List<String> lines = properties.getProperty(SELECTIONS, "").lines().skip(1).toList();
            return lines.isEmpty() // the selections are not recorded
                    || lines.stream().anyMatch(line -> selects(line, name, idPrefix));
        }

        private static boolean selects(String selection, @Nullable String name, String idPrefix) {
            List<String> words = List.of(selection.replaceFirst("^\\? ", "").split(" ", -1));
            String prefix = URLDecoder.decode(words.getFirst().replaceFirst("[*+]$", ""), UTF_8);
            String event = name == null ? "" : URLEncoder.encode(name, UTF_8) + ":";
            return (prefix.startsWith(idPrefix) || idPrefix.startsWith(prefix))
                    && (words.size() == 1
                            || words.stream().skip(1).anyMatch(word -> word.startsWith(event)));
        }

        @Override
        public byte[] at(long[] positions, EventLocator locator) throws IOException {
            Properties translated = new Properties();
            for (String key : properties.stringPropertyNames()) {
                String[] values = properties.getProperty(key).split("\n", 3);
                if (key.startsWith(PARKED)) {
                    String position = locator.find(UUID.fromString(values[0]));
                    if (position != null) {
                        values[1] = values[1].isEmpty() ? "" : withoutMessage(values[1]);
                        translated.setProperty(PARKED + position, String.join("\n", values));
                    }
                } else if (Stream.of(POSITION, ANCHOR, REWOUND).noneMatch(key::startsWith)) {
                    translated.setProperty(key, properties.getProperty(key));
                }
            }
            for (int partition = 0; partition < positions.length; partition++) {
                translated.setProperty(POSITION + partition, Long.toString(positions[partition]));
            }
            StringWriter text = new StringWriter();
            translated.store(text, /* comments= */ null);
            return text.toString()
                    .lines()
                    .filter(line -> !line.startsWith("#")) // the date comment would vary
                    .sorted()
                    .collect(Collectors.joining("\n"))
                    .getBytes(UTF_8);
        }

        /** Strips the exception message, which earlier clients stored, from a parking reason. */
        private static String withoutMessage(String reason) {
            Matcher exception = EXCEPTION.matcher(reason);
            return exception.lookingAt() ? exception.group() : "it was parked before the import";
        }
    }
}
