package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.EventStore;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code repair} on a store on disk, together with {@code backup} and {@code verify}. */
@IntegrationTest
final class RepairCommandTest {
    @TempDir private Path home;
    private SmallStoreFixture small;
    private String target;

    @BeforeEach
    void fillAndBackUp() throws IOException {
        small = SmallStoreFixture.in(home.resolve("data"));
        target = home.resolve("target").toString();
        assertThat(run("backup", target).exitCode()).isZero();
    }

    private CommandLineResult run(String command, String... arguments) {
        return CommandLineResult.onStore(home, small.directory().toString(), command, arguments);
    }

    private List<Path> repairDirectories() throws IOException {
        try (Stream<Path> entries = Files.list(small.directory())) {
            return entries.filter(path -> path.getFileName().toString().startsWith("repair-"))
                    .toList();
        }
    }

    @Test
    void withoutYesOption_printsPlanAndChangesNothing() throws IOException {
        small.corrupt();
        byte[] corrupted = Files.readAllBytes(small.firstSegment());
        CommandLineResult repair = run("repair", "--from", target);

        assertThat(repair.exitCode()).isEqualTo(1);
        assertThat(repair.out())
                .startsWith(
                        "repair plan (add --yes to apply it):\nrestored: "
                                + small.firstSegment()
                                + ", offsets ")
                .contains("/target/segments/00000/0000000000-", "nothing is lost\n")
                .endsWith("nothing was changed\n");
        assertThat(Files.readAllBytes(small.firstSegment())).isEqualTo(corrupted);
        assertThat(repairDirectories()).isEmpty();
    }

    @Test
    void lostMetaFile_keepsATakeoverAfterTheBackup() throws IOException {
        Path live = home.resolve("live");
        try (RealServer server = RealServer.withSmallSegmentsIn(live);
                RespClient client = new RespClient(server.address())) {
            server.appendUnchecked(
                    "$users",
                    new PartitionKey(
                            1, StreamId.of("$users").defaultPartitionKey().leastSignificantBits()),
                    "A",
                    "");
            assertThat(CommandLineResult.onStore(home, "live", "backup", "other").exitCode())
                    .isZero();
            client.call("ACL", "SETUSER", "ann", "on");
        }
        StoreMetadata meta = StoreMetadata.readIfPresent(live).orElseThrow();
        Files.delete(live.resolve("meta.json"));

        CommandLineResult.onStore(home, "live", "repair", "--from", "other", "--yes");

        assertThat(meta.features()).contains(FormatFeatures.TAKEOVERS);
        assertThat(StoreMetadata.readIfPresent(live)).contains(meta);
    }

    @Test
    void withYesOption_repairsStoreAndKeepsReplacedFiles() throws IOException {
        small.corrupt();
        byte[] corrupted = Files.readAllBytes(small.firstSegment());
        CommandLineResult repair = run("repair", "--from", target, "--yes");

        assertThat(repair.out()).contains("no damage: 2 buckets, ", " 60 events, 7 streams, ");
        assertThat(repair.exitCode()).isZero();
        assertThat(repairDirectories()).hasSize(1);
        Path side = repairDirectories().getFirst();
        assertThat(
                        Files.readAllBytes(
                                side.resolve(small.directory().relativize(small.firstSegment()))))
                .isEqualTo(corrupted);
        assertThat(side.resolve("report.txt")).content().endsWith("nothing is lost\n");
        assertThat(run("verify").exitCode()).isZero();
        try (EventStore store = small.open()) {
            SmallStoreFixture.append(store, 1);
        }
        CommandLineResult again = run("repair", "--from", target);
        assertThat(again.exitCode()).isZero();
        assertThat(again.out()).isEqualTo("there is nothing to repair\n");
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"", "{\"format_version\"", "missing", "another id", "other counts"})
    void metaFile_isRestoredFromAManifest(String state) throws IOException {
        Path meta = small.directory().resolve("meta.json");
        String whole = Files.readString(meta);
        switch (state) {
            case "missing" -> Files.delete(meta);
            case "another id" -> Files.writeString(meta, withOtherId(whole));
            case "other counts" ->
                    Files.writeString(meta, whole.replace("_count\" : ", "_count\" : 9"));
            default -> Files.writeString(meta, state);
        }
        small.corrupt();
        CommandLineResult plan = run("repair", "--from", target);
        assertThat(plan.exitCode()).isEqualTo(1);
        assertThat(plan.out())
                .startsWith("repair plan (add --yes to apply it):\nrestored: " + meta + ", from ")
                .contains("restored: " + small.firstSegment(), "nothing is lost\n");
        assertThat(run("verify").exitCode()).isNotZero();
        CommandLineResult repair = run("repair", "--from", target, "--yes");

        assertThat(repair.out()).contains("no damage: 2 buckets, ", " 60 events, 7 streams, ");
        assertThat(repair.exitCode()).isZero();
        assertThat(meta).content().isEqualTo(whole);
        if (!state.equals("missing")) {
            assertThat(repairDirectories().getFirst().resolve("meta.json")).exists();
        }
        small.open().close();
    }

    private static String withOtherId(String meta) {
        return meta.replaceFirst("(store_id\" : \")........", "$100000000");
    }

    @Test
    void interruptedRestore_doesNotGetAMetaFile() throws IOException {
        Path meta = small.directory().resolve("meta.json");
        Files.delete(meta);
        Path segment = small.firstSegment();
        Files.write(segment, Arrays.copyOf(Files.readAllBytes(segment), 100));
        CommandLineResult repair = run("repair", "--from", target, "--yes");

        assertThat(repair.exitCode()).isEqualTo(1);
        assertThat(repair.err()).contains("restore again into another directory");
        assertThat(meta).doesNotExist();
    }

    @Test
    void metaFile_isNotRestoredFromAnotherStoresBackup() throws IOException {
        Path meta = small.directory().resolve("meta.json");
        Files.delete(meta);
        SmallStoreFixture other = SmallStoreFixture.in(home.resolve("other"));
        String otherTarget = home.resolve("other-target").toString();
        CommandLineResult.onStore(home, other.directory().toString(), "backup", otherTarget);
        CommandLineResult repair = run("repair", "--from", otherTarget, "--yes");

        assertThat(repair.exitCode()).isEqualTo(1);
        assertThat(repair.err()).contains("meta.json is missing");
        assertThat(meta).doesNotExist();
    }

    @Test
    void withoutBackup_reportsLostEvents() throws IOException {
        small.corrupt();
        CommandLineResult repair = run("repair", "--yes");

        assertThat(repair.exitCode()).isEqualTo(1);
        assertThat(repair.out())
                .startsWith("none of the following can be repaired:\n")
                .contains("LOST: " + small.firstSegment() + " at offset ")
                .contains("  lost: partition ", " sequence 0 (1 event)")
                .containsOnlyOnce("LOST: ")
                .contains("stay offline", "sierradb dump");
    }

    @Test
    void storeInUse_isRejected() throws IOException {
        try (EventStore store = small.open()) {
            SmallStoreFixture.append(store, 1);
            CommandLineResult repair = run("repair", "--from", target, "--yes");
            assertThat(repair.exitCode()).isEqualTo(1);
            assertThat(repair.err()).contains("in use").contains("stop the server first");
        }
    }

    @Test
    void directoryWithoutBackups_isRejected() {
        CommandLineResult repair = run("repair", "--from", small.directory().toString());
        assertThat(repair.exitCode()).isEqualTo(1);
        assertThat(repair.err()).contains("is not a backup target");
    }
}
