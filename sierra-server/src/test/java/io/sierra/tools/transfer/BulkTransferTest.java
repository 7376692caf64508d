package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the paths that only long files take: known versions, lines that are read ahead, and
 * prefetched pages.
 */
@IntegrationTest
final class BulkTransferTest {
    private static final int LINES = 5_000;
    private static final int STREAMS = 200;

    @TempDir Path directory;
    private TransferServerFixture server;
    private final List<String> commands = Collections.synchronizedList(new ArrayList<>());

    @BeforeEach
    void start() throws IOException {
        server = new TransferServerFixture(directory.resolve("server"), /* compacts= */ false);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private static String line(int number) {
        return "{\"stream\":\"s-%d\",\"name\":\"A\",\"timestamp\":%d,\"payload\":[%d]}"
                .formatted(
                        number % STREAMS, TransferServerFixture.START_MILLIS + number / 7, number);
    }

    private Path write(int lines, IntFunction<String> line) throws IOException {
        return Files.write(
                directory.resolve("in.jsonl"), IntStream.range(0, lines).mapToObj(line).toList());
    }

    private CommandLineResult run(
            String error, Predicate<List<String>> rejects, String... arguments) throws IOException {
        try (RejectingProxy proxy =
                new RejectingProxy(
                        server.address(),
                        error,
                        words -> commands.add(words.getFirst()) && rejects.test(words))) {
            CommandLineResult result = proxy.run(directory, arguments);
            assertThat(result.exitCode()).as(result.err()).isZero();
            return result;
        }
    }

    @Test
    void import_sendsLittleMoreThanOneCommandForEachEvent() throws IOException {
        run("unused", _ -> false, "import", write(1_000, BulkTransferTest::line).toString());

        assertThat(commands).hasSizeBetween(1_000, 1_020);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appendOfAnotherClientBetweenBatches_keepsTheOrderOfTheLines(boolean rejectsEnds)
            throws IOException {
        Predicate<List<String>> appendAfterFirstBatch =
                words -> {
                    if (words.contains("[499]")) {
                        assertThatCode(() -> server.call("EAPPEND", "s-100", "A", "other"))
                                .doesNotThrowAnyException();
                    }
                    return rejectsEnds && words.getFirst().equals("EPSEQ");
                };

        assertThat(
                        run(
                                        "NOPERM",
                                        appendAfterFirstBatch,
                                        "import",
                                        write(1_000, BulkTransferTest::line).toString())
                                .out())
                .contains("1,000 new, 0 already there");
        assertThat(server.payloads("s-100"))
                .containsExactly("[100]", "[300]", "other", "[500]", "[700]", "[900]");
    }

    @Test
    void badLineThatWasReadAhead_isReportedWithItsNumber() throws IOException {
        Path file = write(LINES, i -> i == 600 || i == 2_000 ? "{" : i == 1_600 ? "" : line(i));

        CommandLineResult result = server.importFrom(file, "--skip-bad");

        assertThat(result.err()).contains("line 601: not JSON", "line 2001: not JSON");
        assertThat(result.out()).contains("4,997 new, 0 already there, 2 failed");
        assertThat(server.importFrom(file, "--skip-bad").out())
                .contains("0 new, 4,997 already there");
    }

    @Test
    void exportAndBackup_readEachPageOnce() throws IOException {
        server.importFrom(write(LINES, BulkTransferTest::line));
        server.call("EERASE", "s-1", 0, 0);
        Path rows = directory.resolve("rows.jsonl");

        run("unused", _ -> false, "export", "--output=" + rows);
        assertThat(run("unused", _ -> false, "backup", "of-rows").out()).contains("5,001 events");
        assertThat(commands).filteredOn("EPSCAN"::equals).hasSize(2 * 6);

        List<String> exported = Files.readAllLines(rows);
        for (int i = 2; i < LINES; i++) {
            assertThat(exported.get(i)).startsWith(line(i).replace('}', ','));
        }
    }
}
