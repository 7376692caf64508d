package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the advice of an import that would leave retention policies or groups behind. */
@IntegrationTest
class PolicyAndGroupTransferTest {
    @TempDir Path directory;
    private TransferServerFixture source;
    private TransferServerFixture target;

    @BeforeEach
    void start() throws IOException {
        source = new TransferServerFixture(directory.resolve("source"), /* compacts= */ false);
        target = new TransferServerFixture(directory.resolve("target"), /* compacts= */ false, 3);
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        target.close();
    }

    @Test
    void policies_areSetWithExceptionsFirst() throws IOException {
        run(
                source,
                "ERETAIN * ALL DAYS 900",
                "ERETAIN log-* EVENTS 50",
                "ERETAIN log-audit FOREVER");
        run(source, "ERETAIN old-* DAYS 1", "ERETAIN old-* REMOVE", "EAPPEND log-1 Added");
        run(target, "ERETAIN own-* DAYS 7");

        CommandLineResult rejected = target.importFrom(export());
        assertThat(rejected.exitCode()).isOne();
        assertThat(rejected.err())
                .contains("--without-policies")
                .doesNotContain("--without-groups");
        assertThat(target.payloads("log-1")).isEmpty();
        assertThat(commandsIn(rejected))
                .containsExactly(
                        "ERETAIN log-audit FOREVER",
                        "ERETAIN log-* EVENTS 50",
                        "ERETAIN * ALL DAYS 900");
        assertThat(commandsIn(copy("--without-policies"))).isEqualTo(commandsIn(rejected));
        follow(rejected);
        assertThat(commandsIn(copy())).isEmpty();

        run(source, "ERETAIN * ALL REMOVE", "ERETAIN log-* REMOVE", "ERETAIN log-audit IDLE 30");
        rejected = target.importFrom(export());
        assertThat(rejected.exitCode()).isOne();
        assertThat(commandsIn(rejected))
                .containsExactly(
                        "ERETAIN log-audit IDLE 30",
                        "ERETAIN * ALL REMOVE",
                        "ERETAIN log-* REMOVE");
        follow(rejected);
        assertThat(commandsIn(copy())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void group_continuesAtItsOldestUnacknowledgedEntry(int trimmed) throws IOException {
        addJobs(0, 6);
        run(
                source,
                "XGROUP CREATE jobs workers 0",
                "XREADGROUP GROUP workers a COUNT 4 STREAMS jobs >");
        run(
                source,
                "XACK jobs workers 7-0 7-1 7-2",
                "XGROUP CREATE jobs late $",
                "ETRIM jobs KEEP " + (6 - trimmed));
        run(
                source,
                "XGROUP CREATE jobs idle 0 ENTRIESREAD 5",
                "XGROUP CREATE empty workers $ MKSTREAM");

        CommandLineResult rejected = target.importFrom(export());
        assertThat(rejected.exitCode()).isOne();
        assertThat(rejected.err()).contains("--without-groups");
        assertThat(target.payloads("jobs")).isEmpty();
        assertThat(commandsIn(copy("--without-groups", "--renumber")))
                .isEqualTo(commandsIn(rejected));
        follow(rejected);

        assertThat(commandsIn(copy("--renumber"))).isEmpty();
        assertThat(deliver("workers")).containsExactly("3", "4", "5");
        assertThat(deliver("late")).isEmpty();
        assertThat(deliver("idle")).hasSize(6 - trimmed);
        assertThat(target.call("XINFO", "GROUPS", "empty").elements()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CORP\\tom", "jobs ", "1.5E+10"})
    void groupsOfAStreamWithAnOddId_areNamed(String stream) throws IOException {
        source.call("XGROUP", "CREATE", stream, "workers", "$", "MKSTREAM");

        assertThat(commandsIn(copy("--without-groups"))).hasSize(1);
    }

    @Test
    void groupThatIsCreatedBeforeTheImport_losesNoEntry() throws IOException {
        addJobs(0, 3);
        run(source, "XGROUP CREATE jobs workers 7-0");
        follow(target.importFrom(export()));

        CommandLineResult imported = copy();

        assertThat(deliver("workers")).containsExactly("0", "1", "2");
        follow(imported);
        assertThat(deliver("workers")).containsExactly("1", "2");
    }

    @Test
    void secondCopy_namesTheGroupsThatHaveChanged() throws IOException {
        addJobs(0, 2);
        run(
                source,
                "XGROUP CREATE jobs workers 0",
                "XGROUP CREATE jobs same 7-0",
                "XGROUP CREATE jobs gone 0");
        follow(copy("--without-groups"));
        addJobs(2, 5);
        run(source, "XGROUP SETID jobs workers 7-2", "XGROUP DESTROY jobs gone");

        CommandLineResult rejected = target.importFrom(export());

        assertThat(rejected.exitCode()).isOne();
        assertThat(commandsIn(rejected))
                .containsExactly(
                        "XGROUP DESTROY jobs workers",
                        "XGROUP CREATE jobs workers 7-2 MKSTREAM",
                        "XGROUP DESTROY jobs gone");
        follow(copy("--without-groups"));
        assertThat(commandsIn(copy())).isEmpty();
        assertThat(deliver("workers")).containsExactly("3", "4");
    }

    @Test
    void destroyedGroupsAndRemovedPolicies_needNoOption() throws IOException {
        addJobs(0, 1);
        run(
                source,
                "XGROUP CREATE jobs workers 0",
                "XGROUP DESTROY jobs workers",
                "ERETAIN jobs DAYS 1",
                "ERETAIN jobs REMOVE");

        assertThat(commandsIn(copy())).isEmpty();
        assertThat(target.call("ESTREAMS", "PREFIX", "$pending-").get("streams").elements())
                .isEmpty();
    }

    @Test
    void commandsWithOddNames_canBePipedToRedisCli() throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "command -v redis-cli").start().waitFor() == 0,
                "redis-cli is not installed");
        String stream = "it's \"gr\u00c3\u00b6\u00c3\u009fe\" \\"; // one char per byte
        source.call("XGROUP", "CREATE", stream, "night\nshift", "0", "MKSTREAM");
        source.call("ERETAIN", stream + "*", "ASKED");

        CommandLineResult rejected = target.importFrom(export());
        Path commands =
                Files.write(
                        directory.resolve("commands"),
                        rejected.err().lines().filter(line -> line.startsWith("  ")).toList());
        Process cli =
                new ProcessBuilder(
                                "redis-cli",
                                "-h",
                                "127.0.0.1",
                                "-p",
                                Integer.toString(target.address().getPort()))
                        .redirectInput(commands.toFile())
                        .start();

        assertThat(new String(cli.getInputStream().readAllBytes(), UTF_8)).isEqualTo("OK\nOK\n");
        assertThat(commandsIn(copy())).isEmpty();
    }

    /** All jobs have the same time, so that only the version tells their ids apart. */
    private void addJobs(int first, int end) throws IOException {
        for (int job = first; job < end; job++) {
            source.append("jobs", Integer.toString(job), 7);
        }
    }

    private List<String> deliver(String group) throws IOException {
        RespReply reply = target.call("XREADGROUP", "GROUP", group, "b", "STREAMS", "jobs", ">");
        return reply.isNull()
                ? List.of()
                : reply.get("jobs").elements().stream()
                        .map(entry -> entry.elements().getLast().elements().get(3).text())
                        .toList();
    }

    private Path export() {
        return source.exportTo(directory.resolve("all.jsonl"));
    }

    private CommandLineResult copy(String... options) {
        CommandLineResult result = target.importFrom(export(), options);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result;
    }

    private static List<String> commandsIn(CommandLineResult result) {
        return result.err()
                .lines()
                .filter(line -> line.matches("  (ERETAIN|XGROUP) .*"))
                .map(String::strip)
                .toList();
    }

    private void follow(CommandLineResult result) throws IOException {
        run(target, commandsIn(result).toArray(String[]::new));
    }

    private static void run(TransferServerFixture server, String... commands) throws IOException {
        for (String command : commands) {
            server.call((Object[]) command.split(" ", -1));
        }
    }
}
