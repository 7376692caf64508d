package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.storage.EventStore;
import io.sierra.storage.read.EventView;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that {@code docs/examples/read_store.py}, which was written from
 * docs/reference/file-format.md alone, can read the files of a real store.
 */
@SystemTest
final class ReadStoreExampleTest {
    private static final Path SCRIPT = Path.of("..", "docs", "examples", "read_store.py");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String TAGGED = "ä{größe}:客户";

    @TempDir private Path home;
    private SmallStoreFixture small;
    private List<String> stored;

    @BeforeAll
    static void assumePython() {
        ProgramAssumptions.assumeInstalled("python3", "docs/examples/read_store.py");
    }

    @BeforeEach
    void fill() throws IOException {
        small = SmallStoreFixture.in(home.resolve("data"));
        try (EventStore store = small.open()) { // builds any missing indexes
            appendTransaction(store);
            stored = stored(store);
        }
        assertThat(stored).hasSize(SmallStoreFixture.EVENTS + 2);
        assertThat(lastSegment()).isPositive();
    }

    private static void appendTransaction(EventStore store) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(TAGGED),
                        "Geändert".getBytes(StandardCharsets.UTF_8),
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[] {1});
        assertThat(store.append(store.partitionKeyOf(event.streamId()), List.of(event, event)))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private Path directoryOf(int segment) {
        return small.directory().resolve("buckets/00000/segments/%010d".formatted(segment));
    }

    private Path segment(int number) {
        return directoryOf(number).resolve("data.evts");
    }

    private int lastSegment() {
        int last = 0;
        while (Files.exists(segment(last + 1))) {
            last++;
        }
        return last;
    }

    @Test
    void printsAllStoredEvents() throws Exception {
        assertThat(printed()).isEqualTo(stored);
    }

    @Test
    void streamArgument_printsOnlyThatStream() throws Exception {
        assertThat(printed(TAGGED)).hasSize(2).allMatch(line -> line.contains(TAGGED));
        assertThat(printed("größe")).isEmpty();
    }

    @Test
    void openStore_canBeRead() throws Exception {
        try (EventStore store = small.open()) {
            SmallStoreFixture.append(store, 0);
            assertThat(printed()).hasSize(stored.size() + 1).isEqualTo(stored(store));
        }
    }

    @Test
    void erasedEvents_arePrintedWithoutContents_alsoFromPackedSegments() throws Exception {
        small.erase(StreamId.of("stream-1"));

        assertThat(Files.readString(segment(0), StandardCharsets.ISO_8859_1)).startsWith("EVTP");
        try (EventStore store = small.open()) {
            assertThat(printed()).isEqualTo(stored(store)).anyMatch(l -> l.contains("$erased"));
        }
    }

    @Test
    void expiredEvents_areOmitted_beforeAndAfterCompaction() throws Exception {
        small.expire();
        List<String> left;
        try (EventStore store = small.open()) {
            left = stored(store);
        }
        assertThat(left)
                .anyMatch(line -> line.contains("stream-1"))
                .noneMatch(line -> line.contains("stream-0"));
        assertThat(printed()).isEqualTo(left);

        small.awaitCompaction();

        assertThat(Files.readString(segment(0), StandardCharsets.ISO_8859_1)).startsWith("EVTP");
        assertThat(printed()).isEqualTo(left);
    }

    @Test
    void compressedSegments_areDecoded_andTheirCorruptionIsAnError() throws Exception {
        try (EventStore store = small.open()) {
            FilledStoreFixture.append(store, NewEvent.of("large", "E", "x".repeat(70_000)));
            for (int i = 0; i < 60; i++) { // enough text for a dictionary
                NewEvent event = NewEvent.of("order-" + i, "E", ("item " + i).repeat(200));
                FilledStoreFixture.append(store, event);
            }
        }
        small.expire();
        small.erase(StreamId.of("stream-1"));
        small.compress();
        try (EventStore store = small.open()) {
            stored = stored(store);
        }
        Path compressed = segment(lastSegment() - 2);
        assertThat(Files.readString(compressed, StandardCharsets.ISO_8859_1)).startsWith("EVTZ");

        FilledStoreFixture.flip(compressed, 10); // the head has a copy
        assertThat(printed()).isEqualTo(stored);

        byte[] bytes = Files.readAllBytes(compressed);
        Arrays.fill(bytes, bytes.length / 2, bytes.length / 2 + 16, (byte) 1);
        Files.write(compressed, bytes);
        assertThat(errorOfRun()).contains(compressed.toString(), ": damaged");
    }

    @ParameterizedTest(name = "a file of {0} bytes")
    @ValueSource(ints = {-1, 0, 63, 5_000})
    void incompleteSegmentFromCrashedRollover_isIgnored(int lengthBytes) throws Exception {
        int next = lastSegment() + 1;
        Files.createDirectory(directoryOf(next));
        if (lengthBytes >= 0) {
            Files.write(segment(next), new byte[lengthBytes]);
        }

        assertThat(printed()).isEqualTo(stored);
    }

    @Test
    void corruptSealedSegment_isAnError() throws Exception {
        small.corrupt();

        assertThat(errorOfRun()).contains(small.firstSegment() + " at offset ", ": damaged");
    }

    @Test
    void truncatedOpenSegment_isAnError() throws Exception {
        Path open = segment(lastSegment());
        try (FileChannel file = FileChannel.open(open, StandardOpenOption.WRITE)) {
            file.truncate(file.size() - 10);
        }

        assertThat(errorOfRun()).contains(open + " at offset ", ": damaged");
    }

    @Test
    void missingSealedSegment_isAnError() throws Exception {
        Files.delete(small.firstSegment());

        assertThat(errorOfRun()).contains(small.firstSegment() + ": missing");
    }

    @Test
    void missingOpenSegment_isAnError() throws Exception {
        FilledStoreFixture.deleteTree(directoryOf(lastSegment()));

        assertThat(errorOfRun()).contains("the segment behind it is lost");
    }

    /** Runs the script and returns its output lines, sorted. */
    private List<String> printed(String... stream) throws Exception {
        Path out = home.resolve("out");
        assertThat(run(out, stream)).as(Files.readString(home.resolve("err"))).isZero();
        List<String> lines = new ArrayList<>();
        for (String line : Files.readAllLines(out)) {
            lines.add(JSON.readTree(line).toString());
        }
        return lines.stream().sorted().toList();
    }

    private String errorOfRun() throws Exception {
        assertThat(run(home.resolve("out"))).isEqualTo(1);
        return Files.readString(home.resolve("err"));
    }

    private int run(Path out, String... stream) throws Exception {
        List<String> command = new ArrayList<>();
        command.addAll(List.of("python3", SCRIPT.toString(), small.directory().toString()));
        command.addAll(List.of(stream));
        return new ProcessBuilder(command)
                .redirectOutput(out.toFile())
                .redirectError(home.resolve("err").toFile())
                .start()
                .waitFor();
    }

    /** Returns the lines that the script is expected to print, sorted. */
    private static List<String> stored(EventStore store) throws IOException {
        List<String> lines = new ArrayList<>();
        for (int partition = 0; partition < 4; partition++) {
            store.scanPartition(
                    partition,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> lines.add(lineOf(event)));
        }
        return lines.stream().sorted().toList();
    }

    private static String lineOf(EventView event) {
        ObjectNode line = JSON.createObjectNode();
        line.put("stream", text(event.streamIdLengthBytes(), event::copyStreamId));
        line.put("name", text(event.nameLengthBytes(), event::copyName));
        line.put("timestamp", event.timestampNanos() / 1_000_000);
        line.put("payload_base64", bytes(event.payloadLengthBytes(), event::copyPayload));
        line.put("metadata_base64", bytes(event.metadataLengthBytes(), event::copyMetadata));
        line.put(
                "event_id",
                new UUID(event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits())
                        .toString());
        line.put(
                "partition_key",
                new UUID(
                                event.partitionKeyMostSignificantBits(),
                                event.partitionKeyLeastSignificantBits())
                        .toString());
        line.put("stream_version", event.streamVersion());
        line.put("partition_id", event.partitionId());
        line.put("partition_sequence", event.partitionSequence());
        return line.toString();
    }

    private static String text(int lengthBytes, Consumer<ByteBuffer> copy) {
        return new String(bytes(lengthBytes, copy), StandardCharsets.UTF_8);
    }

    private static byte[] bytes(int lengthBytes, Consumer<ByteBuffer> copy) {
        ByteBuffer bytes = ByteBuffer.allocate(lengthBytes);
        copy.accept(bytes);
        return bytes.array();
    }
}
