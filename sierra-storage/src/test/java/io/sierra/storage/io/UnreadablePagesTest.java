package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests unreadable pages of a mapped file, in a child JVM because they could crash the process. */
@SystemTest
final class UnreadablePagesTest {
    private static final String SURVIVED = "survived";
    private static final String FRAMES = "frames";
    private static final String INDEX = "index";

    @TempDir Path directory;

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"-Xint", "-XX:TieredStopAtLevel=1", "-XX:+TieredCompilation"})
    void unreadableSegmentPage_failsTheReadWithoutCrashingTheJvm(String compilation)
            throws Exception {
        assertSurvives(compilation, FRAMES);
    }

    /** The page may still have been readable at the first access. */
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"-Xint", "-XX:TieredStopAtLevel=1", "-XX:+TieredCompilation"})
    void unreadableIndexPage_triggersARebuild(String compilation) throws Exception {
        assertSurvives(compilation, INDEX);
    }

    private void assertSurvives(String compilation, String lost) throws Exception {
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-ea",
                                "-XX:+UseSerialGC",
                                "-XX:-CreateCoredumpOnCrash",
                                "-XX:ErrorFile=" + directory.resolve("error.log"),
                                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                                compilation,
                                "-cp",
                                System.getProperty("java.class.path"),
                                ReaderMain.class.getName(),
                                directory.resolve("store").toString(),
                                compilation.equals("-Xint") ? "10" : "30000",
                                lost)
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains(SURVIVED);
    }

    /** The child JVM: warms up its reads, truncates a mapped file, and reads again. */
    static final class ReaderMain {
        private static final int PARTITION = 0;
        private static final PartitionKey KEY = TestStore.key(PARTITION);

        /** Each frame is longer than a page. */
        private static final String PAYLOAD = "x".repeat(6_000);

        private static final int EVENTS = 15;

        /** More than a frame's overhead besides its payload, but less than a page. */
        private static final int OVERHEAD_BYTES = 500;

        private final Path file;
        private final EventStore store;

        private ReaderMain(Path directory) throws IOException {
            file = directory.resolve(new SegmentId(0, 0, 0).dataFile());
            store = EventStore.open(directory, TestOptions.smallSegments(1, 1));
        }

        public static void main(String[] arguments) throws IOException {
            ReaderMain reader = new ReaderMain(Path.of(arguments[0]));
            int rounds = Integer.parseInt(arguments[1]);
            if (arguments[2].equals(FRAMES)) {
                reader.loseFrames(rounds);
            } else {
                reader.loseIndex(rounds);
            }
            System.out.println(SURVIVED);
            Runtime.getRuntime().halt(0); // close() would fail on the truncated file
        }

        private void loseFrames(int rounds) throws IOException {
            fill(EVENTS, rounds);
            // An idle bucket writes a durable-end marker, which would extend the truncated file.
            while (endsWithEvents()) {
                PollingSupport.pause();
            }
            cut("data.evts", 2L * (PAYLOAD.length() + OVERHEAD_BYTES));
            for (int i = 2; i < EVENTS; i++) {
                requireUnreadable(i);
                read(0);
            }
        }

        private boolean endsWithEvents() throws IOException {
            MemorySegment bytes = MemorySegment.ofArray(Files.readAllBytes(file));
            SegmentId segment =
                    new SegmentId(0, 0, SegmentId.saltOf(store.engine().metadata().storeId()));
            FrameReader frame = new FrameReader(segment, file.toString(), bytes);
            boolean hasEvents = true;
            long offset = SegmentHeader.LENGTH_BYTES;
            while (frame.validateAt(offset) == FrameReader.Verdict.VALID) {
                hasEvents = frame.kind().hasEvents();
                offset = frame.nextFileOffset();
            }
            return hasEvents;
        }

        private void loseIndex(int rounds) throws IOException {
            fill(2 * EVENTS, rounds);
            while (store.engine().bucket(0).status().index().segmentTables() == 0) {
                PollingSupport.pause();
            }
            fill(0, rounds);
            for (String name : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
                cut(name, 0);
                read(1);
                read(0);
            }
            assertThat(store.engine().bucket(0).status().index().rebuilds()).isPositive();
        }

        private void fill(int events, int rounds) throws IOException {
            for (int i = 0; i < events; i++) {
                append(i);
            }
            for (int i = rounds; i > 0; i--) {
                read(i % EVENTS);
            }
        }

        private static EventId id(int n) {
            return new EventId(n, KEY.leastSignificantBits());
        }

        private void append(int n) {
            NewEvent event = TestEventFactory.event("stream", id(n), PAYLOAD);
            AppendResult result = store.append(KEY, List.of(event));
            assertThat(result).isInstanceOf(AppendResult.Appended.class);
        }

        /** Reads an event through every read path that a server uses. */
        private void read(int n) throws IOException {
            BatchReadPrefetcher ahead = store.engine().reader().newPrefetcher();
            ahead.addEventLookup(id(n));
            ahead.fetch();
            int[] bytes = new int[1];
            store.engine()
                    .reader()
                    .get(
                            id(n),
                            ahead.lookupResult(0),
                            event -> {
                                bytes[0] += event.payloadLengthBytes();
                                return true;
                            });
            store.scanPartition(
                    PARTITION,
                    n,
                    n,
                    1,
                    event -> {
                        bytes[0] += event.payloadLengthBytes();
                        return true;
                    });
            if (bytes[0] != 2 * PAYLOAD.length()) {
                throw new IllegalStateException("event " + n + ": " + bytes[0] + " bytes");
            }
        }

        private void cut(String name, long lengthBytes) throws IOException {
            Path path = file.resolveSibling(name);
            try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
                channel.truncate(lengthBytes);
            }
        }

        private void requireUnreadable(int n) throws IOException {
            try {
                read(n);
            } catch (CorruptSegmentException e) {
                assertThat(e).hasMessageContaining(file + ": cannot read the frame at offset ");
                return;
            }
            throw new IllegalStateException("event " + n + " was read");
        }
    }
}
