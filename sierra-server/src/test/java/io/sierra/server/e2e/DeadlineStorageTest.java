package io.sierra.server.e2e;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.testing.GatedDevice;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.ThreadGate;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineStatus;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests deadlines whose records are in cold storage, or whose log is older than their table. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class DeadlineStorageTest {
    private static final String TABLE = "buckets/00000/deadlines/0.bin";
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    private final ThreadGate gate = new ThreadGate();
    private final AtomicLong millis = new AtomicLong(1_750_000_000_000L);
    @TempDir Path home;
    private LocalNode node;
    private SierraServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        node =
                LocalNode.open(
                        NodeOptions.in(data()).withStore(STORE),
                        GatedDevice.withHeldArchive(data(), gate),
                        InstantSource.system(),
                        DeadlineOptions.DEFAULT.withClock(() -> Instant.ofEpochMilli(millis.get())),
                        /* zone= */ "",
                        CloneOptions.OFF);
        server = SierraServer.start(node, new TestServer.Settings().toOptions());
        client = new RespClient(server.localAddress());
    }

    @AfterEach
    void stop() throws IOException {
        gate.open();
        client.close();
        server.close();
        node.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void coldDeadline_firesOnce_andBeforeALateAppend(boolean keepsTable) throws Exception {
        placeColdAndLocalDeadlines(keepsTable);
        passAnHour();
        start();

        assertThat(call("EAPPEND cold-1 Paid EXPECTED_VERSION 0")).startsWith("-WRONGVER");
        await("all have fired", () -> status().fired() == 3);
        stop();
        Files.deleteIfExists(data().resolve(TABLE));
        start();
        assertEachFiredOnce();
    }

    @Test
    void unresponsiveColdStorage_delaysOnlyColdDeadlines() throws Exception {
        placeColdAndLocalDeadlines(/* keepsTable= */ true);
        start();
        await("the table is loaded", () -> status().pending() == 3);
        gate.close();
        passAnHour();

        await("the local one has fired", () -> status().fired() == 1 && gate.waiting() > 0);
        assertThat(probe("other")).isEmpty();
        gate.open();
        await("all have fired", () -> status().fired() == 3);
        assertEachFiredOnce();
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(booleans = {true, false})
    void unmountedColdStorage_delaysOnlyColdDeadlines(boolean keepsTable) throws Exception {
        placeColdAndLocalDeadlines(keepsTable);
        Files.move(home.resolve("archive"), home.resolve("unmounted"));
        passAnHour();
        start();

        assertThat(probe("other")).isEmpty();
        await("the local one has fired", () -> status().fired() == 1);
        assertThat(call("EAPPEND cold-1 Paid")).startsWith("-READERR");
        stop(); // must not save a table that lacks the cold deadlines
        start();
        place("new");
        passAnHour();
        await("the new one has fired", () -> status().fired() == 1);

        Files.move(home.resolve("unmounted"), home.resolve("archive"));
        await("the cold ones have fired", () -> status().fired() == 3);
        assertEachFiredOnce();
    }

    @Test
    void moreUnreadableDeadlinesThanFitInARound_doNotStarveALaterOne() throws Exception {
        for (int i = 0; i < 40; i++) {
            place("early-" + i);
        }
        placeColdAndLocalDeadlines(/* keepsTable= */ true);
        Files.move(home.resolve("archive"), home.resolve("unmounted"));
        passAnHour();
        start();

        await("the local one has fired", () -> status().fired() == 1);
    }

    /** With enough later events, the older log has another transaction where the table ends. */
    @ParameterizedTest
    @ValueSource(ints = {0, 3, 10})
    void olderLog_ignoresANewerTable(int laterEvents) throws Exception {
        place("paid-later");
        place("unpaid");
        stop();
        try (Stream<Path> files = Files.walk(data())) {
            for (Path file : files.toList()) {
                Files.copy(file, home.resolve("copy").resolve(data().relativize(file)));
            }
        }
        start();
        await("the table is loaded", () -> status().pending() == 2);
        call("EAPPEND paid-later Paid");
        place("lost");
        stop();
        Path newer = Files.move(data(), home.resolve("newer")).resolve(TABLE);
        Files.move(home.resolve("copy"), data());
        start();
        for (int i = 0; i < laterEvents; i++) {
            call("EAPPEND lost Placed");
        }
        stop();
        Files.createDirectories(data().resolve("buckets/00000/deadlines"));
        Files.copy(newer, data().resolve(TABLE), StandardCopyOption.REPLACE_EXISTING);
        passAnHour();
        start();

        await("both have fired", () -> status().fired() == 2 && status().pending() == 0);
        assertThat(probe("paid-later")).containsExactly("Placed", "Expired");
        assertThat(probe("unpaid")).containsExactly("Placed", "Expired");
        assertThat(probe("lost")).hasSize(laterEvents).doesNotContain("Expired");
    }

    /** Leaves the server stopped, with two pending deadlines in cold storage and one local. */
    private void placeColdAndLocalDeadlines(boolean keepsTable) throws Exception {
        place("cold-1");
        await("the table is loaded", () -> status().pending() > 0);
        place("cold-2");
        place("cold-paid");
        call("EAPPEND cold-paid Paid");
        for (int i = 0; i < 20; i++) {
            call("EAPPEND filler Filled PAYLOAD " + "x".repeat(9_000));
        }
        millis.incrementAndGet();
        place("local");
        stop();
        Path archive = Files.createDirectory(home.resolve("archive"));
        Files.createFile(archive.resolve(ColdStorageRoot.MARKER));
        try (EventStore store = EventStore.open(data(), STORE)) {
            Archiver archiver =
                    new Archiver(
                            store.engine(),
                            FileDevice.open(data()),
                            new ArchiveOptions(archive.toString(), Duration.ZERO),
                            InstantSource.system(),
                            new ArchiveGracePeriod(Duration.ZERO, System::nanoTime));
            while (!store.engine().bucket(0).archiver().isArchived(0)) {
                PollingSupport.pause(); // until the segment is listed
                archiver.archiveDueSegments();
            }
        }
        if (!keepsTable) {
            Files.delete(data().resolve(TABLE));
        }
    }

    private void assertEachFiredOnce() {
        for (String stream : List.of("cold-1", "cold-2", "local")) {
            assertThat(probe(stream)).containsExactly("Placed", "Expired");
        }
        assertThat(probe("cold-paid")).containsExactly("Placed", "Paid");
    }

    private Path data() {
        return home.resolve("data");
    }

    private DeadlineStatus status() {
        return Objects.requireNonNull(node.storeStatus().deadlineService()).status();
    }

    private void passAnHour() {
        millis.addAndGet(Duration.ofHours(1).toMillis());
    }

    private void place(String stream) {
        assertThat(call("EAPPEND " + stream + " Placed")).doesNotStartWith("-");
        assertThat(call("ELATER +30m " + stream + " Expired")).doesNotStartWith("-");
    }

    /** Returns the event names that an append to the stream finds. */
    private List<String> probe(String stream) {
        assertThat(call("EAPPEND " + stream + " Probe")).doesNotStartWith("-");
        List<String> names =
                Pattern.compile("event_name\r\n(?:\\$\\d+\r\n|\\+)(\\S+)")
                        .matcher(call("ESCAN " + stream + " - +"))
                        .results()
                        .map(match -> match.group(1))
                        .toList();
        return names.subList(0, names.size() - 1);
    }

    private String call(String command) {
        try {
            String reply;
            do {
                reply = client.call(command.split(" ", -1));
            } while (reply.startsWith("-MAILBOXFULL")); // indexes are being written
            return reply;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
