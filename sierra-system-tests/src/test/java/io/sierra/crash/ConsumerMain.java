package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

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
 * Subscribes to all events, and saves the last version of each stream in a file together with the
 * checkpoint. Fails if a stream's events arrive with a gap or a duplicate.
 */
final class ConsumerMain {
    private static final int EVENTS_PER_CHECKPOINT = 50;

    private ConsumerMain() {}

    /** The state file: the checkpoint in the first line, then one line per stream. */
    record ConsumerState(Positions positions, Map<String, Long> lastVersions) {
        static ConsumerState read(Path file) throws IOException {
            if (!Files.exists(file)) {
                return new ConsumerState(Positions.START, new HashMap<>());
            }
            List<String> lines = Files.readAllLines(file);
            Map<String, Long> versions = new HashMap<>();
            for (String line : lines.subList(1, lines.size())) {
                String[] words = line.split(" ", 2);
                versions.put(words[1], Long.valueOf(words[0]));
            }
            return new ConsumerState(Positions.parse(lines.getFirst()), versions);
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

    /** Arguments: the path of the state file, then the node addresses. */
    public static void main(String[] arguments) throws IOException {
        Path file = Path.of(arguments[0]);
        String[] nodes = Arrays.copyOfRange(arguments, 1, arguments.length);
        ConsumerState start = ConsumerState.read(file);
        Map<String, Long> versions = start.lastVersions();
        Map<Integer, Long> next = new HashMap<>(start.positions().next());
        int[] unsaved = {0};
        try (SierraClient client = SierraClient.builder().nodes(nodes).connect()) {
            Subscription subscription =
                    client.store(EventTypes.raw())
                            .follow()
                            .from(start.positions())
                            .onCaughtUp(_ ->
                                    new ConsumerState(new Positions(next), versions).write(file))
                            .start(event -> {
                                long expected = versions.getOrDefault(event.stream(), -1L) + 1;
                                require(
                                        event.version() == expected,
                                        "%s: version %d came instead of %d",
                                        event.stream(),
                                        event.version(),
                                        expected);
                                versions.put(event.stream(), event.version());
                                next.put(event.partition(), event.sequence() + 1);
                                if (++unsaved[0] == EVENTS_PER_CHECKPOINT) {
                                    unsaved[0] = 0;
                                    new ConsumerState(new Positions(next), versions).write(file);
                                }
                            });
            subscription.join();
        }
    }
}
