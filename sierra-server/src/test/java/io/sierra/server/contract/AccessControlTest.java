package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SampledTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests authentication and ACL permissions, with the reply texts of Redis. */
@SampledTest
@IntegrationTest
class AccessControlTest extends AbstractServerTest<RealServer> {
    private static final String NO_LOGIN = "-NOAUTH Authentication required.\r\n";
    private static final String WRONG =
            "-WRONGPASS invalid username-password pair or user is disabled.\r\n";

    /** The SHA-256 hash of the password, which makes logins fast. */
    private static final String WONDERLAND =
            "a71a7c7011f53a1bab3642ec2ce12593f05230ace8de1e3e7645f69efac1443d";

    private static final String OK = "+OK\r\n";

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer(s -> s.access = new AccessControlOptions("secret", null, null, true));
    }

    private static List<String> texts(RespReply reply) {
        return reply.elements().stream().map(RespReply::string).toList();
    }

    private void makeAlice(String... rules) throws IOException {
        assertThat(client.call("AUTH", "secret")).isEqualTo(OK);
        String[] request = new String[5 + rules.length];
        System.arraycopy(
                new String[] {"ACL", "SETUSER", "alice", "on", "#" + WONDERLAND}, 0, request, 0, 5);
        System.arraycopy(rules, 0, request, 5, rules.length);
        assertThat(client.call(request)).isEqualTo(OK);
    }

    private RespClient asAlice() throws IOException {
        RespClient alice = server.connect();
        assertThat(alice.call("AUTH", "alice", "wonderland")).isEqualTo(OK);
        return alice;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PING",
                "ECHO a",
                "INFO",
                "EAPPEND s E",
                "ESCAN s - +",
                "EREAD STREAMS s 0",
                "SUBSCRIBE sierra:all",
                "EXISTS s",
                "MULTI",
                "CONFIG GET *",
                "ACL WHOAMI",
                "CLIENT LIST"
            })
    void unauthenticatedCommands_areRejected(String command) throws IOException {
        assertThat(client.call(command.split(" "))).isEqualTo(NO_LOGIN);
        client.call("AUTH", "secret");
        assertThat(client.call(command.split(" "))).isNotEqualTo(NO_LOGIN);
    }

    /** Pipelined PINGs take a separate fast path. */
    @Test
    void emptyPassword_isRejected() throws IOException {
        client.call("AUTH", "secret");

        assertThat(client.call("ACL", "SETUSER", "alice", ">"))
                .startsWith("-ERR")
                .contains("The password is empty");
    }

    @Test
    void unauthenticatedPipelines_areRejected() throws IOException {
        client.sendRaw(
                "PING\r\n".repeat(3) + RespClient.request("PING") + "AUTH secret\r\nPING\r\n");

        for (int i = 0; i < 4; i++) {
            assertThat(client.readFrame()).isEqualTo(NO_LOGIN);
        }
        assertThat(client.readFrame()).isEqualTo(OK);
        assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
    }

    @Test
    void everyAuthSyntax_authenticatesTheUser() throws IOException {
        assertThat(client.call("AUTH", "wrong")).isEqualTo(WRONG);
        assertThat(client.call("AUTH", "default", "wrong")).isEqualTo(WRONG);
        assertThat(client.call("AUTH", "nobody", "secret")).isEqualTo(WRONG);
        assertThat(client.call("AUTH", "a", "b", "c")).startsWith("-ERR wrong number");
        assertThat(client.call("HELLO", "3")).startsWith("-NOAUTH HELLO must be called with");
        assertThat(client.call("HELLO", "3", "AUTH", "default", "wrong")).isEqualTo(WRONG);
        assertThat(client.call("PING")).isEqualTo(NO_LOGIN);

        assertThat(client.call("HELLO", "3", "AUTH", "default", "secret", "SETNAME", "me"))
                .startsWith("%12\r\n");
        assertThat(client.call("CLIENT", "INFO")).contains("name=me", "user=default");
        assertThat(client.call("RESET")).isEqualTo("+RESET\r\n");
        assertThat(client.call("PING")).isEqualTo(NO_LOGIN);
        assertThat(client.call("AUTH", "default", "secret")).isEqualTo(OK);
    }

    @Test
    void passwords_areNeverExposed() throws IOException {
        makeAlice("~*", "+@all");
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
        client.call("ACL", "SETUSER", "alice", ">hatter");
        client.call("AUTH", "alice", "hatter");
        client.call("CONFIG", "SET", "slowlog-max-len", "99", "requirepass", "hatter");
        client.call("CONFIG", "SETT", "requirepass", "hatter");
        client.call("CONFIG", "requirepass", "hatter");
        client.call("EAPPEND", "$users", "UserSet", "user bob on >hatter");

        for (String command :
                List.of("SLOWLOG GET -1", "CLIENT LIST", "INFO", "ACL LIST", "CONFIG GET *")) {
            assertThat(client.call(command.split(" ")))
                    .as(command)
                    .doesNotContain("hatter", "wonderland", "secret");
        }
        assertThat(client.call("SLOWLOG", "GET", "-1")).contains("CONFIG", "(6 bytes)");
    }

    @Test
    void aclCommands_describeUsers() throws IOException {
        makeAlice("~order-*", "+@read", "-get", "&sierra:*", ">hatter");

        assertThat(client.call("ACL", "WHOAMI")).isEqualTo("$7\r\ndefault\r\n");
        assertThat(texts(RespReply.parse(client.call("ACL", "USERS"))))
                .containsExactly("alice", "default");
        assertThat(texts(RespReply.parse(client.call("ACL", "LIST"))))
                .anyMatch(line ->
                        line.matches(
                                "user alice on #[0-9a-f]{64} #pbkdf2:\\S+ ~order-\\* &sierra:\\*"
                                        + " -@all \\+@read -get"));
        RespReply alice = RespReply.parse(client.call("ACL", "GETUSER", "alice"));
        assertThat(texts(alice.get("flags"))).containsExactly("on");
        assertThat(texts(alice.get("passwords"))).hasSize(2);
        assertThat(alice.get("commands").string()).isEqualTo("-@all +@read -get");
        assertThat(alice.get("keys").string()).isEqualTo("~order-*");
        assertThat(RespReply.parse(client.call("ACL", "GETUSER", "bob")).isNull()).isTrue();
        assertThat(texts(RespReply.parse(client.call("ACL", "CAT"))))
                .contains("read", "write", "pubsub", "admin", "dangerous", "connection")
                .doesNotContain("all");
        assertThat(texts(RespReply.parse(client.call("ACL", "CAT", "write"))))
                .containsExactly(
                        "eappend",
                        "emappend",
                        "elater",
                        "xadd",
                        "xgroup|create",
                        "xgroup|createconsumer",
                        "xgroup|delconsumer",
                        "xgroup|destroy",
                        "xgroup|destroyall",
                        "xgroup|setid",
                        "xreadgroup",
                        "xack",
                        "xnack",
                        "xclaim",
                        "xautoclaim");
        assertThat(RespReply.parse(client.call("ACL", "GENPASS")).string()).matches("[0-9a-f]{64}");
        assertThat(RespReply.parse(client.call("ACL", "GENPASS", "5")).string())
                .matches("[0-9a-f]{2}");
        assertThat(client.call("ACL", "SETUSER", "bob", "+nosuch"))
                .isEqualTo(
                        "-ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category"
                                + " name in ACL\r\n");
        assertThat(client.call("ACL", "SAVE")).startsWith("-ERR This server is not configured");
        assertThat(client.call("ACL", "DELUSER", "default")).startsWith("-ERR The 'default' user");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "EAPPEND order-1 E;          User alice has no permissions to run the 'eappend'"
                        + " command",
                "ACL SETUSER alice +@all;    User alice has no permissions to run the 'acl|setuser'"
                        + " command",
                "CLIENT KILL ID 1;           User alice has no permissions to run the 'client|kill'"
                        + " command",
                "PING;                       User alice has no permissions to run the 'ping'"
                        + " command",
                "SUBSCRIBE other;            No permissions to access a channel",
                "PSUBSCRIBE sierra:stream:*; No permissions to access a channel"
            })
    void commandWithoutPermission_isRejected(String command, String text) throws IOException {
        makeAlice("~order-*", "+@read", "&sierra:stream:order-*");
        try (RespClient alice = asAlice()) {
            assertThat(alice.call(command.split(" "))).isEqualTo("-NOPERM " + text + "\r\n");
            assertThat(alice.call("ESVER", "order-1")).isEqualTo("$-1\r\n");
        }
    }

    @Test
    void appends_requireStreamPermission_evenInATransaction() throws IOException {
        makeAlice("~order-*", "%R~audit", "+@write", "+@transaction", "+esver");
        client.call("EAPPEND", "audit", "E");
        try (RespClient alice = asAlice()) {
            String rejected = "-NOPERM No permissions to access a key\r\n";
            assertThat(alice.call("EAPPEND", "order-1", "E")).startsWith("*12\r\n");
            assertThat(alice.call("EAPPEND", "audit", "E")).isEqualTo(rejected);
            assertThat(alice.call("EAPPEND", "nosuch", "E")).isEqualTo(rejected);
            assertThat(alice.call("EAPPEND", "$users", "E")).isEqualTo(rejected);
            assertThat(
                            alice.call(
                                    "EMAPPEND",
                                    "550e8400-e29b-41d4-a716-446655440000",
                                    "order-2",
                                    "E",
                                    "audit",
                                    "E"))
                    .isEqualTo(rejected);
            alice.call("MULTI");
            assertThat(alice.call("EAPPEND", "order-1", "E")).isEqualTo("+QUEUED\r\n");
            assertThat(alice.call("EAPPEND", "audit", "E")).isEqualTo(rejected);
            assertThat(alice.call("EXEC")).startsWith("-EXECABORT ");
            assertThat(alice.call("ESVER", "order-1")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void permissionChanges_applyImmediately() throws IOException {
        makeAlice("~order-*", "+@read", "+ping");
        try (RespClient alice = asAlice();
                RespClient follower = asAlice()) {
            follower.call("SUBSCRIBE", "sierra:stream:order-1");
            assertThat(client.call("ACL", "SETUSER", "alice", "-ping")).isEqualTo(OK);

            assertThat(alice.call("PING")).startsWith("-NOPERM ");
            assertThat(follower.readToEnd()).isEmpty();
            assertThat(client.call("ACL", "DELUSER", "alice", "bob")).isEqualTo(":1\r\n");
            assertThat(alice.readToEnd()).isEmpty();
        }
        client.call("ACL", "SETUSER", "alice", "off");
        try (RespClient alice = server.connect()) {
            assertThat(alice.call("AUTH", "alice", "wonderland")).isEqualTo(WRONG);
        }
    }

    /** The last letter, the ligature U+FB06, becomes ST in upper case. */
    @Test
    void unicodeCaseVariantsOfSubcommands_doNotBypassAcl() throws IOException {
        makeAlice();
        try (RespClient alice = asAlice()) {
            assertThat(alice.call("ACL", "LIST")).startsWith("-NOPERM ");
            assertThat(alice.call("ACL", "LI\u00ef\u00ac\u0086"))
                    .startsWith("-ERR unknown subcommand");
        }
    }

    /** The ACL category {@code @connection} must not give access to other clients. */
    @Test
    void connectionCategory_excludesClientListAndKill() throws IOException {
        makeAlice("+@connection");
        try (RespClient alice = asAlice()) {
            assertThat(alice.call("CLIENT", "SETNAME", "a")).isEqualTo(OK);
            assertThat(alice.call("CLIENT", "LIST")).startsWith("-NOPERM ");
            assertThat(alice.call("CLIENT", "KILL", "USER", "default")).startsWith("-NOPERM ");
        }
    }

    @Test
    void switchingUser_endsSubscriptions() throws IOException {
        makeAlice("~order-*", "+@all");
        client.call("ACL", "SETUSER", "bob", "on", "nopass", "+@connection");
        try (RespClient alice = asAlice()) {
            alice.call("HELLO", "3");
            alice.call("SUBSCRIBE", "sierra:all");
            alice.call("EPSUB", "*");
            assertThat(alice.readFrame()).startsWith(">3\r\n+subscribe");
            assertThat(alice.call("AUTH", "alice", "wonderland")).isEqualTo(OK);
            client.call("EAPPEND", "order-1", "E");
            assertThat(alice.readFrame() + alice.readFrame()).contains("message", "order-1");

            alice.send("AUTH", "bob", "");
            assertThat(alice.readFrame()).contains("message", "NOPERM the client has logged in");
            assertThat(alice.readFrame()).contains("error", "NOPERM the client has logged in");
            assertThat(alice.readFrame()).isEqualTo(OK);
            client.call("EAPPEND", "order-1", "E");
            assertThat(client.call("ESUBS")).isEqualTo("*0\r\n");
            assertThat(alice.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "~* +@read +ecut +acl|setuser,   %6",
        "%R~* %R~$users +@read +ecut,    %6",
        "%R~* +@all -slowlog,            %6",
        "~* +@read +ecut,                -NOPERM a backup needs permission to read all streams",
        "~order-* +@all,                 -NOPERM a backup needs permission to read all streams",
        "~* +@all -ecut,                 -NOPERM User alice has no permissions to run"
    })
    void backup_requiresAccessToAllStreams(String rules, String answer) throws IOException {
        makeAlice(rules.split(" "));
        try (RespClient alice = asAlice()) {
            assertThat(alice.call("ECUT")).startsWith(answer.replace("%6", "*12"));
        }
    }

    @Test
    void backupUser_readsTheUsersButCannotChangeThem() throws IOException {
        makeAlice("%R~*", "%R~$users", "+@read", "+ecut");
        try (RespClient alice = asAlice()) {
            assertThat(alice.call("ESCAN", "$users", "-", "+"))
                    .isEqualTo(client.call("ESCAN", "$users", "-", "+"));
            assertThat(alice.call("ACL", "SETUSER", "alice", "+@all")).startsWith("-NOPERM");
        }
    }

    /** Hashing a password is slow, and the client's other commands wait meanwhile. */
    @Test
    void permissionChange_endsSubscriptions_evenDuringALogin() throws IOException {
        makeAlice("~*", "+@all");
        try (RespClient alice = asAlice()) {
            alice.call("HELLO", "3");
            alice.call("SUBSCRIBE", "sierra:all");
            for (int i = 0; i < 11; i++) {
                alice.send("AUTH", "alice", "guess" + i);
            }
            client.call("ACL", "SETUSER", "alice", "resetkeys");
            client.call("EAPPEND", "hidden", "E");

            assertThat(alice.readUntilKilled()).doesNotContain("hidden");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"EXEC", "DISCARD"})
    void commandsPipelinedBehindADeniedMulti_areRejected(String end) throws IOException {
        makeAlice("~*", "+@read", "+@write");
        try (RespClient alice = asAlice()) {
            alice.sendRaw("MULTI\r\nEAPPEND s E\r\nXACK s g 0-1\r\n" + end + "\r\n");

            String denied = alice.readFrame();
            assertThat(denied).startsWith("-NOPERM ").contains("'multi'");
            assertThat(alice.readFrame()).isEqualTo(denied);
            assertThat(alice.readFrame()).isEqualTo(denied);
            assertThat(alice.readFrame()).startsWith("-NOPERM ");
            assertThat(alice.call("EAPPEND", "s", "E", "EXPECTED_VERSION", "empty"))
                    .contains("event_id");
        }
    }

    @Test
    void afterADeniedMulti_appendsSucceed_unlessTheyFollowACheck() throws IOException {
        makeAlice("~*", "+@read", "+@write");
        try (RespClient alice = asAlice()) {
            String denied = alice.call("MULTI");
            assertThat(alice.call("EAPPEND", "s", "E")).contains("event_id");

            assertThat(alice.call("MULTI")).isEqualTo(denied);
            assertThat(alice.call("ECHECK", "s", "empty")).isEqualTo(denied);
            assertThat(alice.call("EAPPEND", "s", "E")).isEqualTo(denied);
            assertThat(client.call("ESVER", "s")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void login_endsADeniedTransaction_unlessItIsPartOfThePipeline() throws IOException {
        makeAlice("~*", "+@read", "+@write");
        try (RespClient alice = asAlice()) {
            alice.sendRaw("MULTI\r\nAUTH secret\r\nEAPPEND s E\r\n");
            for (int i = 0; i < 3; i++) {
                assertThat(alice.readFrame()).startsWith("-NOPERM ").contains("'multi'");
            }

            assertThat(alice.call("AUTH", "secret")).isEqualTo("+OK\r\n");
            assertThat(alice.call("EAPPEND", "s", "E", "EXPECTED_VERSION", "empty"))
                    .contains("event_id");
        }
    }

    @Test
    void deniedCommandInATransaction_isNotExecuted() throws IOException {
        client.call("AUTH", "secret");
        client.call("MULTI");
        client.call("ACL", "SETUSER", "bob", "on");
        assertThat(client.call("EXEC")).contains("-ERR Command not allowed");
        client.call("ACL", "SETUSER", "carol", "on");
        assertThat(texts(RespReply.parse(client.call("ACL", "USERS"))))
                .containsExactly("carol", "default");
    }

    /** A slow command's reply would not be ready for its place in the EXEC reply. */
    @Test
    void slowCommandInATransaction_isRejected() throws IOException {
        client.call("AUTH", "secret");
        client.call("MULTI");
        client.call("ACL", "SETUSER", "alice", ">wonderland");
        client.call("ACL", "WHOAMI");
        RespReply replies = RespReply.parse(client.call("EXEC"));

        assertThat(replies.elements().get(0).text()).startsWith("ERR Command not allowed inside a");
        assertThat(replies.elements().get(1).string()).isEqualTo("default");
        assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
    }

    @Test
    void repeatedFailedLogins_areThrottled_withoutAffectingOtherClients() throws IOException {
        makeAlice("+ping");
        long start = System.nanoTime();
        try (RespClient mallory = server.connect()) {
            for (int i = 0; i < 11; i++) {
                assertThat(mallory.call("AUTH", "alice", "guess" + i)).isEqualTo(WRONG);
            }
        }
        assertThat(System.nanoTime() - start).isGreaterThan(1_000_000_000L);
        try (RespClient other = server.connect()) {
            assertThat(other.call("AUTH", "secret")).isEqualTo(OK);
        }
    }
}
