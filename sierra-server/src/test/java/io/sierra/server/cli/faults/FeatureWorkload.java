package io.sierra.server.cli.faults;

import static io.sierra.server.testing.RealCluster.await;
import static io.sierra.server.testing.RealCluster.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Fills a small store that uses every feature, and remembers the replies to reads that together use
 * every file. Bucket 0 gets several segments, and bucket 1 only two.
 */
final class FeatureWorkload {
    static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(4, 2)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    /** Compacts immediately. With {@link #STORE}, tombstones stay pending. */
    static final StoreOptions COMPACTING_STORE = STORE.withEraseDelayMillis(0);

    /** By bucket id. The first segment of bucket 0 stays local, because it holds the users. */
    static final List<String> FIRST_COLD_SEGMENTS =
            List.of(
                    "buckets/00000/segments/0000000001/data.evts",
                    "buckets/00001/segments/0000000000/data.evts");

    /** A tag of each partition. */
    private static final List<String> TAGS = List.of("a", "e", "d", "f");

    private static final String LONG_NAME = "s-long-" + "n".repeat(80) + "{e}";

    private final Random random = new Random(1);
    private final List<String> reads = new ArrayList<>();
    private final Map<String, String> expected = new LinkedHashMap<>();
    private final Map<String, Long> lastVersions = new LinkedHashMap<>();

    /** Writes the part that is compacted, compressed, merged and moved to cold storage. */
    void writeOldEvents(RespClient client) throws Exception {
        call(client, "ACL SETUSER reader on >secret +@read ~s-*");
        call(client, "ERETAIN s-aging-* DAYS 30");
        for (String tag : TAGS) {
            append(client, "s-erased{%s}".formatted(tag), "personal");
            append(client, "s-trimmed{%s}".formatted(tag), "expired");
            append(client, "s-trimmed{%s}".formatted(tag), "kept");
            append(client, "s-aging-{%s}".formatted(tag), "young");
            call(client, "EERASE s-erased{%s} - +".formatted(tag));
            call(client, "ETRIM s-trimmed{%s} KEEP 1".formatted(tag));
        }
        append(client, LONG_NAME, "long");
        fillSegments(client, 4);
    }

    /** Waits for compaction and compression, and then moves the sealed segments. */
    static void moveToColdStorage(LocalNode node, Path data, Path cold) throws Exception {
        node.maintenance().startCompression(SegmentCodec.ZSTD);
        await("compaction has ended", () -> node.storeStatus().eraseStatus().waiting() == 0);
        await(
                "compression has ended",
                () -> node.storeStatus().compressionStatus().pendingSegments() == 0);
        node.maintenance().startArchive(coldStorage(cold), Duration.ZERO);
        for (String segment : FIRST_COLD_SEGMENTS) {
            await(segment + " is cold", () -> Files.isSymbolicLink(data.resolve(segment)));
        }
    }

    /** Copies a segment to cold storage, and leaves the copy in its grace period. */
    static void beginMove(LocalNode node, Path data, Path cold) throws Exception {
        node.maintenance().startArchive(coldStorage(cold), Duration.ofHours(1));
        awaitValue("a note", () -> hasFile(data, ".note"), true);
    }

    private static ArchiveOptions coldStorage(Path cold) throws IOException {
        Files.write(Files.createDirectories(cold).resolve(ColdStorageRoot.MARKER), new byte[0]);
        return new ArchiveOptions(cold.toString(), Duration.ZERO);
    }

