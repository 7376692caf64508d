package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.testing.IntegrationTest;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@code dump} prints the contents of segments and marks corruption. */
@IntegrationTest
final class DumpCommandTest extends FilledStoreTestBase {
    private static final ObjectMapper JSON = new ObjectMapper();

    private CommandLineResult run(String... options) {
        return runOnStore("dump", options);
    }

    /** Runs {@code dump --json}, checks the exit code and parses each output line. */
    private List<JsonNode> lines(int exitCode, String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--json"));
        arguments.addAll(List.of(options));
        CommandLineResult run = run(arguments.toArray(new String[0]));
        assertThat(run.exitCode()).as(run.err()).isEqualTo(exitCode);
        List<JsonNode> objects = new ArrayList<>();
        for (String line : run.out().lines().toList()) {
            JsonNode object = JSON.readTree(line);
            assertThat(object.isObject()).as(line).isTrue();
            objects.add(object);
        }
        return objects;
    }

    private static List<JsonNode> ofType(String type, List<JsonNode> lines) {
        return lines.stream().filter(l -> l.required("type").asText().equals(type)).toList();
    }

    private static List<Long> longs(String field, List<JsonNode> lines) {
        return lines.stream().map(line -> line.required(field).asLong()).toList();
    }

    private static List<Long> range(long first, long end) {
        return LongStream.range(first, end).boxed().toList();
    }

    @Test
    void partition_isPrintedInOrder() throws IOException {
        List<Integer> used = new ArrayList<>();
        for (int partition = 0; partition < 4; partition++) {
            List<JsonNode> events = lines(0, "--partition", "" + partition);
            assertThat(ofType("event", events)).isEqualTo(events);
            assertThat(longs("partition_sequence", events))
                    .isEqualTo(range(0, filled.eventsOf(partition)));
            if (!events.isEmpty()) {
                used.add(partition);
            }
        }
        assertThat(used).hasSizeGreaterThan(1);
    }

    @Test
    void partitionRange_includesBothEnds() throws IOException {
        String partition = String.valueOf(usedPartition());
        long last = filled.eventsOf(usedPartition()) - 1L;

        assertThat(
                        longs(
                                "partition_sequence",
                                lines(0, "--partition", partition, "--from", "5", "--to", "30")))
                .isEqualTo(range(5, 31));
        assertThat(
                        longs(
                                "partition_sequence",
                                lines(0, "--partition", partition, "--from", "" + last)))
                .containsExactly(last);
        assertThat(lines(0, "--partition", partition, "--from", "" + (last + 1))).isEmpty();
    }

    private int usedPartition() {
        int partition = 0;
        while (filled.eventsOf(partition) == 0) {
            partition++;
        }
        return partition;
    }

    @Test
    void stream_isPrintedInOrder() throws IOException {
        for (String stream : filled.eventsByStream().keySet()) {
            List<JsonNode> events = lines(0, "--stream", stream);
            assertThat(longs("stream_version", events))
                    .as(stream)
                    .isEqualTo(range(0, filled.eventsByStream().getOrDefault(stream, 0)));
            assertThat(events).allMatch(event -> event.at("/stream").asText().equals(stream));
        }
        assertThat(
                        longs(
                                "stream_version",
                                lines(0, "--stream", "stream-0", "--from", "2", "--to", "3")))
                .containsExactly(2L, 3L);
        assertThat(lines(0, "--stream", "nobody")).isEmpty();
    }

    @Test
    void taggedStream_isFoundWithoutPartitionKey() throws IOException {
        try (EventStore store = filled.open()) {
            FilledStoreFixture.append(store, "{größe-1}:客户");
        }
        assertThat(lines(0, "--stream", "{größe-1}:客户")).hasSize(1);
    }

    @Test
    void streamWithCorruptIndexes_isStillPrinted() throws IOException {
        unmerge();
        for (int segment = 0; segment < 5; segment++) {
            for (int bucket = 0; bucket < 2; bucket++) {
                FilledStoreFixture.flip(filled.indexOf(bucket, segment).getFirst(), 20);
                Files.delete(filled.indexOf(bucket, segment).getLast());
            }
        }
        assertThat(lines(0, "--stream", "stream-0"))
                .hasSize(filled.eventsByStream().getOrDefault("stream-0", 0));
    }

    @Test
    void bucket_isPrintedAsFrames() throws IOException {
        long events = 0;
        for (int bucket = 0; bucket < 2; bucket++) {
            List<JsonNode> lines = lines(0, "--bucket", "" + bucket);
            for (JsonNode frame : ofType("frame", lines)) {
                events += frame.path("event_count").asLong();
            }
            assertThat(ofType("event", lines)).isEmpty();
            assertThat(ofType("event", lines(0, "--bucket", "" + bucket, "--events"))).isNotEmpty();
        }
        assertThat(events).isEqualTo(filled.events());
    }

