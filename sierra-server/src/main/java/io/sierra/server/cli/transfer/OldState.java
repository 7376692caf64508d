package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.groups.Group;
import io.sierra.server.groups.GroupText;
import io.sierra.server.groups.PositionStreams;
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
import org.jspecify.annotations.Nullable;

/** Positions of a group or processor in the store that a file is from. */
sealed interface OldState {
    /** Reads the positions in a line; null if it tells that there is no group any more. */
    static @Nullable OldState of(EventLine line) throws IOException {
        if (PositionStreams.isOfProcessor(line.stream())) {
            Properties properties = new Properties();
            properties.load(new StringReader(new String(line.payload(), UTF_8)));
            return new OfProcessor(properties);
        }
        return line.payload().length == 0 ? null : new OfGroup(GroupText.read(line.payload()));
    }

    /** Sequence up to which everything was handled in a partition, exclusive. */
    long next(int partition);

    /**
     * Whether it may handle such events.
     *
     * @param streams letters with which the names of their streams begin
     */
    boolean selects(String name, String streams);

    /**
     * The same group or processor at other positions, as it is stored.
     *
     * @param places of events in this store
     */
    byte[] at(long[] positions, Places places) throws IOException;

    /** Finds events by their ids. */
    @FunctionalInterface
    interface Places {
        /** Partition and sequence with a dot between them; null if there is no such event. */
        @Nullable String find(UUID eventId) throws IOException;
    }

    /** Positions of a group, which has no members yet. */
    record OfGroup(Group group) implements OldState {
        @Override
        public long next(int partition) {
            return partition >= 0 && partition < group.partitions().size()
                    ? group.partitions().get(partition).firstOpen()
                    : 0;
        }

        @Override
        public boolean selects(String name, String streams) {
            Group.Filter filter = group.filter();
            return (filter.names().isEmpty() || filter.names().contains(name))
                    && (filter.streamPrefix().startsWith(streams)
                            || streams.startsWith(filter.streamPrefix()));
        }

        @Override
        public byte[] at(long[] positions, Places places) {
            return GroupText.write(
                    new Group(
                            group.filter(),
                            /* generation= */ 0,
                            /* members= */ List.of(),
                            Arrays.stream(positions)
                                    .mapToObj(next -> new Group.Share(next, /* owner= */ null))
                                    .toList(),
                            /* lastTimeout= */ null,
                            group.maxDeliveries()));
        }
    }

    /**
     * Positions and parked events of the Java client's processor, as its class ProcessorLines
     * writes them. What else it stores stays as it is.
     */
    record OfProcessor(Properties properties) implements OldState {
        private static final String SELECTIONS = "selections";
        private static final String POSITION = "position.";
        private static final String PARKED = "parked.";
        private static final Pattern EXCEPTION =
                Pattern.compile("[\\w.$]+(Exception|Error)(?=:|$)");

        @Override
        public long next(int partition) {
            return Long.parseLong(properties.getProperty(POSITION + partition, "0"));
        }

        @Override
        public boolean selects(String name, String streams) {
            // A revision, and a line for each selection: order-* OrderPlaced:2 OrderPaid:1
            List<String> lines = properties.getProperty(SELECTIONS, "").lines().skip(1).toList();
            return lines.isEmpty() // only the program knows
                    || lines.stream().anyMatch(line -> selects(line, name, streams));
        }

        private static boolean selects(String selection, String name, String streams) {
            List<String> words = List.of(selection.replaceFirst("^\\? ", "").split(" ", -1));
            String prefix = URLDecoder.decode(words.getFirst().replaceFirst("\\*$", ""), UTF_8);
            String event = URLEncoder.encode(name, UTF_8) + ":";
            return (prefix.startsWith(streams) || streams.startsWith(prefix))
                    && (words.size() == 1
                            || words.stream().skip(1).anyMatch(word -> word.startsWith(event)));
        }

        @Override
        public byte[] at(long[] positions, Places places) throws IOException {
            Properties moved = new Properties();
            for (String key : properties.stringPropertyNames()) {
                String[] values = properties.getProperty(key).split("\n", 3);
                if (key.startsWith(PARKED)) {
                    String place = places.find(UUID.fromString(values[0]));
                    if (place != null) {
                        values[1] = values[1].isEmpty() ? "" : withoutText(values[1]);
                        moved.setProperty(PARKED + place, String.join("\n", values));
                    }
                } else if (!key.startsWith(POSITION)) {
                    moved.setProperty(key, properties.getProperty(key));
                }
            }
            for (int partition = 0; partition < positions.length; partition++) {
                moved.setProperty(POSITION + partition, Long.toString(positions[partition]));
            }
            StringWriter text = new StringWriter();
            moved.store(text, /* comments= */ null);
            return text.toString()
                    .lines()
                    .filter(line -> !line.startsWith("#")) // the time, which would be a change
                    .sorted()
                    .collect(Collectors.joining("\n"))
                    .getBytes(UTF_8);
        }

        /** Leaves out what an exception says: earlier versions of the client stored it. */
        private static String withoutText(String reason) {
            Matcher exception = EXCEPTION.matcher(reason);
            return exception.lookingAt() ? exception.group() : "it was parked before the import";
        }
    }
}
