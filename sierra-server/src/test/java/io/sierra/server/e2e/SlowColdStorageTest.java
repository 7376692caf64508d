package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.testing.GatedDevice;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.ThreadGate;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that unresponsive cold storage blocks only the clients that read from it. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
final class SlowColdStorageTest {
    private static final String OLD = "größe";
    private static final String NEW = "客户";
    private static final int EVENTS = 50;
    private static final int POLLED = 20;
    private static final int ARCHIVED_VERSION = 20;

    /** Clients per kind of read: more than the number of shared reader threads. */
    private static final int CLIENTS = 6;

    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    private final ThreadGate gate = new ThreadGate();
    private final List<RespClient> clients = new ArrayList<>();
    @TempDir Path home;
    private LocalNode node;
    private SierraServer server;

    /** Reads of the old stream start in a local segment, and then reach cold storage. */
    @BeforeEach
    void archiveAllButTheFirstSegment() throws IOException {
        Path archive = Files.createDirectory(home.resolve("archive"));
        Files.createFile(archive.resolve(ColdStorageRoot.MARKER));
        start();
        RespClient client = connect();
        for (int i = 0; i < EVENTS; i++) {
            append(client, OLD);
        }
        append(client, NEW);
        stop();
        Path first = home.resolve("data/buckets/00000/segments/0000000000/data.evts");
        Path kept = Files.copy(first, home.resolve("first"));
        try (EventStore store = EventStore.open(home.resolve("data"), STORE)) {
            Archiver archiver =
                    new Archiver(
                            store.engine(),
                            FileDevice.open(home.resolve("data")),
                            new ArchiveOptions(archive.toString(), Duration.ZERO),
                            InstantSource.system(),
                            new ArchiveGracePeriod(Duration.ZERO, System::nanoTime));
            while (!store.engine().bucket(0).archiver().isArchived(1)) {
                LockSupport.parkNanos(
                        TimeUnit.MILLISECONDS.toNanos(10)); // until the segment is listed
                archiver.archiveDueSegments();
            }
        }
        Files.move(kept, first, StandardCopyOption.REPLACE_EXISTING);
        start();
        gate.close();
    }

    private static void append(RespClient client, String stream) throws IOException {
        String reply;
        do {
            reply = client.callWithText("EAPPEND", stream, "E", "PAYLOAD", "x".repeat(9_000));
        } while (reply.startsWith("-MAILBOXFULL")); // indexes are being written
        assertThat(reply).doesNotStartWith("-");
    }

    private void start() throws IOException {
        Path data = home.resolve("data");
        node =
                LocalNode.open(
                        NodeOptions.in(data).withStore(STORE),
                        GatedDevice.withHeldArchive(data, gate),
                        InstantSource.system(),
                        DeadlineOptions.DEFAULT,
                        /* zone= */ "",
                        CloneOptions.OFF);
        server = SierraServer.start(node, new TestServer.Settings().toOptions());
    }

    @AfterEach
    void stop() throws IOException {
        gate.open();
        for (RespClient client : clients) {
            client.close();
        }
        clients.clear();
        server.close();
        node.close();
    }

    private RespClient connect() throws IOException {
        RespClient client = new RespClient(server.localAddress());
        clients.add(client);
        client.call("HELLO", "3");
        return client;
    }

    private RespClient send(String... command) throws IOException {
        RespClient client = connect();
        client.send(
                Stream.of(command)
                        .map(word ->
                                new String(
                                        word.getBytes(StandardCharsets.UTF_8),
                                        StandardCharsets.ISO_8859_1))
                        .toArray(String[]::new));
        return client;
    }

    private RespClient scan(String stream) throws IOException {
        return send("ESCAN", stream, "-", "+", "COUNT", "100");
    }

    private RespClient poll(String stream) throws IOException {
        return send("EREAD", "COUNT", "" + POLLED, "STREAMS", stream, "0");
    }

    private RespClient subscribe(String stream) throws IOException {
        return send("ESUB", stream, "FROM", "0", "WINDOW", "1000");
    }

    private static void assertVersions(List<RespReply> events, int count) {
        assertThat(events)
                .extracting(event -> event.get("stream_version").number())
                .isEqualTo(LongStream.range(0, count).boxed().toList());
    }

    private static List<RespReply> polled(RespClient client) throws IOException {
        return RespReply.read(client).map().values().iterator().next().elements();
    }

    private static List<RespReply> pushed(RespClient client, int count) throws IOException {
        RespReply.read(client); // subscription id
        RespReply.read(client); // subscription confirmation
        List<RespReply> events = new ArrayList<>();
        while (events.size() < count) {
            events.add(RespReply.read(client).elements().get(3));
        }
        return events;
    }

    @Test
    void otherStreamsAreServed_andBlockedReadersLaterGetEachEventOnce() throws IOException {
        List<RespClient> scans = new ArrayList<>();
        List<RespClient> polls = new ArrayList<>();
        List<RespClient> subscribers = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            scans.add(scan(OLD));
            polls.add(poll(OLD));
            subscribers.add(subscribe(OLD));
        }
        while (gate.waiting() == 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }

        assertVersions(RespReply.read(scan(NEW)).events(), 1);
        assertVersions(polled(poll(NEW)), 1);
        assertVersions(pushed(subscribe(NEW), 1), 1);

        gate.open();
        for (int i = 0; i < CLIENTS; i++) {
            assertVersions(RespReply.read(scans.get(i)).events(), EVENTS);
            assertVersions(polled(polls.get(i)), POLLED);
            assertVersions(pushed(subscribers.get(i), EVENTS), EVENTS);
        }
    }

    /** Retries the append of an archived event, which deduplication has to read. */
    private RespClient retryArchivedAppend() throws IOException {
        gate.open();
        String id = RespReply.read(scan(OLD)).events().get(ARCHIVED_VERSION).get("event_id").text();
        stop();
        start();
        gate.close();
        RespClient client = send("EAPPEND", OLD, "E", "EVENT_ID", id, "PAYLOAD", "x".repeat(9_000));
        return client;
    }

    @Test
    void appendWaitingForColdStorage_blocksOnlyItsOwnConnection() throws IOException {
        RespClient client = retryArchivedAppend();
        client.send("EAPPEND", "later", "Second");
        while (gate.waiting() == 0) {
            PollingSupport.pause();
        }
        long other = RespReply.read(send("EAPPEND", NEW, "E")).get("partition_sequence").number();
        gate.open();

        assertThat(RespReply.read(client).get("stream_version").number())
                .isEqualTo(ARCHIVED_VERSION);
        assertThat(RespReply.read(client).get("partition_sequence").number()).isEqualTo(other + 1);
    }

    @Test
    @SystemTest
    void append_failsIfColdStorageNeverResponds() throws IOException {
        assertThat(retryArchivedAppend().readFrame())
                .startsWith("-READERR")
                .contains("cold storage has not responded");
    }
}
