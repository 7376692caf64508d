package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.testing.SimulationTrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A simulation that imports new, growing, interrupted and repeated files into streams that an
 * application appends to and trims. Each line must be appended exactly once, unless the import is
 * rejected.
 */
final class RepeatedImportScenario {
    private static final List<String> STREAMS = List.of("a", "b", "c");

    private record Event(String stream, String payload, long millis) {
        String line() {
            return "{\"stream\":\"%s\",\"name\":\"Added\",\"payload\":\"%s\",\"timestamp\":%d}"
                    .formatted(stream, payload, millis);
        }
    }

    private final SplittableRandom random;
    private final SimulationTrace trace;
    private final Path directory;
    private final TransferServerFixture store;
    private final boolean compacts;
    private final List<List<Event>> files = new ArrayList<>();
    private final List<Event> live = new ArrayList<>();
    private final Set<Event> imported = new HashSet<>();
    private final Map<String, Long> latestTrimmed = new HashMap<>();
    private long clock;

    RepeatedImportScenario(
            SplittableRandom random,
            SimulationTrace trace,
            Path directory,
            TransferServerFixture store,
            boolean compacts) {
        this.random = random;
        this.trace = trace;
        this.directory = directory;
        this.store = store;
        this.compacts = compacts;
    }

    void run() throws IOException {
        for (int step = 0; step < 12; step++) {
            if (files.isEmpty() || random.nextInt(5) == 0) {
                files.add(new ArrayList<>());
            }
            int file = random.nextInt(files.size());
            List<Event> lines = files.get(file);
            if (lines.isEmpty() || random.nextBoolean()) {
                int count = random.nextInt(1, random.nextInt(12) == 0 ? 1_200 : 30);
                for (int i = 0; i < count; i++) {
                    lines.add(newEvent(anyStream()));
                }
            }
            if (random.nextInt(3) == 0) {
                importUpTo(file, random.nextInt(lines.size()));
                useStore();
            }
            importUpTo(file, files.get(file).size()); // a refused import shortens the file
            useStore();
        }
    }

    /** Imports the first {@code end} lines of a file, as an interrupted import does. */
    private void importUpTo(int file, int end) throws IOException {
        List<Event> events = files.get(file);
        List<String> lines = events.stream().limit(end).map(Event::line).toList();
        CommandLineResult run =
                store.importFrom(Files.write(directory.resolve(file + ".jsonl"), lines));
        trace.note(
                "import %d of %d lines of file %d: %s%s",
                end, events.size(), file, run.out(), run.err());
        if (run.err().contains("--append-older")) {
            assertThat(STREAMS)
                    .as("a reason to refuse")
                    .anyMatch(stream -> isAmbiguous(events.subList(0, end), stream));
            files.set(file, new ArrayList<>(events.stream().filter(imported::contains).toList()));
        } else {
            assertThat(run.exitCode()).as(run.err()).isZero();
            events.subList(0, end).stream().filter(imported::add).forEach(live::add);
        }
        for (String stream : STREAMS) {
            assertThat(store.payloads(stream))
                    .as(stream)
                    .isEqualTo(liveIn(stream).stream().map(Event::payload).toList());
        }
    }

    /** Returns true if import cannot tell whether the stream's lines are new or have expired. */
    private boolean isAmbiguous(List<Event> file, String stream) {
        List<Event> events = liveIn(stream);
        long limit =
                Math.max(
                        latestTrimmed.getOrDefault(stream, 0L),
                        events.isEmpty() ? 0 : events.getFirst().millis());
        return events.stream().noneMatch(file::contains)
                && file.stream()
                        .anyMatch(line -> line.stream().equals(stream) && line.millis() <= limit);
    }

    private void useStore() throws IOException {
        for (int i = random.nextInt(4); i > 0; i--) {
            String stream = anyStream();
            List<Event> events = liveIn(stream);
            switch (random.nextInt(8)) {
                case 0 -> {
                    trace.note("delete %s", stream);
                    store.call("ETRIM", stream, "ALL");
                    expire(events);
                    if (random.nextBoolean()) {
                        append(stream);
                    }
                }
                case 1, 2, 3 -> append(stream);
                default -> {
                    int kept = random.nextInt(12);
                    trace.note("keep %d of %s", kept, stream);
                    store.call("ETRIM", stream, "KEEP", kept);
                    expire(events.subList(0, Math.max(0, events.size() - kept)));
                }
            }
        }
        if (compacts && random.nextBoolean()) {
            store.awaitCompaction();
        }
    }

    private void expire(List<Event> events) {
        live.removeAll(new HashSet<>(events));
        events.forEach(event -> latestTrimmed.merge(event.stream(), event.millis(), Math::max));
    }

    private void append(String stream) throws IOException {
        Event event = newEvent(stream);
        trace.note("append %s", event);
        store.append(stream, event.payload(), event.millis());
        live.add(event);
    }

    private List<Event> liveIn(String stream) {
        return live.stream().filter(event -> event.stream().equals(stream)).toList();
    }

    private Event newEvent(String stream) {
        clock++;
        return new Event(stream, "e" + clock, TransferServerFixture.START_MILLIS + clock);
    }

    private String anyStream() {
        return STREAMS.get(random.nextInt(STREAMS.size()));
    }
}
