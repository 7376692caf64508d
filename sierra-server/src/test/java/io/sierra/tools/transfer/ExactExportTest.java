package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An export has exactly what its options select, or fails. */
@IntegrationTest
class ExactExportTest {
    private static final String UUID_TAG = "7b1e4c52-9d0a-4f6e-8a53-2c1f0e9b7d41";

    @TempDir Path directory;
    private TransferServerFixture server;

    @BeforeEach
    void start() throws IOException {
        server = new TransferServerFixture(directory.resolve("store"), /* compacts= */ false);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void tag_selectsOneTenant(boolean hasTagRule) throws IOException {
        if (!hasTagRule) {
            restartAsStoreWithoutTags();
        }
        for (String tag : List.of("t1", "t11", "t2", "t3", UUID_TAG)) {
            run(
                    "EAPPEND invoice-{%s} Sent".formatted(tag),
                    "EAPPEND {%s}:cart Filled".formatted(tag));
            run("ELATER +1h invoice-{%s} Overdue".formatted(tag));
        }
        run("EAPPEND t1 Other", "EAPPEND {t2}{t1} Other", "EAPPEND {}{t1} Other");
        run("EAPPEND {t1}:cart~ Snapshot", "EAPPEND $processor-{t1} ProcessorChanged");
        run("ETRIM {t2}:cart ALL", "EERASE {t3}:cart - +", "ERETAIN {t2}* DAYS 1");
        run("XGROUP CREATE invoice-{t2} workers 0");

        for (String tag : List.of("t1", "{t1}")) {
            assertThat(streams("--tag=" + tag))
                    .containsExactlyInAnyOrder(
                            "invoice-{t1}", "invoice-{t1}", "{t1}:cart", "{t1}:cart~");
        }
        assertThat(streams("--tag=" + UUID_TAG)).hasSize(3).allMatch(id -> id.contains(UUID_TAG));
        assertThat(streams("--tag=t1 --prefix=inv --events-only")).containsExactly("invoice-{t1}");
        assertThat(streams("--tag=t1 --name=Filled")).containsExactly("{t1}:cart");
        assertThat(streams("--tag=t2 --prefix=inv")).contains("$pending-invoice-{t2}").hasSize(3);
    }

    private void restartAsStoreWithoutTags() throws IOException {
        server.close();
        Path old = directory.resolve("old");
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(2, 1)
                        .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
        try (EventStore store = EventStore.open(old, options)) {
            store.engine().setFeatures(Set.of());
        }
        server = new TransferServerFixture(old, /* compacts= */ false);
    }

    @Test
    void partitionKey_selectsOnlyItsStreams() throws IOException {
        for (String stream : List.of("a", "b", "c", "d", "x-{a}", "x-{" + UUID_TAG + "}")) {
            run("EAPPEND %s Added".formatted(stream), "ELATER +1h %s Due".formatted(stream));
        }

        assertThat(streams("--partition=" + StreamId.of("a").defaultPartitionKey()))
                .containsExactlyInAnyOrder("a", "a", "x-{a}", "x-{a}");
        assertThat(failure("--partition=" + UUID_TAG)).contains("use --tag");
    }

    @Test
    void emptyOrContradictoryOptions_areUsageErrors() {
        for (String options :
                List.of(
                        "--prefix=",
                        "--name=",
                        "--stream=",
                        "--tag=",
                        "--tag={}",
                        "--contains=",
                        "--partition=",
                        "--tag=invoice-{t1}",
                        "--tag={t1",
                        "--partition={t1}",
                        "--partition={" + UUID_TAG + "}",
                        "--prefix=a --prefix=b",
                        "--tag=t1 --partition=0",
                        "--stream=a --prefix=b",
                        "--stream=a --tag=t1",
                        "--stream=a --partition-key=",
                        "--users --prefix=a",
                        "--users --events-only",
                        "--stream=$users",
                        "--prefix=$erased --events-only")) {
            assertThat(export(options).exitCode()).as(options).isEqualTo(2);
        }
    }

    @Test
    void wildcard_isRejected_unlessItMatchesLiterally() throws IOException {
        run("EAPPEND north-1 OrderPlaced text", "EAPPEND {a*} Mark*");

        for (String options :
                List.of(
                        "--prefix=north-*",
                        "--prefix=*",
                        "--prefix=north-%",
                        "--name=Order*",
                        "--stream=north-?",
                        "--tag=*",
                        "--contains=%tex%",
                        "--contains=te*")) {
            assertThat(failure(options)).as(options).contains("no wildcards");
        }
        for (String options :
                List.of("--prefix={a*", "--name=Mark*", "--stream={a*}", "--tag=a*")) {
            assertThat(streams(options)).as(options).containsExactly("{a*}");
        }
    }

    @Test
    void stream_mustExist() throws IOException {
        run(
                "EAPPEND deleted Added",
                "ETRIM deleted ALL",
                "EAPPEND trimmed Added",
                "ETRIM trimmed KEEP 0");
        run("ELATER +1h timer Due", "XGROUP CREATE queue workers 0 MKSTREAM");

        assertThat(failure("--stream=absent")).contains("does not exist");
        assertThat(failure("--stream=deleted")).contains("does not exist");
        assertThat(streams("--stream=trimmed")).isEmpty();
        assertThat(streams("--stream=timer")).containsExactly("timer");
        assertThat(streams("--stream=queue")).containsExactly("$pending-queue");
    }

    @Test
    void tombstonesOfSomeStreams_areRejected() throws IOException {
        run("EAPPEND a Added", "EERASE a - +");

        assertThat(failure("--name=StreamErased --prefix=a")).contains("use --name alone");
        assertThat(failure("--name=StreamErased --events-only")).contains("use --name alone");
        restrict("%R~$erased");
        assertThat(streams("--name=StreamErased")).containsOnly("$erased");
    }

    @Test
    void hiddenStreams_requireANarrowerSelectionOrTheOption() throws IOException {
        for (String stream : List.of("north-1", "south-1", "cart-{t1}")) {
            run("EAPPEND %s Added".formatted(stream));
        }
        run("XGROUP CREATE north-1 workers 0", "XGROUP CREATE south-1 workers 0");

        restrict("~north-* ~*{t1}*");
        for (String options :
                List.of(
                        "--gzip",
                        "--prefix=n",
                        "--tag=t2",
                        "--partition=0",
                        "--name=StreamErased")) {
            assertThat(failure(options)).as(options).contains("--prefix", "--readable-only");
        }
        assertThat(streams("--prefix=north-")).containsExactly("north-1", "$pending-north-1");
        assertThat(streams("--tag=t1")).containsExactly("cart-{t1}");
        assertThat(streams("--readable-only"))
                .containsExactlyInAnyOrder("north-1", "$pending-north-1", "cart-{t1}");

        Map<String, String> selections =
                Map.of(
                        "~[^s]*", "--events-only",
                        "~*-*", "--events-only",
                        "~north-*-*", "--prefix=north-",
                        "~north-*[^~]", "--prefix=north-",
                        "~*-*{t1}*", "--tag=t1");
        for (Map.Entry<String, String> selection : selections.entrySet()) {
            restrict(selection.getKey());
            assertThat(failure(selection.getValue()))
                    .as(selection.getKey())
                    .contains("may not read all selected streams");
        }
    }

    @Test
    void hiddenPartsOfStreams_requireEventsOnly() throws IOException {
        run("EAPPEND a Added");
        Map<String, String> causes =
                Map.of("~a", "snapshots", "~a* -elaters", "deadlines", "~a* -xinfo", "groups");

        for (Map.Entry<String, String> cause : causes.entrySet()) {
            restrict(cause.getKey());
            assertThat(failure("--stream=a")).contains(cause.getValue(), "--events-only");
            assertThat(streams("--stream=a --events-only")).containsExactly("a");
            assertThat(streams("--stream=a --readable-only")).containsExactly("a");
        }
    }

    @Test
    void copyOfTheStore_requiresTheUsersAndTheOrderThatItNeeds() throws IOException {
        server.append("a", "first", 1);
        restrict("~*");
        assertThat(streams("--embed-json")).containsExactly("a");
        assertThat(failure("--users")).contains("%R~* %R~$users", "+ecut");

        for (String stream : List.of("b", "c", "d", "e", "f")) {
            server.append(stream, "same time", 2);
        }
        assertThat(failure("--embed-json")).contains("within a millisecond", "+ecut");
        assertThat(streams("--events-only")).hasSize(6);
        assertThat(streams("--readable-only")).hasSize(6);
        restrict("%R~* %R~$users +ecut");
        assertThat(streams("--users")).contains("$users", "f");
    }

    @Test
    void trimThatOvertakesTheScan_failsTheExport() throws IOException {
        List<Object> batch = new ArrayList<>(List.of("EMAPPEND", "{log}"));
        Collections.nCopies(600, List.of("log", "Added")).forEach(batch::addAll);
        server.call(batch.toArray());
        server.call(batch.toArray());

        try (CommandInterceptor proxy =
                new CommandInterceptor(
                        server.address(),
                        Map.of("ESCAN log 1000", () -> run("ETRIM log KEEP 5")))) {
            CommandLineResult result = export(proxy.address(), "--stream=log");
            assertThat(result.err()).contains("'log' was trimmed during the export");
            assertThat(output()).doesNotExist();
        }
        assertThat(streams("--stream=log")).hasSize(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--stream=absent", "--events-only", "--events-only --gzip"})
    void failedExportWithoutAPartFile_cannotBeImported(String options) throws IOException {
        server.append("a", "x".repeat(70_000), 1);
        for (int i = 0; i < 1_100; i += 100) {
            List<Object> batch = new ArrayList<>(List.of("EMAPPEND", "{a}"));
            Collections.nCopies(100, List.of("a", "Added")).forEach(batch::addAll);
            server.call(batch.toArray());
        }
        run("EAPPEND {a}~ Uploaded");
        Files.createSymbolicLink(output(), directory.resolve("written-directly"));

        assertThat(export(options).exitCode()).isOne();
        assertThat(server.importFrom(output(), "--check").exitCode()).isOne();
    }

    private void run(String... commands) throws IOException {
        for (String command : commands) {
            server.call((Object[]) command.split(" ", -1));
        }
    }

    /** Limits the user of the exports. The fixture's connection remains an administrator. */
    private void restrict(String rules) throws IOException {
        run("ACL SETUSER admin on >secret ~* +@all", "AUTH admin secret");
        run("ACL SETUSER default resetkeys -@all +@read +@connection " + rules);
    }

    private List<String> streams(String options) throws IOException {
        CommandLineResult result = export(options);
        assertThat(result.exitCode()).as(result.err()).isZero();
        List<String> streams =
                Files.readAllLines(output()).stream().map(line -> line.split("\"", -1)[3]).toList();
        Files.delete(output());
        return streams;
    }

    private String failure(String options) {
        CommandLineResult result = export(options);
        assertThat(result.exitCode()).as("%s: %s", options, result.err()).isOne();
        assertThat(output()).doesNotExist();
        return result.err();
    }

    private CommandLineResult export(String options) {
        return export("127.0.0.1:" + server.address().getPort(), options);
    }

    private CommandLineResult export(String address, String options) {
        List<String> arguments =
                new ArrayList<>(List.of("export", "--address=" + address, "--output=" + output()));
        arguments.addAll(List.of(options.split(" ", -1)));
        return CommandLineResult.of(directory, arguments.toArray(String[]::new));
    }

    private Path output() {
        return directory.resolve("export.jsonl");
    }
}
