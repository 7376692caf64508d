package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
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
 * The append results that {@link EmbeddedStoreMain} processes received. Each result is written to a
 * file before the appending thread continues, so it survives SIGKILL.
 */
final class EmbeddedAppendLedger {
    private static final String STORED = "stored";
    private static final String REJECTED = "refused";
    private static final String VIOLATION = "violation";

    /** Replaces the line breaks in a violation's stack trace, so that it fits on one line. */
    private static final char LINE_END = '\0';

    private final Map<UUID, EventLocation> stored = new HashMap<>();
    private final Set<UUID> rejected = new HashSet<>();

    record EventLocation(String stream, long version, int partition, long sequence) {}

    /** Writes the ledger file of one process. Thread-safe. */
    static final class Recorder implements AutoCloseable {
        /** The ledger file; not a FileChannel, because an interrupt would close that. */
        private final FileOutputStream file;

        Recorder(Path path) throws IOException {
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

        void rejected(List<NewEvent> events) {
            StringBuilder lines = new StringBuilder();
            events.forEach(event -> lines.append(REJECTED + " " + event.id() + "\n"));
            write(lines.toString());
        }

        void violation(Throwable what) {
            StringWriter trace = new StringWriter();
            what.printStackTrace(new PrintWriter(trace));
            write(VIOLATION + " " + trace.toString().replace('\n', LINE_END) + "\n");
        }

        private void write(String lines) {
            try {
                file.write(lines.getBytes(UTF_8)); // one write, so threads do not interleave
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** Loads the ledger file of a process that has exited. */
    void add(Path path) throws IOException {
        String text = Files.readString(path);
        String whole = text.substring(0, text.lastIndexOf('\n') + 1);
        for (String line : whole.lines().toList()) {
            String[] words = line.split(" ", 6);
            switch (words[0]) {
                case STORED ->
                        stored.put(
                                UUID.fromString(words[1]),
                                new EventLocation(
                                        words[2],
                                        Long.parseLong(words[3]),
                                        Integer.parseInt(words[4]),
                                        Long.parseLong(words[5])));
                case REJECTED -> rejected.add(UUID.fromString(words[1]));
                default ->
                        throw new InvariantViolation(
                                line.substring(VIOLATION.length() + 1).replace(LINE_END, '\n'));
            }
        }
    }

    int storedCount() {
        return stored.size();
    }

    /** Fails unless {@code events} has every acknowledged event and no rejected event. */
    void compare(Map<UUID, EventLocation> events) {
        stored.forEach((id, place) -> {
            EventLocation found = events.get(id);
            require(
                    Objects.equals(found, place),
                    "event %s was acknowledged at %s, and is at %s",
                    id,
                    place,
                    found);
        });
        rejected.forEach(id ->
                require(
                        !events.containsKey(id),
                        "event %s was refused, and is at %s",
                        id,
                        events.get(id)));
    }
}