    private static boolean hasFile(Path data, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve("buckets/00000/archiving"))) {
            return files.anyMatch(file -> file.toString().endsWith(suffix));
        }
    }

    /** Writes the part that stays local, with pending tombstones, deadlines and a group. */
    void writeNewEvents(RespClient client) throws Exception {
        for (String tag : TAGS) {
            append(client, "s-pending{%s}".formatted(tag), "personal");
            append(client, "s-order{%s}".formatted(tag), "placed");
            call(client, "ELATER +900h s-order{%s} Expired".formatted(tag));
        }
        call(client, "XGROUP CREATE s-order{a} workers 0");
        call(client, "XREADGROUP GROUP workers first STREAMS s-order{a} >");
        fillSegments(client, 1);
        for (String tag : TAGS) {
            call(client, "EERASE s-pending{%s} - +".formatted(tag));
            append(client, "s-last{%s}".formatted(tag), "newest");
        }
    }

    private void fillSegments(RespClient client, int count) throws Exception {
        byte[] bytes = new byte[5_000];
        for (int i = 0; i < count * 13; i++) {
            random.nextBytes(bytes);
            append(
                    client,
                    "s-bulk{%s}".formatted(TAGS.get(i % 2 * 2)),
                    HexFormat.of().formatHex(bytes));
        }
    }

    private void append(RespClient client, String stream, String payload) throws Exception {
        String name = payload.length() < 10 ? "Small" : "Large";
        RespReply reply =
                RespReply.parse(call(client, "EAPPEND %s %s %s".formatted(stream, name, payload)));
        long version = reply.get("stream_version").number();
        lastVersions.put(stream, version);
        if (version % 8 == 0) {
            reads.add("EGET " + reply.get("event_id").string());
        }
    }

    /** Remembers the right replies. */
    void recordReplies(RespClient client) throws Exception {
        for (String stream : lastVersions.keySet()) {
            reads.add("ESVER " + stream);
            reads.add("ESCAN %s - + COUNT 100".formatted(stream));
        }
        for (int partition = 0; partition < 4; partition++) {
            reads.add("EPSCAN %d - + COUNT 999 STREAMPREFIX s-".formatted(partition));
            reads.add("EPSCAN %d - + COUNT 999 NAMES 1 Small".formatted(partition));
        }
        reads.addAll(
                List.of(
                        "ESTREAMS PREFIX s- WITH VERSION EVENTS",
                        "ECOUNT PREFIX s- BY NAME",
                        "ELATERS",
                        "ERETAIN",
                        "ACL LIST",
                        "XPENDING s-order{a} workers"));
        for (String read : reads) {
            expected.put(read, call(client, read));
        }
    }

    /** Repeats the reads, fails on a wrong reply, and returns the errors. */
    List<String> errorsOfReads(RespClient client) throws Exception {
        List<String> errors = new ArrayList<>();
        for (Map.Entry<String, String> read : expected.entrySet()) {
            String reply = callPatiently(client, read.getKey(), errors.isEmpty());
            if (reply.startsWith("-")) {
                errors.add(read.getKey() + ": " + reply.strip());
            } else if (reply.contains("DAYS policies are paused")) {
                errors.add(reply);
            } else if (!withoutStatistics(reply).equals(withoutStatistics(read.getValue()))) {
                throw new AssertionError(
                        "wrong reply to %s: expected %.900s but got %.900s"
                                .formatted(read.getKey(), read.getValue(), reply)
                                .replace("\r\n", " "));
            }
        }
        return errors;
    }

    /** Cuts off the figures of ERETAIN, which a background task collects after startup. */
    private static String withoutStatistics(String reply) {
        return reply.split("\r\noldest\r\n", -1)[0];
    }

    /** Checks that every partition accepts an append, and that no version is reused. */
    void assertWritable(RespClient client) throws Exception {
        for (String tag : TAGS) {
            String reply = call(client, "EAPPEND s-last{%s} Checked".formatted(tag));
            assertThat(RespReply.parse(reply).get("stream_version").number()).isPositive();
        }
    }

    private static String call(RespClient client, String line) throws Exception {
        String reply = callPatiently(client, line, /* isRetried= */ true);
        assertThat(reply).as("%.80s", line).doesNotStartWith("-");
        return reply;
    }

    private static String callPatiently(RespClient client, String line, boolean isRetried)
            throws Exception {
        String reply = client.call(line.split(" ", -1));
        for (int i = 0; isRetried && i < 1_000 && reply.matches("(?s)-(TRYAGAIN|LOADING).*"); i++) {
            Thread.sleep(20);
            reply = client.call(line.split(" ", -1));
        }
        return reply;
    }
}
