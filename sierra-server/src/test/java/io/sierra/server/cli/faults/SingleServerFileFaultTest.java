package io.sierra.server.cli.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * After any fault of one file, a single server never returns a wrong reply, {@code verify} reports
 * whatever stops the server or a read, and the advice leads back to all events.
 */
@SystemTest
final class SingleServerFileFaultTest {
    private final FeatureWorkload workload = new FeatureWorkload();

    @TempDir Path home;

    private Path data;
    private String backups;
    private Operator operator;
    private SavedDirectory snapshot;

    @BeforeEach
    void fillStore() throws Exception {
        Path live = home.resolve("live");
        data = live.resolve("data");
        backups = live.resolve("backups").toString();
        operator = new Operator(home, data);
        try (RealServer server = start(FeatureWorkload.COMPACTING_STORE);
                RespClient client = new RespClient(server.address())) {
            workload.writeOldEvents(client);
            FeatureWorkload.moveToColdStorage(server.node(), data, live.resolve("cold"));
        }
        try (RealServer server = start(FeatureWorkload.STORE);
                RespClient client = new RespClient(server.address())) {
            workload.writeNewEvents(client);
            FeatureWorkload.beginMove(server.node(), data, live.resolve("cold"));
            workload.recordReplies(client);
        }
        operator.addFilesOfPastRecoveries();
        assertSuccess(operator.run("backup", backups));
        snapshot = new SavedDirectory(live, home);
    }

    @TestFactory
    Stream<DynamicTest> fault_neverCausesAWrongReply_andItsAdviceWorks() throws IOException {
        return FileFault.select(
                        data,
                        /* flipsPerFile= */ 2,
                        /* samplesPerKind= */ 1,
                        "FLIP meta.json.*",
                        "FLIP .*00000/erased.json.*",
                        "EMPTY users.acl",
                        "DELETE buckets/00000/segments/0+1",
                        "DELETE buckets")
                .stream()
                .map(fault -> dynamicTest(fault.toString(), () -> survive(fault)));
    }

    /** An earlier release wrote no checksum, so only the log can show the wrong number. */
    @Test
    void progressBeyondTheLastTombstone_doesNotRevealErasedEvents() throws Exception {
        Files.writeString(
                data.resolve("buckets/00000/erased.json"),
                "{\"format_version\": 1, \"carried_out\": {\"0\": 9}}");

        assertThat(errorsOfServer()).isEmpty();
    }

    private void survive(FileFault fault) throws Exception {
        snapshot.restore();
        fault.apply(data, snapshot);
        CommandLineResult verify = operator.run("verify");
        List<String> errors = errorsOfServer();
        if (!errors.isEmpty()) {
            assertThat(verify.exitCode()).as("verify, although %s", errors.getFirst()).isNotZero();
        }
        verify = operator.run("verify");
        String findings = verify.exitCode() == 0 ? "" : verify.out() + verify.err();
        if (!errors.isEmpty() || !findings.isEmpty()) {
            followAdvice(findings.isEmpty() ? errors.getFirst() : findings);
            assertSuccess(operator.run("verify"));
        }
        try (RealServer server = start(FeatureWorkload.STORE);
                RespClient client = new RespClient(server.address())) {
            assertThat(workload.errorsOfReads(client)).isEmpty();
            workload.assertWritable(client);
        }
        if (!fault.path().startsWith("buckets")) {
            assertBackupsContinue();
        }
    }

    /** Returns the error that stops the server, or the errors of the reads. */
    private List<String> errorsOfServer() throws Exception {
        RealServer started;
        try {
            started = start(FeatureWorkload.STORE);
        } catch (IOException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
        try (RealServer server = started;
                RespClient client = new RespClient(server.address())) {
            return workload.errorsOfReads(client);
        }
    }

    private void followAdvice(String findings) throws Exception {
        if (operator.deleteAdvisedFiles(findings)) {
            return;
        }
        if (findings.contains("ERETAIN CLOCK")) {
            try (RealServer server = start(FeatureWorkload.STORE);
                    RespClient client = new RespClient(server.address())) {
                String today = LocalDate.now(ZoneOffset.UTC).toString();
                assertThat(client.call("ERETAIN", "CLOCK", today)).doesNotStartWith("-");
            }
            return;
        }
        CommandLineResult repair = operator.run("repair", "--from", backups, "--yes");
        if (repair.exitCode() != 0) {
            assertThat(repair.out() + repair.err()).contains("end of the log", "--accept-loss");
            assertSuccess(operator.run("repair", "--from", backups, "--accept-loss", "--yes"));
        }
    }

    private void assertBackupsContinue() {
        CommandLineResult backup = operator.run("backup", backups);
        if (backup.exitCode() != 0) {
            assertThat(backup.err()).containsPattern("(new|another|empty) (target|directory)");
            assertSuccess(operator.run("backup", backups + "-new"));
        }
    }

    private RealServer start(StoreOptions store) throws IOException {
        Files.createDirectories(data);
        return RealServer.with(
                store,
                data,
                settings -> {
                    settings.eventLoops = 1;
                    settings.access =
                            new AccessControlOptions(null, null, data.resolve("users.acl"), false);
                    settings.retention = settings.retention.withEnabled(true);
                });
    }

    private static void assertSuccess(CommandLineResult result) {
        assertThat(result.exitCode()).as("%s%s", result.out(), result.err()).isZero();
    }
}
