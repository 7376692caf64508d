package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a consumer group keeps working while one of its partitions is corrupt. */
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class GroupCorruptionTest {
    private static final String ROTTEN = "this will rot";
    private static final int STREAMS = 100;

    private @TempDir Path directory;

    /** The partition of each stream that the group consumes. */
    private final Map<String, Long> partitions = new HashMap<>();

    private long corrupt;

    /**
     * Appends the event to be corrupted, then one event to each of many streams.
     *
     * @param moreKibibytes padding appended afterwards; a large amount seals the segment
     */
    private void fill(RespClient client, int moreKibibytes) throws IOException {
        client.call("HELLO", "3");
        corrupt = append(client, "rotten", "E", ROTTEN);
        partitions.put("rotten", corrupt);
        for (int i = 0; i < STREAMS; i++) {
            partitions.put("s-" + i, append(client, "s-" + i, "E", ""));
        }
        for (int i = 0; i < moreKibibytes; i += 50) {
            append(client, "rotten", "Other", "x".repeat(50 << 10));
        }
    }

    private static long append(RespClient client, String stream, String name, String payload)
            throws IOException {
        return RespReply.parse(client.call("EAPPEND", stream, name, "PAYLOAD", payload))
                .get("partition_id")
                .number();
    }

    private static void flipBit(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.filter(one -> one.endsWith("data.evts")).toList()) {
                String bytes = Files.readString(file, ISO_8859_1);
                if (bytes.contains(ROTTEN)) {
                    Files.writeString(file, bytes.replace(ROTTEN, "this has rot!"), ISO_8859_1);
                }
            }
        }
    }

    /** Startup detects corruption in the open segment; in a sealed segment, a read detects it. */
    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void members_keepConsumingIntactPartitions(int moreKibibytes) throws Exception {
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            fill(client, moreKibibytes);
        }
        flipBit(directory);
        Set<String> readable = new HashSet<>(partitions.keySet());
        readable.removeIf(stream -> Long.valueOf(corrupt).equals(partitions.get(stream)));

        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect();
                TestGroupMember first = new TestGroupMember(server.connect(), "first");
                TestGroupMember second = new TestGroupMember(server.connect(), "second")) {
            while (!ackAndCollectStreams(first, second).equals(readable)
                    || !isUnreadable(client)) {}

            assertThat(TestGroupMember.groupAt(client).get("unreadable").elements())
                    .extracting(RespReply::number)
                    .containsExactly(corrupt);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void pollingMember_keepsConsumingIntactPartitions(int moreKibibytes) throws Exception {
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            fill(client, moreKibibytes);
        }
        flipBit(directory);
        Set<String> missing = new HashSet<>(partitions.keySet());
        missing.removeIf(stream -> Long.valueOf(corrupt).equals(partitions.get(stream)));

        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            client.call("HELLO", "3");
            String token = "";
            // Only the sealed segment's corruption is reported by the member's own reads.
            while (!missing.isEmpty() || (moreKibibytes > 0 && !isUnreadable(client))) {
                RespReply page =
                        RespReply.parse(
                                client.call(
                                        "EFEED", "GROUP", "g", "a", "ACK", token, "BLOCK", "50"));
                assertThat(page.isError()).as("%s", page).isFalse();
                assertThat(page.get("caught_up").bool()).isFalse();
                page.events().forEach(event -> missing.remove(event.get("stream_id").text()));
                token = page.get("token").text();
            }
        }
    }

    @Test
    void rejectionInAnOfflinePartition_doesNotFailThePoll() throws Exception {
        String token;
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            fill(client, 0);
            token = RespReply.parse(client.call("EFEED", "GROUP", "g", "a")).get("token").text();
        }
        flipBit(directory);

        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            client.call("HELLO", "3");
            String poll = "EFEED GROUP g a ACK %s REJECT %d 0 bad".formatted(token, corrupt);
            RespReply page = RespReply.parse(client.call(poll.split(" ")));
            assertThat(page.isError()).as("%s", page).isFalse();
        }
    }

    @Test
    void newGroup_doesNotStartAtTheUnknownEndOfAnOfflinePartition() throws Exception {
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            fill(client, 0);
        }
        flipBit(directory);

        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                RespClient client = server.connect()) {
            client.call("HELLO", "3");
            String[] join = "EPSUB * FROM LATEST WITH GROUP g NAMES 1 E".split(" ");
            assertThat(client.call(join)).startsWith("-CLUSTERDOWN partition " + corrupt);
            try (TestGroupMember _ = new TestGroupMember(server.connect(), "from-0")) {
                assertThat(client.call(join)).startsWith("+");
            }
        }
    }

    @Test
    void memberOnANodeWithACorruptReplica_receivesEveryStream() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.startAll();
            try (RespClient client = cluster.connect(1)) {
                fill(client, 1500);
            }
            cluster.stop(1);
            flipBit(cluster.data(1));
            cluster.startAll();

            try (RespClient client = cluster.connect(1);
                    TestGroupMember member = new TestGroupMember(cluster.connect(1), "only")) {
                RealCluster.awaitValue(
                        "the received streams",
                        () -> ackAndCollectStreams(member),
                        partitions.keySet());

                assertThat(member.streams).contains("rotten");
                assertThat(isUnreadable(client)).isFalse();

                // Healing starts only now, and without a scrub pass, so a read found the
                // corruption.
                Duration never = Duration.ofDays(1);
                cluster.node(1)
                        .maintenance()
                        .startScrub(new ScrubOptions(never, 1 << 20, never, Duration.ZERO));
                RealCluster.awaitValue(
                        "whether the segment is healed",
                        () -> client.call("INFO").contains("healed_segments:1"),
                        /* expected= */ true);
            }
        }
    }

    /** Returns false while listings fail, because the corrupt segment has no catalogue file yet. */
    private static boolean isUnreadable(RespClient client) throws IOException {
        client.call("HELLO", "3");
        List<RespReply> groups = RespReply.parse(client.call("ESUBS", "GROUPS")).elements();
        return groups.stream().anyMatch(group -> group.map().containsKey("unreadable"));
    }

    /** Acknowledges all delivered events, and returns the streams of all events received so far. */
    private static Set<String> ackAndCollectStreams(TestGroupMember... workers) throws Exception {
        Set<String> streams = new HashSet<>();
        for (TestGroupMember worker : workers) {
            worker.ping();
            assertThat(worker.errors).isEmpty();
            worker.acknowledge();
            streams.addAll(worker.streams);
        }
        return streams;
    }
}
