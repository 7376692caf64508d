package io.sierra.crash;

import io.sierra.client.EventTypes;
import io.sierra.client.Positions;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Follows all events and keeps the last version of each stream in a file, together with the
 * positions. Fails if an event does not directly follow the last one of its stream.
 */
final class ConsumerMain {
    private static final int EVENTS_BETWEEN = 50;

    private ConsumerMain() {}

    /** Content of the file: positions in the first line, then a line for each stream. */
    record State(Positions positions, Map<String, Long> lastVersions) {
        static State read(Path file) throws IOException {
            if (!Files.exists(file)) {
                return new State(Positions.START, new HashMap<>());
            }
            List<String> lines = Files.readAllLines(file);
            Map<String, Long> versions = new HashMap<>();
            for (String line : lines.subList(1, lines.size())) {
                String[] words = line.split(" ", 2);
                versions.put(words[1], Long.valueOf(words[0]));
            }
            return new State(Positions.parse(lines.getFirst()), versions);
        }

        void write(Path file) {
            StringBuilder text = new StringBuilder(positions + "\n");
            lastVersions.forEach((stream, last) -> text.append(last + " " + stream + "\n"));
            Path next = file.resolveSibling("consumer.new");
            try {
                Files.writeString(next, text);
                Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Takes the names of the file and the nodes. */
    public static void main(String[] arguments) throws IOException {
        Path file = Path.of(arguments[0]);
        String[] nodes = Arrays.copyOfRange(arguments, 1, arguments.length);
        State start = State.read(file);
        Map<String, Long> versions = start.lastVersions();
        Map<Integer, Long> next = new HashMap<>(start.positions().next());
        int[] unsaved = {0};
        try (SierraClient client = SierraClient.builder().nodes(nodes).connect()) {
            Subscription subscription =
                    client.store(EventTypes.raw())
                            .follow()
                            .from(start.positions())
                            .onCaughtUp(_ -> new State(new Positions(next), versions).write(file))
                            .start(event -> {
                                long expected = versions.getOrDefault(event.stream(), -1L) + 1;
                                Violation.unless(
                                        event.version() == expected,
                                        "%s: version %d came instead of %d",
                                        event.stream(),
                                        event.version(),
                                        expected);
                                versions.put(event.stream(), event.version());
                                next.put(event.partition(), event.sequence() + 1);
                                if (++unsaved[0] == EVENTS_BETWEEN) {
                                    unsaved[0] = 0;
                                    new State(new Positions(next), versions).write(file);
                                }
                            });
            subscription.join();
        }
    }
}
