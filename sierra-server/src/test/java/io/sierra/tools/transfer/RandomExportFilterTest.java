package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares exports that have random filters with a full export that DuckDB filters. */
@SystemTest
final class RandomExportFilterTest {
    private static final int EVENTS = 200;
    private static final int EXPORTS = 15;
    private static final List<String> STREAMS = List.of("a-1", "a-12", "a-2", "b-1", "b-2");
    private static final List<String> NAMES = List.of("Placed", "Paid", "StreamErased");
    private static final String OF_APPLICATION = "stream NOT LIKE '$%' AND name <> '$erased'";

    /** The events of a file. The lines of deadlines have no sequence. */
    private static final String READ_MACRO =
            """
            CREATE MACRO events(file) AS TABLE FROM read_json(file, columns = {
              event_id: 'VARCHAR', stream: 'VARCHAR', name: 'VARCHAR', timestamp: 'BIGINT',
              payload: 'VARCHAR', partition_sequence: 'BIGINT'})
            WHERE partition_sequence IS NOT NULL;
            """;

    @TempDir Path directory;

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 1);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void filters_selectTheSameEventsAsDuckDb(long seed) throws Exception {
        assumeTrue(
                !run("sh", "-c", "command -v duckdb || true").isEmpty(), "DuckDB is not installed");
        Random random = new Random(seed);
        try (TransferServerFixture server =
                new TransferServerFixture(directory.resolve("store"), /* compacts= */ false)) {
            fill(server, random);
            compareExports(server, random);

            server.call("ACL", "SETUSER", "admin", "on", ">secret", "~*", "+@all");
            server.call("ACL", "SETUSER", "default", "resetkeys", "~a*");
            compareExports(server, random);
        }
    }

    private static void fill(TransferServerFixture server, Random random) throws IOException {
        for (int i = 0; i < EVENTS; i++) {
            String stream = oneOf(STREAMS, random);
            server.call(
                    "EAPPEND",
                    stream,
                    oneOf(NAMES, random),
                    "Req-" + random.nextInt(30),
                    "TIMESTAMP",
                    random.nextInt(100));
            switch (random.nextInt(20)) {
                case 0 -> server.erase(stream, server.lastVersion(stream));
                case 1 -> server.call("ETRIM", stream, "KEEP", 15);
                case 2 -> server.call("ELATER", "+1h", stream, "Expired");
                default -> {}
            }
        }
    }

    private void compareExports(TransferServerFixture server, Random random) throws Exception {
        server.exportTo(directory.resolve("all.jsonl"), "--readable-only");
        StringBuilder actual = new StringBuilder(READ_MACRO);
        StringBuilder expected = new StringBuilder(READ_MACRO);
        for (int i = 0; i < EXPORTS; i++) {
            Map<String, String> filters = randomFilters(random);
            String file = i + ".jsonl";
            export(server, directory.resolve(file), filters.keySet());
            String label = String.join(" ", filters.keySet());
            actual.append(query(label, file, "true"));
            expected.append(query(label, "all.jsonl", String.join(" AND ", filters.values())));
        }
        assertThat(run("duckdb", "-csv", "-c", actual.toString()))
                .contains("Req-")
                .isEqualTo(run("duckdb", "-csv", "-c", expected.toString()));
    }

    /** An export that is rejected because it has no tombstones counts as empty. */
    private void export(TransferServerFixture server, Path file, Set<String> filters)
            throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("export", "--readable-only", "--output=" + file));
        arguments.add("--address=127.0.0.1:" + server.address().getPort());
        arguments.addAll(filters);
        CommandLineResult result =
                CommandLineResult.of(directory, arguments.toArray(String[]::new));
        if (result.exitCode() != 0) {
            assertThat(result.err()).contains("StreamErased tombstones");
            Files.writeString(file, "");
        }
    }

    private static String query(String label, String file, String condition) {
        return "SELECT '%s', * FROM events('%s') WHERE %s ORDER BY ALL;"
                .formatted(label, file, condition);
    }

    /** Returns options of {@code export}, each with the equivalent SQL condition. */
    private static Map<String, String> randomFilters(Random random) {
        Map<String, String> filters = new LinkedHashMap<>();
        do {
            String stream = oneOf(STREAMS, random);
            String name = oneOf(NAMES, random);
            String text = "req-" + random.nextInt(3);
            int from = random.nextInt(50);
            int to = random.nextInt(50, 100);
            filters.put("--prefix=" + stream, "stream LIKE '" + stream + "%'");
            filters.put("--name=" + name, "name = '" + name + "'");
            filters.put("--from-time=" + Instant.ofEpochMilli(from), "timestamp >= " + from);
            filters.put("--to-time=" + Instant.ofEpochMilli(to), "timestamp < " + to);
            filters.put("--events-only", OF_APPLICATION);
            filters.put(
                    "--contains=" + text, "payload ILIKE '%" + text + "%' AND " + OF_APPLICATION);
            filters.keySet().removeIf(_ -> random.nextInt(3) > 0);
        } while (filters.isEmpty());
        return filters;
    }

    private static String oneOf(List<String> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String run(String... command) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
