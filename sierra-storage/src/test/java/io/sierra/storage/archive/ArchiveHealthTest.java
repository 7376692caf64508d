package io.sierra.storage.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.ArchiveFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that cold storage is reported as failing if it hangs or loses files, but not if slow. */
final class ArchiveHealthTest {
    private static final Duration HANG = ColdStorageStallDetector.TIMEOUT;

    /** The archive's reported states, sampled during the delayed operations. */
    private final List<String> states = new ArrayList<>();

    private ArchiveFixture node;

    @BeforeEach
    void open() throws IOException {
        node = new ArchiveFixture(Duration.ZERO);
    }

    @AfterEach
    void close() throws IOException {
        node.close();
    }

    private void delay(Operation operation, int times, Duration duration) {
        node.archiveFaults.runBefore(
                operation,
                times,
                () -> {
                    node.advance(duration);
                    states.add(node.archiver.status().state());
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"EXISTS", "CREATE", "WRITE", "SYNC", "OPEN", "READ"})
    void hangingCopy_isReportedAsFailingUntilItResumes(Operation operation) {
        delay(operation, 1, HANG);

        assertThat(node.runArchiver().state()).isEqualTo("ok");

        assertThat(states).containsExactly("failing");
    }

    @ParameterizedTest
    @EnumSource(names = {"EXISTS", "OPEN", "READ"})
    void hangingArchive_isReportedAsFailingEvenWhenIdle(Operation operation) {
        node.runArchiver();
        delay(operation, 1, HANG);

        node.runArchiver();

        assertThat(states).containsExactly("failing");
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "DELETE", "WRITE"})
    void hangingCompaction_isReportedAsFailing(Operation operation) throws IOException {
        node.runArchiver();
        node.erase();
        delay(operation, 1, HANG);

        node.compact();

        assertThat(states).containsExactly("failing");
        node.advance(HANG);
        assertThat(node.archiver.status().state()).isEqualTo("ok");
    }

    @Test
    void slowCopyAndCompaction_areNotReportedAsFailing() throws IOException {
        delay(Operation.READ, 1_000, HANG.dividedBy(5));
        delay(Operation.WRITE, 1_000, HANG.dividedBy(5));

        node.runArchiver();
        node.erase();
        node.compact();

        assertThat(node.store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(states).hasSizeGreaterThan(10).doesNotContain("failing");
    }

    @Test
    void missingOrTruncatedFile_isReportedAsFailingUntilRestored() throws IOException {
        node.runArchiver();
        for (String copy : node.copies()) {
            byte[] contents = AtomicFile.read(node.archive, copy);
            node.archive.delete(copy);
            node.runArchiver();

            assertThat(node.runArchiver().problem()).contains(copy, "cannot be reached");
            assertThat(node.runArchiver().problem()).contains(copy);

            AtomicFile.write(node.archive, copy, new byte[1]);
            assertThat(node.runArchiver().problem()).contains(copy, "has 1 bytes instead of");

            AtomicFile.write(node.archive, copy, contents);
            assertThat(node.runArchiver().state()).isEqualTo("ok");
        }
    }
}
