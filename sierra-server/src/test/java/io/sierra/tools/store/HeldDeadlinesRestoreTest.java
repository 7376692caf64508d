package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which restores hold the restored deadlines, and when they wait for replicas. */
@IntegrationTest
final class HeldDeadlinesRestoreTest {
    @TempDir private Path home;

    @ParameterizedTest
    @CsvSource({
        "log, false",
        "log --to-time LAST, false",
        "log --to-time FIRST, true",
        "log --drill, true",
        "single, true"
    })
    void restore_holdsDeadlines_unlessItReachesTheNewestContinuousPoint(String what, boolean holds)
            throws IOException {
        String first;
        String last;
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            String address = " --address 127.0.0.1:" + server.address().getPort();
            client.call("ELATER", "+1d", "order-1", "Expired");
            first = recoveryPointIn(run("backup log --take-over" + address));
            client.call("EAPPEND", "order-2", "Placed");
            last = recoveryPointIn(run("backup log" + address));
            run("backup single" + address);
        }

        String output =
                run("restore --dir new " + what.replace("FIRST", first).replace("LAST", last));

        assertThat(output.contains("ERESTORE DEADLINES")).isEqualTo(holds);
        assertThat(holdsDeadlinesAtStart()).isEqualTo(holds);
        assertThat(holdsDeadlinesAtStart()).as("after the release").isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void singleServer_endsTheWaitForReplicas_onlyIfItAppends(boolean appends) throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"))) {
            run("backup single --address 127.0.0.1:" + server.address().getPort());
        }
        run("restore single --dir new");

        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("new"));
                RespClient client = new RespClient(server.address())) {
            assertThat(server.node().restoreState().awaitsReplicas()).isFalse();
            assertThat(client.call("ESCAN", "order-1", "-", "+")).doesNotStartWith("-");
            if (appends) {
                assertThat(client.call("EAPPEND", "order-1", "Placed")).doesNotStartWith("-");
            }
        }

        try (Device directory = FileDevice.open(home.resolve("new"))) {
            assertThat(new RestoreStateFile(directory).state().awaitsReplicas())
                    .isEqualTo(!appends);
        }
    }

    @Test
    void laterRestores_holdWhatTheFirstHeld_untilTheRelease() throws IOException {
        long cutoff = restoreWithHeldDeadline();

        for (String directory : List.of("second", "third")) {
            assertThat(run("restore log --dir " + directory)).contains("stay held");
            try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve(directory))) {
                assertThat(server.node().restoreState().deadlinePauseCutoffMillis())
                        .isEqualTo(cutoff);
                run("backup log --take-over --yes" + addressOf(server));
            }
        }
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("third"));
                RespClient client = new RespClient(server.address())) {
            client.call("ERESTORE", "DEADLINES");
            run("backup log" + addressOf(server));
        }

        assertThat(run("restore log --dir new")).doesNotContain("ERESTORE DEADLINES");
        assertThat(holdsDeadlinesAtStart()).isFalse();
    }

    @Test
    void corruptRecordOfTheHold_holdsAllDeadlines() throws IOException {
        var _ = restoreWithHeldDeadline();
        try (DirectoryStream<Path> records =
                Files.newDirectoryStream(home.resolve("log/manifests"), "*.held")) {
            Files.write(records.iterator().next(), new byte[12]);
        }

        assertThat(run("restore log --dir new")).contains("The restored deadlines are held");
    }

    /** Returns the cutoff of a restored store that has started the continuous backup "log". */
    private long restoreWithHeldDeadline() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            client.call("ELATER", "+1d", "order-1", "Expired");
            run("backup single" + addressOf(server));
        }
        run("restore single --dir first");
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("first"))) {
            run("backup log --take-over" + addressOf(server));
            return server.node().restoreState().deadlinePauseCutoffMillis();
        }
    }

    private static String addressOf(RealServer server) {
        return " --address 127.0.0.1:" + server.address().getPort();
    }

    /** Starts the restored store, and releases its deadlines. */
    private boolean holdsDeadlinesAtStart() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("new"));
                RespClient client = new RespClient(server.address())) {
            boolean holds = server.node().restoreState().areOldDeadlinesPaused();
            assertThat(client.call("ERESTORE", "DEADLINES")).startsWith("+OK");
            return holds;
        }
    }

    private static String recoveryPointIn(String output) {
        return output.replaceAll("(?s).*recovery point (\\S+):.*", "$1");
    }

    private String run(String line) {
        CommandLineResult result = CommandLineResult.of(home, line.split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result.err()).isZero();
        return result.out();
    }
}
