package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
final class IntegrityCheckCommandsTest {
    @TempDir private Path home;
    private SmallStoreFixture small;

    @BeforeEach
    void fill() throws IOException {
        small = SmallStoreFixture.in(home.resolve("data"));
    }

    private CommandLineResult run(String command, String... options) {
        return CommandLineResult.onStore(home, small.directory().toString(), command, options);
    }

    @Test
    void intactStore_passesVerifyAndScrub() {
        CommandLineResult verified = run("verify");

        assertThat(verified.exitCode()).isZero();
        assertThat(verified.out()).contains("no damage: 2 buckets, ", " 60 events, 7 streams, ");
        assertThat(run("scrub").exitCode()).isZero();
    }

    @Test
    void dataDirectory_defaultsToServerSetting() {
        CommandLineResult verified =
                CommandLineResult.of(
                        home, Map.of("SIERRA_DIR", small.directory().toString()), "verify");

        assertThat(verified.exitCode()).isZero();
    }

    @Test
    void openStore_canBeVerified() throws IOException {
        try (EventStore store = small.open()) {
            SmallStoreFixture.append(store, 1);
            assertThat(run("verify").out()).contains(" 61 events, ");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"verify", "scrub"})
    void corruption_isReportedWithFileAndLostEvents(String command) throws IOException {
        small.corrupt();
        CommandLineResult verified = run(command);

        assertThat(verified.exitCode()).isEqualTo(1);
        assertThat(verified.out())
                .contains("corrupt: " + small.firstSegment() + " at offset ")
                .contains("  lost: partition ", " sequence 0 (1 event)")
                .containsPattern("(?m)^1 FINDING: ");
    }

    @Test
    void corruption_listsLostStreamVersions() throws IOException {
        small.corrupt();

        assertThat(run("verify").out())
                .containsPattern(
                        "(?m)^corrupt: .*\\n  lost: partition .*\\n  lost: stream '.*' version");
    }

    @Test
    void jsonOutput_describesFindings() throws IOException {
        small.corrupt();
        CommandLineResult verified = run("verify", "--json");
        JsonNode report = new ObjectMapper().readTree(verified.out());

        assertThat(verified.exitCode()).isEqualTo(1);
        assertThat(report.at("/clean").asBoolean()).isFalse();
        assertThat(report.at("/checked/events").asInt()).isEqualTo(SmallStoreFixture.EVENTS - 1);
        JsonNode finding = report.at("/findings/0");
        assertThat(finding.at("/kind").asText()).isEqualTo("DATA");
        assertThat(finding.at("/file").asText()).isEqualTo(small.firstSegment().toString());
        assertThat(finding.at("/file_offset").asInt()).isPositive();
        assertThat(finding.at("/losses/0/end_sequence").asInt()).isEqualTo(1);
    }

    @Test
    void missingDirectoryOrInvalidUsage_hasDistinctExitCode() {
        Path none = home.resolve("none");
        CommandLineResult verified = CommandLineResult.of(home, "verify", "--dir", none.toString());

        assertThat(verified.exitCode()).isEqualTo(3);
        assertThat(verified.err()).isEqualTo("sierradb: " + none + ": no such directory\n");
        assertThat(none).doesNotExist();
        assertThat(run("verify", "--fast").exitCode()).isEqualTo(2);
        assertThat(run("scrub", "--bytes-per-second", "0").exitCode()).isEqualTo(2);
    }

    /** 60 events of 10,000 bytes make about 600,000 bytes in sealed segments. */
    @Test
    void scrub_respectsRateLimit() {
        long start = System.nanoTime();
        CommandLineResult scrubbed = run("scrub", "--bytes-per-second", "1MB");

        assertThat(scrubbed.exitCode()).isZero();
        assertThat(System.nanoTime() - start).isGreaterThan(300_000_000L);
    }
}