    @Test
    void segmentRange_selectsByFileOffset() throws IOException {
        List<Long> all =
                longs("offset", ofType("frame", lines(0, "--bucket", "0", "--segment", "1")));
        List<JsonNode> some =
                lines(
                        0,
                        "--bucket",
                        "0",
                        "--segment",
                        "1",
                        "--from",
                        "" + all.get(2),
                        "--to",
                        "" + all.get(4));

        assertThat(longs("offset", some)).isEqualTo(all.subList(2, 5));
    }

    @Test
    void forImportOption_printsLinesThatImportAccepts() throws IOException {
        JsonNode line = lines(0, "--stream", "stream-0", "--to", "0", "--for-import").getFirst();

        assertThat(line.properties().stream().map(Map.Entry::getKey))
                .containsExactly(
                        "stream",
                        "name",
                        "timestamp",
                        "payload",
                        "metadata_base64",
                        "event_id",
                        "partition_key",
                        "stream_version",
                        "partition_id",
                        "partition_sequence");
        assertThat(line.at("/stream").asText()).isEqualTo("stream-0");
        assertThat(run("--bucket", "0", "--for-import").exitCode()).isEqualTo(2);
    }

    @Test
    void event_isPrintedWithNamePayloadAndMetadata() throws IOException {
        JsonNode event = lines(0, "--stream", "stream-0", "--to", "0").getFirst();

        assertThat(event.at("/name").asText()).isEqualTo("Happened");
        assertThat(event.at("/payload").asText()).hasSize(9_000).startsWith("ppp");
        assertThat(event.at("/metadata_base64").asText()).isEqualTo("/wA=");
        assertThat(run("--stream", "stream-0", "--to", "0").out())
                .contains("stream-0 version 0, partition ", ", Happened, ")
                .contains("metadata, 2 bytes: base64 /wA=", "payload, 9000 bytes: ppp", "p…");
    }

    @Test
    void fileOutsideAStore_isPrinted() throws IOException {
        Path copy = home.resolve("copy.evts");
        Files.copy(filled.segment(0, 3), copy);
        List<JsonNode> lines = lines(0, "copy.evts");

        assertThat(longs("offset", ofType("frame", lines)))
                .isEqualTo(
                        longs(
                                "offset",
                                ofType("frame", lines(0, "--bucket", "0", "--segment", "3"))));
        assertThat(lines.getLast().at("/type").asText()).isEqualTo("end");
        assertThat(lines.getLast().at("/torn_tail").asBoolean()).isFalse();
    }

    /** A backup of an open segment ends with its last entry, not with a durable end. */
    @Test
    void backupOfOpenSegment_isNotReportedAsCorrupt() throws IOException {
        Path copy = home.resolve("copy.evts");
        Files.copy(filled.segment(0, 3), copy);
        List<Long> offsets = longs("offset", ofType("frame", lines(0, "copy.evts")));
        try (FileChannel file = FileChannel.open(copy, StandardOpenOption.WRITE)) {
            file.truncate(offsets.getLast());
        }

        List<JsonNode> lines = lines(0, "copy.evts");
        assertThat(ofType("frame", lines)).hasSize(offsets.size() - 1);
        assertThat(ofType("frame", lines).getLast().at("/kind").asText()).isEqualTo("EVENTS");
        assertThat(ofType("damage", lines)).isEmpty();
    }

    @Test
    void nonSegmentFile_isRejected() throws IOException {
        Files.writeString(home.resolve("letter"), "Dear Sir or Madam,\n".repeat(20));

        assertThat(run("letter").exitCode()).isEqualTo(1);
        assertThat(run("letter").err()).contains("letter", "the file is not a segment");
        assertThat(run("nothing").err()).contains("nothing: no such file");
    }

