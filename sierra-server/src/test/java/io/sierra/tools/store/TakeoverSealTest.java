package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.testing.IntegrationTest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the confirmation of a takeover, and the seal of the store that the takeover replaces. */
@IntegrationTest
final class TakeoverSealTest {
    private static final String TAKE_OVER = "--take-over --yes";

    @TempDir private Path home;

    private RealServer old;
    private RealServer successor;

    @BeforeEach
    void restore() throws IOException {
        old = start("old");
        call(old, "EAPPEND order-1 Placed secret");
        backUp(old, "--take-over", 0);
        run("restore target --dir new", 0);
        successor = start("new");
    }

    @AfterEach
    void close() throws IOException {
        old.close();
        successor.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "n\n"})
    void unconfirmedTakeover_changesNothing(String answer) throws IOException {
        call(old, "EAPPEND order-1 Paid");
        backUp(old, "", 0);

        assertThat(takeOverAnswering(answer, 1))
                .contains("seals the old store", "1 events since the restore", "add --yes");

        backUp(old, "", 0);
        assertThat(isWritable(old)).isTrue();
    }

    @Test
    void confirmedTakeover_sealsTheOldStore_acrossRestarts() throws IOException {
        assertThat(takeOverAnswering("y\n", 0)).contains("no events since the restore");
        assertThat(isWritable(old)).as("before its backup runs").isTrue();

        assertThat(backUp(old, "--follow --keep-days 1", 1)).contains("now sealed");
        old.close();
        old = start("old");

        assertThat(call(old, "EAPPEND order-1 Paid"))
                .startsWith("-CLUSTERDOWN")
                .contains("ERESTORE UNSEAL");
        assertThat(call(old, "ETRIM order-1 ALL")).startsWith("-CLUSTERDOWN");
        assertThat(call(old, "ESCAN order-1 - +")).contains("secret");
        assertThat(call(old, "EERASE order-1 - +")).doesNotStartWith("-");
        assertThat(call(old, "ESCAN order-1 - +")).doesNotContain("secret");
        assertThat(call(old, "ACL SETUSER reader off")).startsWith("+OK");
        assertThat(isWritable(successor)).isTrue();
        assertThat(run("backup --verify target", 0)).doesNotContain("replaced");
    }

    @Test
    void unsealedStore_staysWritable_andTakesTheTargetBack() throws IOException {
        backUp(successor, TAKE_OVER, 0);
        backUp(old, "", 1);
        assertThat(backUp(old, TAKE_OVER, 1)).contains("run ERESTORE UNSEAL first");

        assertThat(call(old, "ERESTORE UNSEAL")).startsWith("+OK");
        assertThat(backUp(old, "", 1)).doesNotContain("sealed");
        assertThat(isWritable(old)).isTrue();

        backUp(old, TAKE_OVER, 0);
        backUp(successor, "", 1);
        backUp(old, "", 0);
        assertThat(isWritable(old)).isTrue();
        assertThat(isWritable(successor)).isFalse();
    }

    @Test
    void secondTakeover_sealsAnUnsealedStoreAgain() throws IOException {
        backUp(successor, TAKE_OVER, 0);
        backUp(old, "", 1);
        call(old, "ERESTORE UNSEAL");
        backUp(old, TAKE_OVER, 0);

        backUp(successor, TAKE_OVER, 0);
        backUp(old, "", 1);

        assertThat(isWritable(old)).isFalse();
    }

    @Test
    void seal_survivesFoldsAndPruning_andIgnoresAnotherHistory() throws IOException {
        backUp(successor, TAKE_OVER, 0);
        assertThat(isWritable(successor)).isTrue();
        backUp(successor, "--fold-bytes 1 --keep-days 1", 0);

        backUp(old, "", 1);

        assertThat(isWritable(old)).isFalse();
        assertThat(call(successor, "ECUT SEAL " + new UUID(1, 1) + " 1")).startsWith("-ERR");
        assertThat(isWritable(successor)).isTrue();
    }

    @Test
    void corruptSeal_stopsTheServer_andIsReportedByVerify() throws IOException {
        backUp(successor, TAKE_OVER, 0);
        backUp(old, "", 1);
        old.close();
        Path file = home.resolve("old").resolve(RestoreStateFile.PATH);
        Files.writeString(file, Files.readString(file).replace("false", "true"));

        assertThat(run("verify --dir old", 1)).contains("is corrupt: delete the file");
        assertThatIOException()
                .isThrownBy(() -> start("old"))
                .withMessageContaining("is corrupt: delete the file");

        Files.delete(file);
        old = start("old");
        assertThat(backUp(old, "", 1)).contains("now sealed");
    }

    @Test
    void drill_neverSeals() throws IOException {
        run("restore target --dir drill --drill", 0);
        try (RealServer drill = start("drill")) {
            backUp(drill, TAKE_OVER, 1);
        }

        backUp(old, "", 0);
        assertThat(isWritable(old)).isTrue();
    }

    @Test
    void unrelatedStore_neverSeals() throws IOException {
        try (RealServer other = start("other")) {
            assertThat(isWritable(other)).isTrue();
            assertThat(backUp(other, TAKE_OVER, 0)).doesNotContain("seals");
        }

        assertThat(backUp(old, "", 1)).doesNotContain("sealed");
        assertThat(isWritable(old)).isTrue();
    }

    private String takeOverAnswering(String answer, int exitCode) {
        InputStream original = System.in;
        System.setIn(new ByteArrayInputStream(answer.getBytes(UTF_8)));
        try {
            return backUp(successor, "--take-over", exitCode);
        } finally {
            System.setIn(original);
        }
    }

    private RealServer start(String directory) throws IOException {
        return RealServer.withSmallSegmentsIn(home.resolve(directory));
    }

    private static boolean isWritable(RealServer server) throws IOException {
        return !call(server, "EAPPEND probe Probed").startsWith("-");
    }

    private static String call(RealServer server, String command) throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            return client.call(command.split(" ", -1));
        }
    }

    private String backUp(RealServer server, String options, int exitCode) {
        int port = server.address().getPort();
        return run("backup target --address 127.0.0.1:%d %s".formatted(port, options), exitCode);
    }

    private String run(String line, int exitCode) {
        CommandLineResult result = CommandLineResult.of(home, line.strip().split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result.err()).isEqualTo(exitCode);
        return result.out() + result.err();
    }
}
