package io.sierra.tools.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.scrub.ScrubOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A cluster that scrubs and heals, with two buckets and a record of its acknowledged events. */
final class CorruptedCluster implements AutoCloseable {
    private static final int REPLICAS = 3;
    private static final ScrubOptions SCRUB =
            new ScrubOptions(Duration.ZERO, 1 << 30, Duration.ofSeconds(1), Duration.ZERO);
    private static final Pattern PAYLOAD = Pattern.compile("event-\\d+-\\d+\\.");

    /** Longer than an entry, so that the range covers the header of the next entry. */
    private static final int LOST_BYTES = 1_500;

    final OperatedCluster operated;
    final int nodeCount;

    /** By partition id, the payloads of the acknowledged events. */
    private final Map<Integer, List<String>> acknowledged = new HashMap<>();

    CorruptedCluster(Path home, int nodeCount) throws Exception {
        this.nodeCount = nodeCount;
        operated = new OperatedCluster(home, nodeCount, REPLICAS);
        operated.nodes.store = operated.nodes.store.withSegmentSizeBytes(128 << 10);
        start(allNodes());
        operated.nodes.startAll();
    }

    int[] allNodes() {
        return IntStream.range(0, nodeCount).toArray();
    }

    void start(int... nodes) throws IOException {
        for (int node : nodes) {
            operated.start(nodeCount, node);
            operated.nodes.node(node).maintenance().startScrub(SCRUB);
        }
    }

    /** Appends events of about a kilobyte through node 0, each partition to one stream. */
    void append(int count, int... partitionIds) throws Exception {
        try (RespClient client = operated.nodes.connect(0)) {
            for (int i = 0; i < count; i++) {
                for (int id : partitionIds) {
                    append(client, id);
                }
            }
        }
    }

    private void append(RespClient client, int partitionId) throws Exception {
        List<String> events = acknowledged.computeIfAbsent(partitionId, _ -> new ArrayList<>());
        String payload = payload(partitionId, events.size());
        String[] command = {
            "EAPPEND",
            "größe-" + partitionId,
            "Changed",
            payload + "x".repeat(900),
            "PARTITION_KEY",
            operated.keyOf(0, partitionId),
            "EVENT_ID",
            new UUID(partitionId + 1, events.size()).toString()
        };
        OperatedCluster.poll(() -> client.callWithText(command), reply -> !reply.startsWith("-"));
        events.add(payload);
    }

    private static String payload(int partitionId, int number) {
        return "event-%d-%d.".formatted(partitionId, number);
    }

    List<Integer> votersOf(int partitionId) {
        return Objects.requireNonNull(operated.nodes.node(0).cluster())
                .status()
                .partitions()
                .get(partitionId)
                .voters();
    }

    Path bucketOf(int node, int partitionId) {
        return operated.nodes.data(node).resolve("buckets/%05d".formatted(partitionId % 2));
    }

    void deleteBucket(int node, int partitionId) throws IOException {
        Path bucket = bucketOf(node, partitionId);
        Files.move(bucket, operated.nodes.data(node).resolveSibling("lost-" + node));
    }

    /** Overwrites one byte of an event. */
    void flip(int node, int partitionId, int number) throws IOException {
        overwrite(node, partitionId, number, 1);
    }

    /**
     * Zeroes a range that starts within an event, and a vote. A stopped node cannot heal its open
     * segment afterwards.
     */
    void loseRange(int node, int partitionId, int number) throws IOException {
        Path file = overwrite(node, partitionId, number, LOST_BYTES);
        try (StoreFiles files = StoreFiles.open(operated.nodes.data(node));
                FrameWalk frames =
                        files.walkFrames(files.segments(partitionId % 2).getLast(), _ -> {})) {
            while (frames.nextValid() && frames.frame().kind() != FrameKind.REPLICAS) {
                // Find the first vote.
            }
            zero(file, frames.frame().fileOffset(), FrameReader.HEADER_BYTES);
        }
    }

    private Path overwrite(int node, int partitionId, int number, int length) throws IOException {
        try (Stream<Path> files = Files.walk(bucketOf(node, partitionId).resolve("segments"))) {
            for (Path file : files.filter(it -> it.endsWith("data.evts")).sorted().toList()) {
                int offset =
                        new String(Files.readAllBytes(file), ISO_8859_1)
                                .indexOf(payload(partitionId, number));
                if (offset >= 0) {
                    zero(file, offset, length);
                    return file;
                }
            }
        }
        throw new AssertionError("node %d lacks %s".formatted(node, payload(partitionId, number)));
    }

    private static void zero(Path file, long offset, int length) throws IOException {
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.seek(offset);
            out.write(new byte[length]);
        }
    }

    /** Accepts that no node has an event any longer. */
    void expectLoss(int partitionId, int number) {
        Objects.requireNonNull(acknowledged.get(partitionId)).remove(payload(partitionId, number));
    }

    CommandLineResult runOnData(int node, String line) {
        return operated.runLocally(line, "--dir", operated.nodes.data(node).toString());
    }

    /** Waits until all voters have caught up, and stops all nodes. */
    void stopAll() throws Exception {
        operated.succeed(0, "cluster status --wait=0");
        operated.stop(allNodes());
    }

    /** Asserts that the files of each voter have exactly the acknowledged events, in order. */
    void assertEqualEvents() throws Exception {
        operated.assertHealthy(allNodes());
        acknowledged.forEach((id, events) -> {
            for (int node : votersOf(id)) {
                CommandLineResult dump = runOnData(node, "dump --for-import --partition " + id);
                assertThat(dump.exitCode()).as("%s", dump.err()).isZero();
                assertThat(PAYLOAD.matcher(dump.out()).results().map(it -> it.group()))
                        .as("partition %d on node %d", id, node)
                        .containsExactlyElementsOf(events);
            }
        });
    }

    @Override
    public void close() {
        operated.close();
    }
}
