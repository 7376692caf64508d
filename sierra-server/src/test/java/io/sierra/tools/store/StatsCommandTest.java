package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@IntegrationTest
final class StatsCommandTest extends FilledStoreTestBase {
    private CommandLineResult run(String... options) {
        return runOnStore("stats", options);
    }

    private JsonNode json(String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--json"));
        arguments.addAll(List.of(options));
        CommandLineResult run = run(arguments.toArray(new String[0]));
        assertThat(run.exitCode()).as(run.err()).isZero();
        return new ObjectMapper().readTree(run.out());
    }

    private static long sum(JsonNode buckets, String field) {
        long sum = 0;
        for (JsonNode bucket : buckets) {
            sum += bucket.required(field).asLong();
        }
        return sum;
    }

    private void assertCountsAreRight(JsonNode stats) {
        JsonNode buckets = stats.at("/buckets");
        assertThat(buckets).hasSize(2);
        assertThat(sum(buckets, "events")).isEqualTo(filled.events());
        assertThat(sum(buckets, "streams")).isEqualTo(filled.eventsByStream().size());
        long[] ofBuckets = new long[2];
        for (JsonNode partition : stats.at("/partitions")) {
            long events = partition.required("events").asLong();
            int id = partition.required("partition").asInt();
            assertThat(events).isEqualTo(filled.eventsOf(id));
            ofBuckets[partition.required("bucket").asInt()] += events;
        }
        assertThat(stats.at("/partitions")).hasSize(4);
        for (JsonNode bucket : buckets) {
            int id = bucket.required("bucket").asInt();
            assertThat(bucket.required("events").asLong()).isEqualTo(ofBuckets[id]);
            assertThat(bucket.required("segments_without_index")).isEmpty();
        }
        assertThat(stats.at("/largest_streams")).hasSize(filled.eventsByStream().size());
        long before = Long.MAX_VALUE;
        for (JsonNode stream : stats.at("/largest_streams")) {
            long events = stream.required("events").asLong();
            assertThat(events)
                    .as("%s", stream)
                    .isLessThanOrEqualTo(before)
                    .isEqualTo(
                            filled.eventsByStream()
                                    .getOrDefault(stream.required("stream").asText(), 0)
                                    .longValue());
            before = events;
        }
    }

    @Test
    void compressedStore_showsStoredAndLogicalSize() throws IOException {
        SmallStoreFixture small = SmallStoreFixture.in(home.resolve("compressed"));
        small.compress();

        String json =
                CommandLineResult.of(home, "stats", "--json", "--dir=" + small.directory()).out();
        JsonNode sizes = new ObjectMapper().readTree(json).required("compression");
        long stored = sizes.required("stored_bytes").asLong();
        long logical = sizes.required("logical_bytes").asLong();
        assertThat(stored).isPositive().isLessThan(logical / 2);
        assertThat(CommandLineResult.of(home, "stats", "--dir=" + small.directory()).out())
                .contains("%,d bytes stored, %,d bytes logical".formatted(stored, logical));
    }

    @Test
    void dirAndConfigBeforeSubcommand_selectTheStore() throws IOException {
        Path settings =
                Files.writeString(
                        home.resolve("other.toml"), "dir = '" + filled.directory() + "'\n");
        CommandLineResult expected = run("--json");

        assertThat(CommandLineResult.of(home, "--dir", filled.directory(), "stats", "--json"))
                .isEqualTo(expected);
        assertThat(CommandLineResult.of(home, "-c", settings.toString(), "stats", "--json"))
                .isEqualTo(expected);
        assertThat(
                        CommandLineResult.of(
                                home,
                                "-d",
                                "elsewhere",
                                "stats",
                                "--json",
                                "-d",
                                filled.directory()))
                .isEqualTo(expected);
        assertThat(CommandLineResult.of(home, "--node-count", "3", "help").err())
                .isEqualTo(
                        "sierradb: ignoring --node-count before help: this flag applies only to"
                                + " the server\n");
    }

    @Test
    void counts_matchAppendedEvents() throws IOException {
        assertCountsAreRight(json("--top", "1000"));
    }

    @Test
    void openStore_isCountedCorrectly() throws IOException {
        try (EventStore store = filled.open()) {
            filled.append(store);
            assertCountsAreRight(json("--top", "1000"));
        }
    }

