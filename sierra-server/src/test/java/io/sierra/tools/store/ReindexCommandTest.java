package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.EventStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Test;

/** Tests that {@code reindex} rebuilds indexes and leaves the log unchanged. */
@IntegrationTest
final class ReindexCommandTest extends FilledStoreTestBase {
    private void assertIndexesAreIntact() throws IOException {
        CommandLineResult verified = runOnStore("verify");
        assertThat(verified.exitCode()).as(verified.out()).isZero();
        try (EventStore store = filled.open()) {
            for (int bucket = 0; bucket < 2; bucket++) {
                assertThat(store.engine().bucket(bucket).status().index().rebuilds()).isZero();
            }
        }
    }

    @Test
    void deletedCorruptAndSwappedIndexes_areRebuilt() throws IOException {
        unmerge();
        Files.delete(filled.indexOf(0, 1).getFirst());
        FilledStoreFixture.flip(filled.indexOf(0, 2).getLast(), 100);
        Files.copy(
                filled.indexOf(1, 3).get(1),
                filled.indexOf(1, 4).get(1),
                StandardCopyOption.REPLACE_EXISTING);
        assertThat(runOnStore("verify").exitCode()).isEqualTo(1);

        CommandLineResult reindexed = runOnStore("reindex");
        assertThat(reindexed.exitCode()).as(reindexed.err()).isZero();
        assertThat(reindexed.out()).containsPattern("^rebuilt the indexes of \\d+ segments in ");
        assertIndexesAreIntact();
    }

    @Test
    void bucketOption_rebuildsOnlyThoseBuckets() throws IOException {
        unmerge();
        byte[] before = Files.readAllBytes(filled.indexOf(0, 1).getFirst());
        FilledStoreFixture.flip(filled.indexOf(0, 1).getFirst(), 100);
        FilledStoreFixture.flip(filled.indexOf(1, 1).getFirst(), 100);

        assertThat(runOnStore("reindex", "--bucket", "1").exitCode()).isZero();
        assertThat(runOnStore("verify").out())
                .contains("buckets/00000/segments/0000000001/")
                .doesNotContain("buckets/00001/");
        assertThat(runOnStore("reindex", "--bucket", "0,1").exitCode()).isZero();
        assertThat(filled.indexOf(0, 1).getFirst()).hasBinaryContent(before);
        assertIndexesAreIntact();
    }

    @Test
    void storeInUse_isRejected() throws IOException {
        try (EventStore store = filled.open()) {
            filled.append(store);
            CommandLineResult reindexed = runOnStore("reindex");
            assertThat(reindexed.exitCode()).isEqualTo(1);
            assertThat(reindexed.err())
                    .contains("is in use by process " + ProcessHandle.current().pid())
                    .contains("stop the server first");
        }
        assertThat(runOnStore("reindex").exitCode()).isZero();
    }

    @Test
    void corruptLog_isReportedAndLeftUnchanged() throws IOException {
        FilledStoreFixture.flip(filled.segment(0, 2), 5_000);
        byte[] corrupted = Files.readAllBytes(filled.segment(0, 2));

        CommandLineResult reindexed = runOnStore("reindex");
        assertThat(reindexed.exitCode()).isEqualTo(1);
        assertThat(reindexed.err())
                .containsPattern("(?m)^partition \\d is offline: .*0000000002/data.evts");
        assertThat(filled.segment(0, 2)).hasBinaryContent(corrupted);

        FilledStoreFixture.flip(filled.segment(0, 2), 5_000);
        assertThat(runOnStore("reindex").exitCode()).isZero();
        assertIndexesAreIntact();
    }

    @Test
    void missingSegment_failsWithoutChangingIndexes() throws IOException {
        unmerge();
        Files.delete(filled.segment(1, 2));
        byte[] before = Files.readAllBytes(filled.indexOf(0, 1).getFirst());

        CommandLineResult reindexed = runOnStore("reindex");
        assertThat(reindexed.exitCode()).isEqualTo(1);
        assertThat(reindexed.err())
                .contains(filled.segment(1, 2) + " is missing: restore it from a backup");
        assertThat(filled.indexOf(0, 1).getFirst()).hasBinaryContent(before);
    }

    @Test
    void invalidArguments_areReported() {
        assertThat(runOnStore("reindex", "--bucket", "2").exitCode()).isEqualTo(2);
        assertThat(runOnStore("reindex", "--bucket", "0,2").err())
                .contains("--bucket must be 0 to 1, not 2");
        assertThat(runOnStore("reindex", "--bucket", "first").err()).contains("--bucket", "first");
    }
}