    @Test
    void corruption_isPrintedForBucketAndPartitionDumps() throws IOException {
        int partition = usedPartition();
        int bucket =
                lines(0, "--partition", "" + partition)
                                .getFirst()
                                .at("/file")
                                .asText()
                                .contains("buckets/00000/")
                        ? 0
                        : 1;
        List<JsonNode> frames =
                ofType("frame", lines(0, "--bucket", "" + bucket, "--segment", "2"));
        long lost = frames.get(3).at("/offset").asLong();
        long next = frames.get(4).at("/offset").asLong();
        FilledStoreFixture.flip(filled.segment(bucket, 2), (int) lost + 300);

        List<JsonNode> lines = lines(1, "--bucket", "" + bucket, "--segment", "2");
        JsonNode corruption = ofType("damage", lines).getFirst();
        assertThat(ofType("damage", lines)).hasSize(1);
        assertThat(corruption.at("/offset").asLong()).isEqualTo(lost);
        assertThat(corruption.at("/end").asLong()).isEqualTo(next);
        assertThat(corruption.at("/last_log_index")).isEqualTo(frames.get(3).at("/log_index"));
        assertThat(ofType("frame", lines)).hasSize(frames.size() - 1);
        assertThat(ofType("damage", lines(1, "--partition", "" + partition))).hasSize(1);
        assertThat(run("--bucket", "" + bucket).out())
                .contains("@%d DAMAGED up to %d: ".formatted(lost, next))
                .contains("    according to its header: partition ");
    }

    @Test
    void missingSegment_isReported() throws IOException {
        Files.delete(filled.segment(0, 1));

        assertThat(ofType("missing", lines(1, "--bucket", "0"))).hasSize(1);
        assertThat(run("--bucket", "0").out()).contains(filled.segment(0, 1) + " MISSING");
    }

    @Test
    void openStore_canBeDumped() throws IOException {
        try (EventStore store = filled.open()) {
            int partition = filled.append(store).partitionId();
            assertThat(lines(0, "--partition", "" + partition)).hasSize(filled.eventsOf(partition));
        }
    }

    @Test
    void progress_tracksBytesReadUpTo100Percent() throws IOException {
        StringWriter err = new StringWriter();
        AtomicLong clock = new AtomicLong();
        ProgressBar progress =
                new ProgressBar(
                        new PrintWriter(err),
                        ProgressBar.Unit.BYTES,
                        () -> true,
                        () -> clock.addAndGet(TimeUnit.MINUTES.toNanos(1)));
        SegmentDumper dump =
                new SegmentDumper(
                        new TextFramePrinter(new PrintWriter(Writer.nullWriter())),
                        new SegmentDumper.Range(0, Long.MAX_VALUE),
                        /* withEvents= */ false,
                        new ReadProgressBar(progress));
        try (StoreFiles store = StoreFiles.open(Path.of(filled.directory()))) {
            dump.partition(store, usedPartition());
        }

        List<String> drawn = List.of(err.toString().split("\r\033\\[K", -1));
        assertThat(drawn).hasSizeGreaterThan(6).first().asString().isEmpty();
        assertThat(drawn.get(1)).containsPattern("\\] 0\\.1 MB, 0\\.0 MB/s, 1?\\d %, ");
        assertThat(drawn).last().asString().contains(", 100 %, 0:00:00 left");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --json                          | specify exactly one of FILE, --bucket, --partition and --stream
                    --bucket 0 --stream x           | specify exactly one of FILE, --bucket, --partition and --stream
                    --segment 1 --partition 1       | --segment requires --bucket
                    --partition-key x --partition 1 | --partition-key
                    --bucket 2                      | --bucket must be 0 to 1, not 2
                    --partition -1                  | --partition must be 0 to 3, not -1
                    --partition p                   | --partition
                    --bucket 0 --from x             | --from
                    --bucket 0 --from -5            | --from must be 0 or more, not -5
                    --bucket 0 --from 5 --to 4      | --to must be 5 or more, not 4
                    """)
    void invalidArguments_areReported(String options, String message) {
        CommandLineResult run = run(options.split(" "));

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains(message);
    }

    @Test
    void segmentNumberOutOfRange_isReported() {
        assertThat(run("--bucket", "0", "--segment", "999").err())
                .containsPattern("bucket 0 has no segment 999, only 0 to \\d+");
    }

    /** A segment that starts with the last requested sequence must not be skipped. */
    @Test
    void rangeEndingAtStartOfSegment_includesThatEvent() throws IOException {
        int found = 0;
        try (StoreFiles store = StoreFiles.open(Path.of(filled.directory()))) {
            for (SegmentFile segment : store.segments(0)) {
                for (Position position : store.checkpoint(segment.id()).orElseThrow()) {
                    long first = position.nextSequence();
                    if (first < filled.eventsOf(position.partitionId())) {
                        List<JsonNode> events =
                                lines(
                                        0,
                                        "--partition",
                                        "" + position.partitionId(),
                                        "--from",
                                        "" + (first - 1),
                                        "--to",
                                        "" + first);
                        assertThat(longs("partition_sequence", events))
                                .containsExactly(first - 1, first);
                        found++;
                    }
                }
            }
        }
        assertThat(found).isGreaterThan(1);
    }
}
