package io.sierra.storage.archive;

import static io.sierra.storage.testing.ArchiveFixture.SECRET;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A local file is replaced by a link only if its copy is still intact after the grace period. */
final class ArchiveGracePeriodTest {
    private static final Duration GRACE = Duration.ofSeconds(60);

    private ArchiveFixture node;

    @BeforeEach
    void open() throws IOException {
        node = new ArchiveFixture(GRACE);
    }

    @AfterEach
    void close() throws IOException {
        node.close();
    }

    private ArchiveStatus runAfter(Duration duration) {
        node.advance(duration);
        return node.runArchiver();
    }

    @Test
    void duringTheGracePeriod_localFileIsKeptAndArchiveIsNotRead() throws IOException {
        ArchiveStatus copied = node.runArchiver();
        assertThat(node.copies()).hasSize(2);
        assertThat(copied.state()).isEqualTo("moving");
        assertThat(copied.localSegments()).isEqualTo(3);
        long reads = node.archiveFaults.count(Operation.READ);

        node.now = node.now.plus(Duration.ofDays(1)); // the grace period ignores the wall clock
        assertThat(runAfter(GRACE.minusMillis(1))).isEqualTo(copied);
        assertThat(node.isLinked(0)).isFalse();
        assertThat(node.archiveFaults.count(Operation.READ)).isEqualTo(reads);

        ArchiveStatus linked = runAfter(Duration.ofMillis(1));
        assertThat(linked.state()).isEqualTo("ok");
        assertThat(linked.archivedSegments()).isEqualTo(2);
        assertThat(linked.localSegments()).isOne();
        assertThat(TestStore.payloads(node.store, 0)).isEqualTo(node.payloads);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "contents", "directory", "directory and process"})
    void lostArchiveCopy_isRewrittenWithANewGracePeriod(String lost) throws IOException {
        node.runArchiver();
        String first = node.copies().getFirst();
        switch (lost) {
            case "file" -> node.archive.delete(first);
            case "contents" -> node.archive.flipBits(first, 50_000, 1);
            default -> node.mountEmptyArchive();
        }
        if (lost.endsWith("process")) {
            node.restart();
        }

        assertThat(runAfter(GRACE).state()).isEqualTo("moving");
        assertThat(node.isLinked(0)).isFalse();
        assertThat(node.copies()).hasSize(2).doesNotContain(first);

        assertThat(runAfter(GRACE).archivedSegments()).isEqualTo(2);
        assertThat(TestStore.payloads(node.store, 0)).isEqualTo(node.payloads);
    }

    @Test
    void restart_keepsTheCopy_andStartsTheGracePeriodAgain() throws IOException {
        node.runArchiver();
        List<String> copies = node.copies();
        node.restart();

        assertThat(runAfter(GRACE).archivedSegments()).isZero();
        assertThat(runAfter(GRACE).archivedSegments()).isEqualTo(2);

        assertThat(node.copies()).isEqualTo(copies);
    }

    @ParameterizedTest(name = "after a restart: {0}")
    @ValueSource(booleans = {false, true})
    void erasure_duringTheGracePeriod_deletesTheCopy(boolean restarts) throws IOException {
        node.runArchiver();
        assertThat(DiskContentSearcher.in(node.archive, SECRET)).hasSize(1);
        if (restarts) {
            node.restart();
        }

        node.erase();
        node.compact();

        assertThat(node.store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(DiskContentSearcher.in(node.archive, SECRET)).isEmpty();
        runAfter(GRACE);
        assertThat(node.isLinked(0)).isFalse();
        assertThat(runAfter(GRACE).archivedSegments()).isEqualTo(2);
        assertThat(node.copies()).hasSize(2);
    }

    @Test
    void compactedSegment_isArchivedAgainWithAGracePeriod() throws IOException {
        node.runArchiver();
        runAfter(GRACE);

        node.erase();
        node.compact();

        assertThat(node.store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(DiskContentSearcher.in(node.archive, SECRET)).isEmpty();
        assertThat(node.copies()).hasSize(2);
        assertThat(runAfter(GRACE.minusMillis(1)).archivedSegments()).isOne();
        assertThat(runAfter(Duration.ofMillis(1)).archivedSegments()).isEqualTo(2);
    }

    @Test
    void archiveBacklog_doesNotDelayReplacingLocalFilesWithLinks() throws IOException {
        node.archiveFaults.runBefore(Operation.WRITE, 100, () -> node.advance(GRACE));

        node.runArchiver();

        assertThat(node.isLinked(0)).isTrue();
        assertThat(node.isLinked(1)).isFalse();
    }
}
