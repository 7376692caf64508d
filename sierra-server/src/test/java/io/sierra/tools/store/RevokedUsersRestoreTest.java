package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a restore does to the users who were changed after its recovery point. */
@IntegrationTest
final class RevokedUsersRestoreTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults().withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    @TempDir private Path home;

    private RealServer server;

    /** A connection to the original store, which is logged in as the default user. */
    private RespClient client;

    private String recoveryPoint = "";

    @BeforeEach
    void startOriginal() throws IOException {
        server = start("live", /* password= */ null);
        client = new RespClient(server.address());
        change("ACL SETUSER shop on >leaked ~* +@read");
        change("ACL SETUSER backup on nopass %R~* %R~$users +@all -@admin +ecut");
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--fold-bytes=1"})
    void changedUsers_areDisabled_untilThePrintedCommandsRun(String option) throws IOException {
        change("ACL SETUSER contractor on >old ~* +@read");
        change("ACL SETUSER steady on >same ~* +@read");
        markRecoveryPoint();
        change("ACL SETUSER shop resetpass >replaced");
        client.call("ACL", "DELUSER", "contractor");
        change("ACL SETUSER intruder on >mine ~* +@all");
        change("ACL SETUSER passing on >brief");
        client.call("ACL", "DELUSER", "passing");
        backUp(option);

        List<String> commands = commandsIn(restore("", /* password= */ null));

        assertThat(commands)
                .containsExactly(
                        "ACL DELUSER contractor",
                        "ACL SETUSER shop on resetpass >NEW_PASSWORD",
                        "ACL SETUSER intruder on >NEW_PASSWORD RULES");
        assertThat(logins("shop leaked", "shop replaced", "contractor old", "intruder mine"))
                .isEmpty();
        assertThat(logins("steady same")).hasSize(1);
        for (String command : commands) {
            change(command.replace("RULES", "~* +@read"));
        }
        assertThat(logins("shop leaked", "shop NEW_PASSWORD", "contractor old"))
                .containsExactly("shop NEW_PASSWORD");
    }

    @Test
    void asItWas_keepsTheOldAccounts() throws IOException {
        markRecoveryPoint();
        client.call("ACL", "DELUSER", "shop");
        backUp("");

        assertThat(commandsIn(restore("--as-it-was", /* password= */ null))).isEmpty();
        assertThat(logins("shop leaked")).hasSize(1);
    }

    @Test
    void changedDefaultUser_isEnabledByAnotherAdministrator() throws IOException {
        change("ACL SETUSER admin on >admin ~* +@all -eerase");
        change("ACL SETUSER default resetpass >leaked");
        markRecoveryPoint();
        change("ACL SETUSER default resetpass >replaced");
        backUp("");

        String output = restore("", /* password= */ null);

        assertThat(output).doesNotContain("No administrator");
        assertThat(logins("default leaked", "default replaced")).isEmpty();
        change("AUTH admin admin");
        change(commandsIn(output).getFirst());
        assertThat(logins("default leaked", "default NEW_PASSWORD"))
                .containsExactly("default NEW_PASSWORD");
    }

    @Test
    void lastAdministrator_isReplacedByTheConfiguredPassword() throws IOException {
        change("ACL SETUSER admin on >leaked ~* +@all");
        change("AUTH admin leaked");
        change("ACL SETUSER default off");
        markRecoveryPoint();
        change("ACL SETUSER admin >added");
        backUp("");

        assertThat(restore("", "configured")).contains("No administrator is left");

        assertThat(logins("admin leaked", "default wrong")).isEmpty();
        change("AUTH default configured");
        change("ACL SETUSER admin on resetpass >new");
    }

    @Test
    void storeThatWasOpenAtTheRecoveryPoint_staysLocked() throws IOException {
        markRecoveryPoint();
        change("ACL SETUSER default resetpass >first");
        backUp("");

        assertThat(restore("", /* password= */ null)).contains("access.password");

        assertThat(client.call("ESCAN", "order-1", "-", "+")).startsWith("-");
    }

    @Test
    void configuredPassword_staysDisabled_whileAnAdministratorRemains() throws IOException {
        change("ACL SETUSER admin on >admin ~* +@admin +@connection +@read");
        markRecoveryPoint();
        change("ACL SETUSER shop off");
        change("ACL SETUSER default -eerase");
        backUp("");

        assertThat(restore("", "configured")).doesNotContain("No administrator");

        assertThat(logins("default configured")).isEmpty();
        change("AUTH admin admin");
        change("ACL SETUSER default on");
        assertThat(logins("default configured")).hasSize(1);
    }

    private void change(String command) throws IOException {
        assertThat(client.call(command.split(" ", -1))).as(command).doesNotStartWith("-");
    }

    private void markRecoveryPoint() throws IOException {
        recoveryPoint = backUp("--take-over").replaceAll("(?s).*recovery point (\\S+):.*", "$1");
    }

    private String backUp(String options) {
        int port = server.address().getPort();
        return run(
                "backup target --address 127.0.0.1:%d --user backup %s".formatted(port, options));
    }

    /** Replaces the original with the restored store, and returns the output of the restore. */
    private String restore(String options, @Nullable String password) throws IOException {
        close();
        String output = run("restore target --dir new --to-time " + recoveryPoint + " " + options);
        server = start("new", password);
        client = new RespClient(server.address());
        return output;
    }

    private static List<String> commandsIn(String output) {
        return output.lines().filter(line -> line.startsWith("  ACL ")).map(String::strip).toList();
    }

    /** Returns those pairs of a user and a password that the server accepts. */
    private List<String> logins(String... candidates) throws IOException {
        List<String> accepted = new ArrayList<>();
        for (String candidate : candidates) {
            try (RespClient other = new RespClient(server.address())) {
                if (other.call(("AUTH " + candidate).split(" ", -1)).startsWith("+OK")) {
                    accepted.add(candidate);
                }
            }
        }
        return accepted;
    }

    private RealServer start(String directory, @Nullable String password) throws IOException {
        return RealServer.with(
                STORE,
                home.resolve(directory),
                settings ->
                        settings.access = new AccessControlOptions(password, null, null, false));
    }

    private String run(String line) {
        CommandLineResult result = CommandLineResult.of(home, line.strip().split(" +", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result.err()).isZero();
        return result.out();
    }
}
