package io.sierra.tools.store;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A test store on disk with many small segments, in two buckets of two partitions each. Its sealed
 * segments are indexed, some in merged runs. The fixture tracks the appended events.
 */
final class FilledStoreFixture {
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(4, 2)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final int SEGMENTS = 10;
    private static final int STREAMS = 40;
    private static final int PAYLOAD_BYTES = 9_000;

    private final Path directory;
    private final Map<String, Integer> eventsByStream = new TreeMap<>();
    private final Map<Integer, Integer> eventsByPartition = new TreeMap<>();
    private int events;

    private FilledStoreFixture(Path directory) {
        this.directory = directory;
    }

    static FilledStoreFixture in(Path directory) throws IOException {
        FilledStoreFixture filled = new FilledStoreFixture(directory);
        try (EventStore store = filled.open()) {
            while (!hasSegments(store)) {
                filled.append(store);
            }
            while (!isIndexed(store)) {
                PollingSupport.pause();
            }
        }
        return filled;
    }

    /** Copies the store, which must be closed. */
    FilledStoreFixture copyTo(Path target) throws IOException {
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path file : tree.toList()) {
                Files.copy(file, target.resolve(directory.relativize(file).toString()));
            }
        }
        FilledStoreFixture copy = new FilledStoreFixture(target);
        copy.eventsByStream.putAll(eventsByStream);
        copy.eventsByPartition.putAll(eventsByPartition);
        copy.events = events;
        return copy;
    }

    /** Returns true if there are enough segments and the last sealed one is in no merged run. */
    private static boolean hasSegments(EventStore store) {
        return Stream.of(store.engine().bucket(0).status(), store.engine().bucket(1).status())
                .allMatch(bucket -> bucket.segments() >= SEGMENTS && bucket.segments() % 4 != 1);
    }

    private static boolean isIndexed(EventStore store) {
        return Stream.of(
                        store.engine().bucket(0).status().index(),
                        store.engine().bucket(1).status().index())
                .allMatch(index -> index.pendingSeals() == 0 && index.runs() > 0);
    }

    EventStore open() throws IOException {
        return EventStore.open(directory, OPTIONS);
    }

    /** Appends one event, more often to streams with low numbers. */
    Appended append(EventStore store) {
        int number = events % STREAMS * (events % 3) / 2 % STREAMS;
        String stream = "stream-" + number;
        Appended appended = append(store, stream);
        events++;
        eventsByStream.merge(stream, 1, Integer::sum);
        eventsByPartition.merge(appended.partitionId(), 1, Integer::sum);
        return appended;
    }

    static Appended append(EventStore store, String stream) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        "Happened".getBytes(StandardCharsets.UTF_8),
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        "p".repeat(PAYLOAD_BYTES).getBytes(StandardCharsets.UTF_8),
                        new byte[] {(byte) 0xff, 0});
        return append(store, event);
    }

    static Appended append(EventStore store, NewEvent event) {
        while (true) {
            AppendResult result = store.append(event); // rejected while indexes are being written
            if (result instanceof Appended appended) {
                return appended;
            }
        }
    }

    String directory() {
        return directory.toString();
    }

    int events() {
        return events;
    }

    Map<String, Integer> eventsByStream() {
        return eventsByStream;
    }

    int eventsOf(int partitionId) {
        return eventsByPartition.getOrDefault(partitionId, 0);
    }

    Path segment(int bucketId, int segmentNumber) {
        return directory.resolve(
                "buckets/%05d/segments/%010d/data.evts".formatted(bucketId, segmentNumber));
    }

    List<Path> indexOf(int bucketId, int segmentNumber) throws IOException {
        Path parent = segment(bucketId, segmentNumber).resolveSibling(".");
        try (Stream<Path> files = Files.list(parent.normalize())) {
            return files.filter(file -> !file.endsWith("data.evts")).sorted().toList();
        }
    }

    static void flip(Path file, int fileOffset) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[fileOffset] ^= 1;
        Files.write(file, bytes);
    }

    static void deleteTree(Path directory) throws IOException {
        List<Path> files;
        try (Stream<Path> tree = Files.walk(directory)) {
            files = tree.sorted((a, b) -> b.compareTo(a)).toList();
        }
        for (Path file : files) {
            Files.delete(file);
        }
    }
}
