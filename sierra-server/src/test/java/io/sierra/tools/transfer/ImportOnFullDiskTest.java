package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an import that fills the server's disk. */
@SystemTest
final class ImportOnFullDiskTest {
    private static final int EVENTS = 600;
    private static final int SEGMENT_BYTES = 1 << 20;

    private @TempDir Path directory;

    @Test
    void importThatFillsTheDisk_fails_andARepetitionCompletesIt() throws IOException {
        List<String> payloads =
                IntStream.range(0, EVENTS).mapToObj(n -> n + "x".repeat(10_000)).toList();
        Path file = directory.resolve("events.jsonl");
        Files.write(
                file,
                payloads.stream()
                        .map("{\"stream\":\"s\",\"name\":\"Added\",\"payload\":\"%s\"}"::formatted)
                        .toList());
        Path data = Files.createDirectories(directory.resolve("data"));
        FaultyDevice disk = new FaultyDevice(FileDevice.open(data));
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(SEGMENT_BYTES);
        try (RealServer server = RealServer.with(store, data, it -> it.device = _ -> disk)) {
            String address = "--address=127.0.0.1:" + server.address().getPort();
            disk.faults().setUsableBytes(3 * SEGMENT_BYTES);

            CommandLineResult failed = run("import", file.toString(), address, "--retry-seconds=0");

            assertThat(failed.exitCode()).isEqualTo(1);
            assertThat(failed.err()).contains("disk full");
            List<String> stored = exportedPayloads(address);
            assertThat(stored).hasSizeBetween(1, EVENTS - 1);
            assertThat(stored).isEqualTo(payloads.subList(0, stored.size()));

            disk.faults().setUsableBytes(1L << 40);
            CommandLineResult repeated = run("import", file.toString(), address);

            assertThat(repeated.exitCode()).as(repeated.err()).isZero();
            assertThat(exportedPayloads(address)).isEqualTo(payloads);
        }
    }

    private List<String> exportedPayloads(String address) throws IOException {
        Path output = Files.createTempDirectory(directory, "export").resolve("events.jsonl");
        CommandLineResult export = run("export", "--output=" + output, address);
        assertThat(export.exitCode()).as(export.err()).isZero();
        return Files.readAllLines(output).stream()
                .map(line -> line.replaceFirst(".*\"payload\":\"(\\w+)\".*", "$1"))
                .toList();
    }

    private CommandLineResult run(String... arguments) {
        return CommandLineResult.of(directory, arguments);
    }
}
