package io.sierra.server.contract;

import static io.sierra.server.state.UserAccountStream.NO_PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a store keeps requiring a login without the setting that first required one. */
final class RememberedLoginTest {
    private static final String OK = "+OK\r\n";
    private static final String LOCKED = "-NOAUTH " + NO_PASSWORD + "\r\n";
    private static final String NOPASS_FILE = "user default on nopass ~* +@all";

    private final List<AutoCloseable> running = new ArrayList<>();
    private FakeNode node = new FakeNode();
    @TempDir Path directory;

    @AfterEach
    void close() throws Exception {
        stop();
        node.close();
    }

    private void stop() throws Exception {
        for (AutoCloseable each : running.reversed()) {
            each.close();
        }
        running.clear();
    }

    /** Starts another server on the node, and returns a client that has not logged in. */
    private RespClient start(@Nullable String password, @Nullable Path usersFile)
            throws IOException {
        TestServer.Settings settings = new TestServer.Settings();
        settings.eventLoops = 1;
        AccessControlOptions access =
                new AccessControlOptions(
                        password,
                        usersFile,
                        directory.resolve("users.acl"),
                        /* isProtected= */ false);
        SierraServer server =
                TestServer.startOn(node, settings.toOptions(), access, /* tls= */ null);
        running.add(server);
        RespClient client = new RespClient(server.localAddress());
        running.add(client);
        return client;
    }

    private RespClient restart() throws Exception {
        stop();
        return start(/* password= */ null, /* usersFile= */ null);
    }

    private RespClient restartWithPassword() throws Exception {
        stop();
        RespClient client = start("secret", /* usersFile= */ null);
        assertThat(client.call("AUTH", "secret")).isEqualTo(OK);
        return client;
    }

    private RespClient restartWithFile(String text) throws Exception {
        stop();
        return start(/* password= */ null, writeUsersFile(text));
    }

    private Path writeUsersFile(String text) throws IOException {
        return Files.writeString(directory.resolve("operator.acl"), text);
    }

    private static String read(RespClient client) throws IOException {
        return client.call("ESCAN", "orders", "-", "+");
    }

    private static void setDefault(RespClient client, String rules) throws IOException {
        assertThat(client.call(("ACL SETUSER default " + rules).split(" ", -1))).isEqualTo(OK);
    }

    @Test
    void passwordIsMissing_rejectsClients_untilItIsSetAgain() throws Exception {
        restartWithPassword();
        Files.delete(directory.resolve("users.acl")); // as after a restore

        RespClient client = restart();

        assertThat(read(client)).isEqualTo(LOCKED);
        assertThat(client.call("HELLO", "3")).isEqualTo(LOCKED);
        assertThat(client.call("SUBSCRIBE", "sierra:all")).isEqualTo(LOCKED);
        assertThat(client.call("ACL", "SETUSER", "default", "nopass")).isEqualTo(LOCKED);
        assertThat(client.call("AUTH", "")).isEqualTo("-WRONGPASS " + NO_PASSWORD + "\r\n");
        assertThat(restartWithPassword().call("ESCAN", "$users", "-", "+"))
                .containsOnlyOnce("LoginRequired");
    }

    @ParameterizedTest
    @ValueSource(strings = {"on >secret ~* +@all", "off", "on nopass ~public-* +@read"})
    void usersFileIsMissing_rejectsClients(String rulesOfDefault) throws Exception {
        assertThat(read(restart())).contains("events");
        restartWithFile("user default " + rulesOfDefault);

        assertThat(read(restart())).isEqualTo(LOCKED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "user alice on >pw ~* +@all"})
    void usersFileOmitsDefault_isOpenOnlyIfTheStoreIs(String text) throws Exception {
        assertThat(read(restartWithFile(text))).contains("events");
        restartWithPassword();

        assertThat(read(restartWithFile(text))).isEqualTo(LOCKED);
    }

    @Test
    void emptyUsersFile_keepsTheStoredPassword() throws Exception {
        setDefault(restart(), "#" + "0".repeat(64));

        assertThat(read(restartWithFile(""))).startsWith("-NOAUTH ");
    }

    @Test
    void emptiedUsersFileIsLoaded_defaultLosesItsPermissions() throws Exception {
        RespClient client = restartWithFile(NOPASS_FILE);
        setDefault(client, "-@erase");
        writeUsersFile("");

        assertThat(client.call("ACL", "LOAD")).isEqualTo(OK);

        assertThat(read(restartWithFile(""))).isEqualTo(LOCKED);
    }

    @Test
    void usersFileInPlaceOfTheCache_isNotOverwritten() throws Exception {
        Path file = Files.writeString(directory.resolve("users.acl"), "user default off");

        start(/* password= */ null, file);

        assertThat(file).hasContent("user default off");
    }

    @Test
    void nopass_opensTheStore_untilAPasswordIsSetAgain() throws Exception {
        setDefault(restartWithPassword(), "nopass");
        assertThat(read(restart())).contains("events");

        restartWithPassword();

        assertThat(read(restart())).isEqualTo(LOCKED);
    }

    @Test
    void nopass_withAUsersFile_opensTheStore() throws Exception {
        restartWithPassword();

        setDefault(restartWithFile(NOPASS_FILE), "nopass");

        assertThat(read(restart())).contains("events");
    }

    @Test
    void otherChanges_doNotOpenTheStore() throws Exception {
        RespClient client = restartWithPassword();
        setDefault(client, "on -@erase");
        assertThat(client.call("ACL", "SETUSER", "guest", "nopass")).isEqualTo(OK);
        assertThat(client.call("ACL", "SETUSER", "default", "nopass", "resetpass"))
                .contains("access.password");

        assertThat(read(restart())).isEqualTo(LOCKED);
    }

    @Test
    void lostPasswordIsReset_storeStillRequiresALogin() throws Exception {
        restartWithPassword();
        restartWithFile(NOPASS_FILE)
                .call("EAPPEND", "$users", "UserSet", "user admin on nopass ~* +@all");

        RespClient client = restart();

        assertThat(read(client)).isEqualTo(LOCKED);
        assertThat(client.call("AUTH", "admin", "")).isEqualTo(OK);
        setDefault(client, "nopass");
        assertThat(read(restart())).contains("events");
    }

    @Test
    void appendsFail_loginIsRememberedLocally_andRecordedLater() throws Exception {
        node.directory = FileDevice.open(directory);
        node.rejectAppendsWith(new Failure.NoLeader(0));
        restartWithPassword();
        assertThat(read(restart())).isEqualTo(LOCKED);
        stop();

        node.rejectAppendsWith(null);
        restart();

        assertThat(directory.resolve("login-required")).doesNotExist();
        assertThat(read(restart())).isEqualTo(LOCKED);
    }

    @Test
    void streamHasLostThePassword_cacheKeepsTheStoreLocked() throws Exception {
        setDefault(restart(), "#" + "0".repeat(64));
        stop();
        node.close();
        node = new FakeNode();

        assertThat(read(restart())).isEqualTo(LOCKED);
        assertThat(read(restart())).isEqualTo(LOCKED);
    }

    @Test
    void anotherNodeGetsAPassword_connectedClientsLoseAccess() throws Exception {
        RespClient client = restart();
        RespClient subscriber = start(/* password= */ null, /* usersFile= */ null);
        assertThat(subscriber.call("SUBSCRIBE", "sierra:stream:orders")).contains("subscribe");

        start("secret", /* usersFile= */ null);

        assertThat(subscriber.readUntilKilled()).isEmpty();
        RealCluster.awaitValue("the refusal", () -> read(client).startsWith("-NOPERM "), true);
    }
}
