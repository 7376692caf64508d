package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests client appends to system streams, and stray events that older versions accepted. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class SystemStreamAppendTest {
    /** Uses one partition, so that every client key collides with the system streams. */
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    private static final PartitionKey STRAY = StreamId.of("客户-1").defaultPartitionKey();
    private static final String STATE = "{\"names\":[],\"next\":[0],\"owners\":[-1]}";
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";

    private @TempDir Path directory;
    private RealServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        start(STORE, "data");
    }

    private void start(StoreOptions options, String name) throws IOException {
        server = RealServer.with(options, directory.resolve(name));
        client = server.connect();
        client.call("HELLO", "3");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void restart() throws IOException {
        stop();
        start();
    }

    private static String[] words(String command) {
        return new String(command.getBytes(UTF_8), ISO_8859_1).split(" ");
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(client.call(words(command)));
    }

    private RespReply succeed(String command) throws IOException {
        RespReply reply = call(command);
        assertThat(reply.isError()).as("%s: %s", command, reply).isFalse();
        return reply;
    }

    private List<Long> versions(String scan) throws IOException {
        return succeed(scan).events().stream()
                .map(event -> event.get("stream_version").number())
                .toList();
    }

    private Set<String> features() throws IOException {
        return Set.copyOf(
                StoreMetadata.readIfPresent(directory.resolve("data")).orElseThrow().features());
    }

    /** Joins a group, and returns the position at which the group resumes. */
    private long join(String group, String from) throws IOException {
        try (RespClient member = server.connect()) {
            member.call("HELLO", "3");
            assertThat(member.call(words("EPSUB * FROM " + from + " WITH GROUP " + group)))
                    .startsWith("+");
            List<RespReply> push = RespReply.read(member).elements();
            while (!push.getFirst().text().equals("assigned")) {
                push = RespReply.read(member).elements();
            }
            return push.get(2).elements().get(1).number();
        }
    }

    /** Fills the open segment, so that earlier events are looked up in a sealed segment's index. */
    private void seal() throws IOException {
        for (int i = 0; i < 5; i++) {
            succeed("EAPPEND filler A " + "x".repeat((int) StoreOptions.MIN_SEGMENT_BYTES / 4));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "EAPPEND $erased A, use EERASE",
        "EAPPEND $erased A PARTITION_KEY <key>, use EERASE",
        "EAPPEND $users A PARTITION_KEY <key>, its partition key must be",
        "EAPPEND $group-größe A PARTITION_KEY <key>, its partition key must be",
        "EAPPEND $group-{größe} A, its partition key must be",
        "EMAPPEND <key> 客户-1 A $users A, its partition key must be",
        "EAPPEND $group-größe GroupChanged <state>, only the server can append GroupChanged",
        "EAPPEND $group-größe GroupChanged x EVENT_ID <id> TIMESTAMP 5, only the server can append",
        "EAPPEND $group-größe GroupDeleted, only the server can append GroupDeleted"
    })
    void clientAppendToSystemStream_isRejected(String template, String reason) throws IOException {
        String command =
                template.replace("<key>", STRAY.toString())
                        .replace("<state>", STATE)
                        .replace("<id>", ID);

        assertThat(call(command).text()).startsWith("INVALIDARG stream $").contains(reason);
        succeed("MULTI");
        assertThat(call(command).text()).contains(reason);
        assertThat(call("EXEC").text()).startsWith("EXECABORT");
        assertThat(call("EPSEQ 0").isNull()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"$processor-größe-1", "$erased-1", "$user", "$group", "$group-", "$"})
    void appendToOtherDollarStreams_acceptsAnyPartitionKey(String stream) throws IOException {
        succeed("EAPPEND " + stream + " GroupChanged PARTITION_KEY " + STRAY);

        assertThat(call("EAPPEND " + stream + " A").text()).contains("must be the same");
    }

    @Test
    void groupStateCopiedByAnOlderImport_isAccepted() throws IOException {
        succeed("EAPPEND a A");
        succeed("EAPPEND $group-g GroupChanged " + STATE + " EVENT_ID " + ID + " TIMESTAMP 5");

        assertThat(join("g", "LATEST")).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void erase_afterStrayEventsInSystemStream_succeeds(boolean isSealed) throws IOException {
        succeed("EAPPEND 客户-1 Named Änne");
        succeed("EAPPEND 客户-1 Named Bea");
        // The stream's default key is a stray key too, and the indexes have a fast path for it.
        PartitionKey stray = SystemStreams.ERASED.defaultPartitionKey();
        server.appendUnchecked("$erased", stray, "A", "");
        server.appendUnchecked("$erased", stray, "A", "");
        if (isSealed) {
            seal();
            restart();
        }

        succeed("EERASE 客户-1 0 0");
        if (isSealed) {
            seal();
        }
        restart();
        succeed("EERASE 客户-1 1 1");
        restart();

        assertThat(succeed("ESCAN 客户-1 - +").events())
                .extracting(event -> event.get("event_name").text())
                .containsExactly("$erased", "$erased");
        String ofOrders = " PARTITION_KEY " + SystemStreams.keyOfOrders(0);
        assertThat(versions("ESCAN $erased - +" + ofOrders)).containsExactly(2L, 3L);
        assertThat(versions("ESCAN $erased + -" + ofOrders)).containsExactly(3L, 2L);
        assertThat(succeed("ESVER $erased" + ofOrders).number()).isEqualTo(3);
        assertThat(versions("ESCAN $erased - +")).containsExactly(0L, 1L);
        assertThat(versions("ESCAN $erased + -")).containsExactly(1L, 0L);
        assertThat(succeed("ESVER $erased").number()).isEqualTo(1);
    }

    @Test
    void reclaimingASystemStream_setsAFeatureFlag_andHidesClientEvents() throws IOException {
        server.appendUnchecked("$users", STRAY, "A", "");
        assertThat(features()).doesNotContain(FormatFeatures.TAKEOVERS);
        succeed("ACL SETUSER ann on");

        assertThat(features()).contains(FormatFeatures.TAKEOVERS);
        PartitionKey own = SystemStreams.USERS.defaultPartitionKey();
        assertThat(server.node().reader().streamVersion(SystemStreams.USERS, own, 1)).isEqualTo(-1);
        assertThat(server.node().reader().streamVersion(SystemStreams.USERS, own, 2)).isEqualTo(1);
    }

    @Test
    void reclaimingASystemStream_isRecordedInANetworkBackup() throws IOException {
        server.appendUnchecked("$users", STRAY, "A", "");
        assertThat(run("backup", "target").exitCode()).isZero();
        succeed("ACL SETUSER ann on");
        assertThat(run("backup", "target").exitCode()).isZero();

        assertThat(CommandLineResult.of(directory, "restore", "target", "--dir", "copy").exitCode())
                .isZero();
        assertThat(StoreMetadata.readIfPresent(directory.resolve("copy")).orElseThrow().features())
                .contains(FormatFeatures.TAKEOVERS);
    }

    @Test
    void strayEventsInUsersStream_neitherCreateNorBlockUsers() throws IOException {
        server.appendUnchecked("$users", STRAY, "UserSet", "user stray on nopass ~* +@all");

        succeed("ACL SETUSER ann on");
        succeed("ACL SETUSER bea on");
        seal();
        restart();
        succeed("ACL DELUSER ann");

        assertThat(succeed("ACL USERS").elements())
                .extracting(RespReply::text)
                .containsExactlyInAnyOrder("default", "bea");
    }

    @ParameterizedTest
    @ValueSource(strings = {"größe", "{größe}"})
    void group_withStrayEventsInItsStateStream_startsAndKeepsItsCheckpoint(String group)
            throws IOException {
        server.appendUnchecked("$group-" + group, STRAY, "GroupChanged", STATE);

        assertThat(join(group, "LATEST")).isEqualTo(1);
        restart();
        assertThat(join(group, "0")).isPositive();
    }

    @Test
    void group_withStrayEventsInSeveralPartitions_isListedOnce() throws IOException {
        stop();
        start(STORE.withPartitioning(4, 1), "other");
        for (int partitionId = 0; partitionId < 4; partitionId++) {
            server.appendUnchecked("$group-g", SystemStreams.keyOfOrders(partitionId), "A", "");
        }
        var _ = join("g", "LATEST");

        assertThat(succeed("ESUBS GROUPS").elements()).hasSize(1);
    }

    @Test
    void group_withInvalidEventsAfterItsState_keepsItsCheckpoint() throws IOException {
        succeed("EAPPEND a A");
        assertThat(join("g", "LATEST")).isEqualTo(1);
        restart();
        PartitionKey own = StreamId.of("$group-g").defaultPartitionKey();
        for (String payload :
                List.of("x", "{}", STATE.replace("-1", "7"), "{\"next\":[],\"owners\":[]}")) {
            server.appendUnchecked("$group-g", own, "GroupChanged", payload);
        }
        for (int i = 0; i < 30; i++) { // more events than one page examines
            succeed("EMAPPEND " + own + " $group-g A".repeat(400));
        }

        assertThat(succeed("ESUBS GROUPS").elements()).hasSize(1);
        assertThat(join("g", "0")).isPositive();
    }

    @Test
    void import_skipsStraySystemStreamEventsOnlyOnRequest() throws IOException {
        succeed("EAPPEND 客户-1 Named Änne");
        String order =
                "{\"stream\":\"客户-1\",\"partition_key\":\"%s\",\"first_version\":0,"
                                .formatted(STRAY)
                        + "\"last_version\":0,\"first_sequence\":0,\"last_sequence\":0}";
        server.appendUnchecked("$erased", STRAY, "StreamErased", order);
        server.appendUnchecked("$users", STRAY, "UserSet", "user stray on nopass ~* +@all");
        server.appendUnchecked("$group-{g}", STRAY, "A", "");
        server.appendUnchecked(
                "$group-h", StreamId.of("$group-h").defaultPartitionKey(), "GroupChanged", "x");
        succeed("ACL SETUSER ann on");
        var _ = join("{g}", "LATEST");
        restart();
        String file = directory.resolve("events.jsonl").toString();
        assertThat(run("export", "--users", "--output", file).exitCode()).isZero();
        stop();
        start(STORE, "other");

        assertThat(run("import", "--users", "--erase", "--unfinished=END", file).err())
                .contains("a client appended this event", "--skip-bad", "nothing was imported");
        CommandLineResult run =
                run("import", "--users", "--erase", "--unfinished=END", "--skip-bad", file);

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).contains("4 failed");
        assertThat(succeed("ESCAN 客户-1 - +").events().getFirst().get("event_name").text())
                .isEqualTo("Named");
        assertThat(succeed("ESCAN $users - +").events())
                .singleElement()
                .satisfies(event -> assertThat(event.get("payload").text()).contains("ann"));
        assertThat(succeed("ESUBS GROUPS").elements())
                .extracting(group -> group.get("group").text())
                .containsExactly("{g}");
    }

    private CommandLineResult run(String... arguments) {
        String address = "--address=127.0.0.1:" + server.address().getPort();
        return CommandLineResult.of(
                directory,
                Stream.concat(Stream.of(arguments), Stream.of(address)).toArray(String[]::new));
    }
}
