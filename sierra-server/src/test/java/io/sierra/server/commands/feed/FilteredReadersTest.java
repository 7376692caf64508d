package io.sierra.server.commands.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests each filtered command on an indexed store, with local and with remote partitions. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class FilteredReadersTest {
    private static final int PARTITIONS = 4;
    private static final int EVENTS = 1_500;
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(PARTITIONS, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final Object[] BOTH = {
        "STREAMPREFIX", "invoice-", "STREAMPREFIX", "客户:", "COUNT", 7
    };

    @TempDir Path directory;

    @Test
    void singleServer() throws Exception {
        try (RealServer server = RealServer.with(STORE, directory);
                FeedClient client = new FeedClient(server.connect())) {
            List<String> selected = fill(client, server.node().reader());
            checkReaders(client, selected);
            String token = client.poll("", BOTH).token();
            assertThat(
                            client.poll(token, "STREAMPREFIX", "客户:", "STREAMPREFIX", "invoice-")
                                    .events())
                    .isNotEmpty();
            assertThat(client.error("EFEED", "AFTER", token, "STREAMPREFIX", "invoice-"))
                    .contains("another filter");
            assertThat(
                            client.error(
                                    (Object[])
                                            ("EFEED" + " STREAMPREFIX a".repeat(33))
                                                    .split(" ", -1)))
                    .contains("at most 32");

            client.run(
                    "ACL",
                    "SETUSER",
                    "billing",
                    "on",
                    "nopass",
                    "~invoice-*",
                    "~$group-*",
                    "+@all");
            client.run("AUTH", "billing", "any");
            assertThat(client.drain("", BOTH).streams()).isEqualTo(invoicesOf(selected));
            assertThat(scan(client)).containsExactlyInAnyOrderElementsOf(invoicesOf(selected));
            assertThat(client.error(new GroupConsumer("b").command(BOTH))).startsWith("NOPERM");
        }
        try (RealServer server = RealServer.with(STORE, directory);
                FeedClient client = new FeedClient(server.connect())) {
            assertThat(GroupConsumer.group(client).get("filter").get("stream_prefixes").elements())
                    .hasSize(2);
        }
    }

    @Test
    @SystemTest
    void nodeWithoutAllReplicas() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 2, 1)) {
            cluster.store = STORE;
            cluster.startAll();
            RealCluster.await(
                    "an even spread",
                    () ->
                            IntStream.range(0, PARTITIONS).filter(cluster.node(1)::isLeader).count()
                                    == PARTITIONS / 2);
            try (FeedClient client = new FeedClient(cluster.connect(0))) {
                checkReaders(client, fill(client, cluster.node(0).reader()));
            }
        }
    }

    /** Returns the selected streams in time order, once a read skips events in each partition. */
    private static List<String> fill(FeedClient client, EventReader reader) throws Exception {
        List<String> selected = new ArrayList<>();
        for (int i = 0; i < EVENTS; i++) {
            String stream = (i % 100 == 7 ? "invoice-" : i % 100 == 57 ? "客户:" : "order-") + i;
            // A large event is read again when its page is encoded.
            Object[] append = {
                "EAPPEND",
                stream,
                "E",
                "PAYLOAD",
                "x".repeat(i % 500 == 7 ? 5_000 : 400),
                "TIMESTAMP",
                1_000 + i
            };
            for (RespReply reply = client.call(append);
                    reply.isError();
                    reply = client.call(append)) {
                assertThat(reply.text())
                        .as("small segments can outpace the index")
                        .matches("(TRYAGAIN|MAILBOXFULL) .*");
            }
            if (i % 50 == 7) {
                selected.add(stream);
            }
        }
        RealCluster.await(
                "the index",
                () -> IntStream.range(0, PARTITIONS).allMatch(id -> skippedIn(reader, id) > 200));
        return selected;
    }

    private static long skippedIn(EventReader reader, int partitionId) {
        long[] skipped = {0};
        ScanSkipPolicy counter =
                ScanSkipPolicy.of(
                        IndexQuery.SERVER_TIMES,
                        (first, end) -> {
                            skipped[0] += end - first;
                            return true;
                        });
        try {
            reader.scanPartition(
                    partitionId,
                    ScanRange.ascending(0, EVENTS),
                    EVENTS,
                    reader.watermark(partitionId),
                    counter,
                    _ -> true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return skipped[0];
    }

    private static List<String> invoicesOf(List<String> streams) {
        return streams.stream().filter(stream -> stream.startsWith("invoice-")).toList();
    }

    private static void checkReaders(FeedClient client, List<String> selected) throws IOException {
        Page feed = client.drain("", BOTH);
        assertThat(feed.streams()).isEqualTo(selected);
        assertThat(feed.isExpired()).isFalse();
        assertThat(scan(client)).containsExactlyInAnyOrderElementsOf(selected);
        assertThat(
                        jsonOf(
                                        client.run(
                                                "EPREAD",
                                                "FORMAT",
                                                "JSON",
                                                "STREAMPREFIX",
                                                "invoice-",
                                                "PARTITIONS",
                                                0,
                                                1,
                                                2,
                                                3,
                                                0,
                                                0,
                                                0,
                                                0))
                                .findValuesAsText("stream_id"))
                .containsExactlyInAnyOrderElementsOf(invoicesOf(selected));

        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(client.run("EPSCAN", id, "-", "+", "NAMES", 1, "Missing").events())
                    .isEmpty();
        }

        GroupConsumer consumer = new GroupConsumer("a");
        List<String> delivered = new ArrayList<>();
        while (delivered.size() < selected.size()) {
            delivered.addAll(consumer.poll(client, BOTH).streams());
        }
        assertThat(delivered).containsExactlyInAnyOrderElementsOf(selected);

        client.run("ETRIM", "order-300", "BEFORE", 1);
        Page afterTrim = client.drain("", BOTH);
        assertThat(afterTrim.streams()).isEqualTo(selected);
        assertThat(afterTrim.isExpired()).isTrue();

        String id =
                client.run("EPSUB", "*", "FROM", 0, "WITH", "STREAMPREFIX", "invoice-", "CAUGHTUP")
                        .text();
        List<String> pushed = new ArrayList<>();
        for (RespReply push = client.receive();
                !push.elements().getFirst().text().equals("caughtup");
                push = client.receive()) {
            if (push.elements().getFirst().text().equals("message")) {
                pushed.add(push.elements().getLast().get("stream_id").text());
            }
        }
        assertThat(pushed).containsExactlyInAnyOrderElementsOf(invoicesOf(selected));
        client.run("EUNSUB", id);
    }

    /** Scans the odd partitions backward, in pages of two events. */
    private static List<String> scan(FeedClient client) throws IOException {
        List<String> streams = new ArrayList<>();
        for (int id = 0; id < PARTITIONS; id++) {
            for (String next = id % 2 == 0 ? "-" : "+"; !next.equals("null"); ) {
                JsonNode page =
                        jsonOf(
                                client.run(
                                        "EPSCAN",
                                        id,
                                        next,
                                        id % 2 == 0 ? "+" : "-",
                                        "STREAMPREFIX",
                                        "invoice-",
                                        "STREAMPREFIX",
                                        "客户:",
                                        "COUNT",
                                        2,
                                        "FORMAT",
                                        "JSON"));
                assertThat(page.get("events").size()).isLessThanOrEqualTo(2);
                streams.addAll(page.findValuesAsText("stream_id"));
                next = page.get("next").asText();
            }
        }
        return streams;
    }

    private static JsonNode jsonOf(RespReply reply) throws IOException {
        return new ObjectMapper().readTree(reply.text().getBytes(StandardCharsets.ISO_8859_1));
    }
}
