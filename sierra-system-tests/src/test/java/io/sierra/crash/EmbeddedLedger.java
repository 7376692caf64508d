package io.sierra.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Answers that programs got from their store. Each is in a file before its thread goes on, and
 * stays there if the process is killed.
 */
final class EmbeddedLedger {
    private static final String STORED = "stored";
    private static final String REFUSED = "refused";
    private static final String VIOLATION = "violation";

    /** Stands for the end of a line within a violation. */
    private static final char LINE_END = '\0';

    private final Map<UUID, Place> stored = new HashMap<>();
    private final Set<UUID> refused = new HashSet<>();

    /** Where an event stands. */
    record Place(String stream, long version, int partition, long sequence) {}

    /** The file of one program. Any thread. */
    static final class Writer implements AutoCloseable {
        /** Not a channel, which an interrupt would close. */
        private final FileOutputStream file;

        Writer(Path path) throws IOException {
            file = new FileOutputStream(path.toFile(), /* append= */ true);
        }

        void stored(AppendResult.Appended result) {
            StringBuilder lines = new StringBuilder();
            long sequence = result.firstPartitionSequence();
            for (AppendedEvent event : result.events()) {
                lines.append(STORED + " " + event.id() + " " + event.streamId() + " ");
                lines.append(event.streamVersion() + " " + result.partitionId() + " ");
                lines.append(sequence++ + "\n");
            }
            write(lines.toString());
        }

        void refused(List<NewEvent> events) {
            StringBuilder lines = new StringBuilder();
            events.forEach(event -> lines.append(REFUSED + " " + event.id() + "\n"));
            write(lines.toString());
        }

        void violation(Throwable what) {
            StringWriter trace = new StringWriter();
            what.printStackTrace(new PrintWriter(trace));
            write(VIOLATION + " " + trace.toString().replace('\n', LINE_END) + "\n");
        }

        private void write(String lines) {
            try {
                file.write(lines.getBytes(UTF_8)); // at once, so that no two threads mix theirs
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** Adds the file of a program that has ended. */
    void add(Path path) throws IOException {
        String text = Files.readString(path);
        String whole = text.substring(0, text.lastIndexOf('\n') + 1);
        for (String line : whole.lines().toList()) {
            String[] words = line.split(" ", 6);
            switch (words[0]) {
                case STORED ->
                        stored.put(
                                UUID.fromString(words[1]),
                                new Place(
                                        words[2],
                                        Long.parseLong(words[3]),
                                        Integer.parseInt(words[4]),
                                        Long.parseLong(words[5])));
                case REFUSED -> refused.add(UUID.fromString(words[1]));
                default ->
                        throw new Violation(
                                line.substring(VIOLATION.length() + 1).replace(LINE_END, '\n'));
            }
        }
    }

    int storedCount() {
        return stored.size();
    }

    /** Requires that a store has all that it acknowledged, and nothing that it refused. */
    void compare(Map<UUID, Place> events) {
        stored.forEach((id, place) -> {
            Place found = events.get(id);
            Violation.unless(
                    Objects.equals(found, place),
                    "event %s was acknowledged at %s, and is at %s",
                    id,
                    place,
                    found);
        });
        refused.forEach(id ->
                Violation.unless(
                        !events.containsKey(id),
                        "event %s was refused, and is at %s",
                        id,
                        events.get(id)));
    }
}
