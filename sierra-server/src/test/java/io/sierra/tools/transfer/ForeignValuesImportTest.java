package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the advice with which an import rejects the values of other systems. */
@IntegrationTest
final class ForeignValuesImportTest {
    @TempDir private Path directory;

    @Test
    void advisedOption_storesTheEventsOnce() throws IOException {
        try (TransferServerFixture server =
                new TransferServerFixture(directory.resolve("store"), /* compacts= */ false)) {
            follow(server, "stream,name,event_id\na,N,1\na,N,2", "--ignore-field event_id");
            follow(server, "stream,name,id\nb,N,1", "--ignore-field event_id", "--map=event_id=id");
            follow(server, "stream,name,partition_key\nc,N,t1", "--ignore-field partition_key");
            follow(server, "stream,name,stream_version\nd,N,v1", "--ignore-field stream_version");
            follow(server, "stream,name,payload\ne,N,-", "--literal");
            follow(server, "stream,name\n1.5E+17,N", "--literal");
            follow(server, "stream_id,name,remark\nf,N,x", "--map stream=stream_id");
            follow(server, "stream,name,timestamp\ng,N,1714979289", "--timestamps s");

            assertThat(server.feed("stream_id"))
                    .containsExactlyInAnyOrder("a", "a", "b", "c", "d", "e", "1.5E+17", "f", "g");
            assertThat(server.payloads("e")).containsExactly("-");
            assertThat(
                            server.call("ESCAN", "g", "-", "+")
                                    .events()
                                    .getFirst()
                                    .get("timestamp")
                                    .number())
                    .isEqualTo(1_714_979_289_000L);
        }
    }

    /** Expects a rejection with the advice, and then imports the file twice with that advice. */
    private void follow(TransferServerFixture server, String text, String advice, String... options)
            throws IOException {
        Path file = Files.writeString(directory.resolve("events.csv"), text);
        CommandLineResult rejected = server.importFrom(file, options);
        assertThat(rejected.exitCode()).isEqualTo(1);
        assertThat(rejected.err()).contains(advice);

        List<String> advised = new ArrayList<>(List.of(options));
        advised.addAll(List.of(advice.split(" ")));
        for (int i = 0; i < 2; i++) {
            CommandLineResult run = server.importFrom(file, advised.toArray(String[]::new));
            assertThat(run.exitCode()).as(run.err()).isZero();
        }
    }
}
