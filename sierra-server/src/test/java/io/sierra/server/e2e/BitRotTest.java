package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

/** Tests what clients see when bits flip in the sealed segments of a running server. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
final class BitRotTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(2, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    @TempDir private Path directory;

    private LocalNode node;
    private SierraServer server;
    private Jedis client;

    @BeforeEach
    void start() throws IOException {
        node = LocalNode.open(NodeOptions.in(directory).withStore(STORE));
        // Like the launcher, keep a copy of the users, whose partition may go offline.
        AccessControlOptions access =
                new AccessControlOptions(null, null, directory.resolve("users.acl"), false);
        server =
                TestServer.startOn(
                        node, new TestServer.Settings().toOptions(), access, /* tls= */ null);
        client = new Jedis("127.0.0.1", server.localAddress().getPort(), RespClient.TIMEOUT_MILLIS);
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
        node.close();
    }

    @Test
    void flippedBit_isDetectedAndReported() throws IOException {
        while (node.storeStatus().summary().buckets().getFirst().segments() < 3) {
            append(client, "healthy");
            append(client, "rotten");
        }
        flip(directory.resolve("buckets/00000/segments/0000000000/data.evts"), 5_000);
        node.maintenance()
                .startScrub(
                        new ScrubOptions(
                                Duration.ZERO, 1L << 30, Duration.ofHours(1), Duration.ZERO));
        while (node.storeStatus().scrubStatus().passes() == 0) {
            PollingSupport.pause();
        }

        assertThat(client.info("persistence"))
                .contains("scrub_state:waiting", "scrub_findings:1", "data.evts at offset 176");
        int failed = node.failureOf(0) != null ? 0 : 1;
        assertThat(node.failureOf(failed)).isNotNull();
        assertThat(node.failureOf(1 - failed)).isNull();
        assertThatThrownBy(() -> scan(client, failed))
                .isInstanceOf(JedisDataException.class)
                .hasMessageContaining("data.evts at offset 176");
        assertThat(scan(client, 1 - failed)).isNotNull();
    }

    /** Recovery finds no event before the corruption, so the partition's watermark is 0. */
    @Test
    void corruptFirstEvent_makesNoStreamAppearMissing() throws IOException {
        append(client, "rotten");
        int failed = node.reader().watermark(0) > 0 ? 0 : 1;
        String healthy = "";
        for (int i = 0; node.reader().watermark(1 - failed) == 0; i++) {
            healthy = "größe-" + i;
            append(client, healthy);
        }
        stop();
        flip(directory.resolve("buckets/00000/segments/0000000000/data.evts"), 5_000);
        start();
        assertThat(node.reader().watermark(failed)).isZero();

        String found = healthy;
        assertThatThrownBy(() -> client.get(found)).hasMessageStartingWith("WRONGTYPE");
        assertThat(client.get("__Booksleeve_TieBreak")).isNull();
        for (String line :
                List.of(
                        "GET rotten",
                        "EXISTS rotten",
                        "KEYS *",
                        "SCAN 0",
                        "DBSIZE",
                        "ESTREAMS",
                        "ECOUNT",
                        "ELATERS",
                        "XTRIM rotten MAXLEN 0",
                        "ETRIM rotten KEEP 0",
                        "EERASE rotten - +",
                        "XLEN 客户",
                        "XINFO GROUPS 客户")) {
            String[] words = line.split(" ", -1);
            assertThatThrownBy(
                            () ->
                                    send(
                                            client,
                                            words[0],
                                            Arrays.copyOfRange(words, 1, words.length)),
                            line)
                    .hasMessageStartingWith("CLUSTERDOWN partition " + failed + " is offline");
        }
    }

    /** The background scrub is slowed down, so that it does not find the corruption first. */
    @Test
    void flippedBitDetectedByARead_takesThePartitionOffline() throws IOException {
        while (node.storeStatus().summary().buckets().getFirst().segments() < 3) {
            append(client, "rotten");
        }
        node.maintenance()
                .startScrub(new ScrubOptions(Duration.ZERO, 1, Duration.ofHours(1), Duration.ZERO));
        int partition = node.reader().watermark(0) > 0 ? 0 : 1;
        flip(directory.resolve("buckets/00000/segments/0000000000/data.evts"), 5_000);

        assertThatThrownBy(() -> scan(client, partition))
                .hasMessageStartingWith("READERR")
                .hasMessageContaining("data.evts at offset 176");
        while (node.failureOf(partition) == null) {
            PollingSupport.pause();
        }

        assertThatThrownBy(() -> scan(client, partition)).hasMessageStartingWith("CLUSTERDOWN");
        assertThat(client.info("everything")).contains("data.evts at offset 176");
    }

    @Test
    void flippedBitInAnIndex_isDetectedByAMergeAndReported() throws IOException {
        while (node.storeStatus().summary().buckets().getFirst().segments() < 3) {
            append(client, "healthy");
        }
        while (node.storeStatus().summary().indexes().pendingSeals() > 0) {
            PollingSupport.pause();
        }
        assertThat(client.info("persistence"))
                .contains("index_pending_seals:0", "index_files:2", "index_rebuilds:0");
        flip(directory.resolve("buckets/00000/segments/0000000000/index.eidx"), 70);

        while (node.storeStatus().summary().indexes().rebuilds() == 0) {
            append(client, "healthy"); // until there are enough segments for a merge
        }

        assertThat(client.info("persistence")).contains("index_rebuilds:1");
    }

    private static Object scan(Jedis client, int partitionId) {
        return send(client, "EPSCAN", String.valueOf(partitionId), "-", "+");
    }

    private static Object send(Jedis client, String command, String... arguments) {
        return client.sendCommand(() -> command.getBytes(US_ASCII), arguments);
    }

    private static void append(Jedis client, String stream) {
        try {
            send(client, "EAPPEND", stream, "name", "PAYLOAD", "x".repeat(9_000));
        } catch (JedisDataException e) {
            assertThat(e).hasMessageContaining("MAILBOXFULL"); // indexes are being written
        }
    }

    private static void flip(Path file, long offset) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(offset);
            int value = bytes.read();
            bytes.seek(offset);
            bytes.write(value ^ 1);
        }
    }
}