    @Test
    void sizes_matchFilesOnDisk() throws IOException {
        JsonNode bucket = json().at("/buckets/1");
        long dataBytes = 0;
        long indexBytes = 0;
        int segments = bucket.required("segments").asInt();
        for (int segment = 0; segment < segments; segment++) {
            dataBytes += Files.size(filled.segment(1, segment));
            for (Path file : filled.indexOf(1, segment)) {
                indexBytes += Files.size(file);
            }
        }
        assertThat(filled.segment(1, segments)).doesNotExist();
        assertThat(bucket.required("file_bytes").asLong()).isEqualTo(dataBytes);
        assertThat(bucket.required("data_bytes").asLong()).isPositive().isLessThan(dataBytes);
        assertThat(bucket.required("index_bytes").asLong()).isPositive().isEqualTo(indexBytes);
        assertThat(bucket.required("run_bytes").asLong()).isPositive();
    }

    @Test
    void spareFile_isCounted() throws IOException {
        Files.write(home.resolve("data/buckets/00001/spare.evts"), new byte[5_000]);

        assertThat(json().at("/buckets/0/spare_bytes").asLong()).isZero();
        assertThat(json().at("/buckets/1/spare_bytes").asLong()).isEqualTo(5_000);
    }

    @Test
    void offlinePartition_isReported() throws IOException {
        Files.writeString(
                home.resolve("data/buckets/00000/damage.json"),
                "{\"format_version\": 1, \"partitions\": {\"2\": \"rotten\"}}");

        assertThat(json().at("/partitions/2/damage").asText()).isEqualTo("rotten");
        assertThat(json().at("/partitions/0/damage").asText()).isEmpty();
        assertThat(run().out()).containsOnlyOnce("offline: rotten");
    }

    @Test
    void topOption_limitsNumberOfLargestStreams() throws IOException {
        long largest = filled.eventsByStream().values().stream().mapToInt(n -> n).max().orElse(0);

        assertThat(json("--top", "0").at("/largest_streams")).isEmpty();
        JsonNode top = json("--top", "3").at("/largest_streams");
        assertThat(top).hasSize(3);
        assertThat(top.at("/0/events").asLong()).isEqualTo(largest);
        assertThat(json().at("/largest_streams")).hasSize(10);
    }

    @Test
    void segmentWithoutIndex_isListedAndItsEventsAreCounted() throws IOException {
        unmerge();
        Files.delete(filled.indexOf(0, 2).getFirst());
        FilledStoreFixture.flip(filled.indexOf(0, 4).getLast(), 20);

        JsonNode stats = json();
        assertThat(stats.at("/buckets/0/segments_without_index").toString()).isEqualTo("[2,4]");
        assertThat(sum(stats.at("/buckets"), "events")).isEqualTo(filled.events());
        assertThat(run().out())
                .contains("the stream count excludes segments [2, 4], which have no index");
    }

    @Test
    void textOutput_showsTotalsAndTables() {
        String out = run("--top", "1").out();

        assertThat(out)
                .startsWith("store ")
                .contains(
                        ": %,d events, %,d streams, "
                                .formatted(filled.events(), filled.eventsByStream().size()))
                .contains("bucket  segments", "partition bucket", "stream-0");
    }

    @Test
    void invalidArguments_areReported() {
        assertThat(run("--top", "-1").err()).contains("--top must be 0 or more, not -1");
        assertThat(run("--top", "-1").exitCode()).isEqualTo(2);
        assertThat(run("--top", "many").err()).contains("--top", "many");
    }

    @Test
    void dataAndIndexRunBytes_areNotDoubleCounted() throws IOException {
        for (JsonNode bucket : json().at("/buckets")) {
            int id = bucket.required("bucket").asInt();
            int last = bucket.required("segments").asInt() - 1;
            long dataBytes = 0;
            for (int segment = 1; segment <= last; segment++) {
                byte[] header = Files.readAllBytes(filled.segment(id, segment));
                dataBytes += ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getLong(24);
            }
            byte[] open = Files.readAllBytes(filled.segment(id, last));
            int end = open.length;
            while (open[end - 1] == 0) {
                end--;
            }
            assertThat(bucket.required("data_bytes").asLong())
                    .as("the last frame ends with a few zeros")
                    .isBetween(dataBytes + end, dataBytes + end + 104);
            long runBytes = 0;
            Path runs = home.resolve("data/buckets/%05d/runs".formatted(id));
            try (Stream<Path> files = Files.walk(runs)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    runBytes += Files.size(file);
                }
            }
            assertThat(bucket.required("run_bytes").asLong()).isEqualTo(runBytes);
        }
    }
}
