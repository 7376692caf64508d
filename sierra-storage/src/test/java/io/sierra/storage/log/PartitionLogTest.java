package io.sierra.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PartitionLogTest {
    private final PartitionLog log = new PartitionLog(0, _ -> {});
    private final List<UncommittedEntry> confirmed = new ArrayList<>();

    /** Returns an entry with one event that follows the log's last entry. */
    private UncommittedEntry next(long term) {
        return UncommittedEntry.of(
                log.lastLogIndex() + 1,
                term,
                log.nextSequence(),
                log.lastDigest(),
                0,
                64,
                100,
                UncommittedEntry.allocateEventArray(1),
                /* erasure= */ null);
    }

    private UncommittedEntry append(long term, int digest) {
        UncommittedEntry entry = next(term);
        log.append(entry, digest);
        return entry;
    }

    @Test
    void dropFrom_uncommittedIndex_dropsThatEntryAndAllLater() {
        UncommittedEntry kept = append(1, 11);
        append(1, 12);
        append(1, 13);
        log.truncateFrom(2);
        assertThat(log.lastLogIndex()).isEqualTo(1);
        assertThat(log.nextSequence()).isEqualTo(1);
        assertThat(log.lastDigest()).isEqualTo(11);

        UncommittedEntry newer = append(2, 22);
        log.commitUpTo(2, confirmed::add);
        assertThat(confirmed).containsExactly(kept, newer);
        assertThat(log.watermark().endSequence()).isEqualTo(2);
    }

    @Test
    void dropFrom_wholeSuffix_revertsToTheLastCommittedEntry() {
        append(1, 11);
        log.commitUpTo(1, confirmed::add);
        append(3, 12);
        log.truncateFrom(2);
        assertThat(log.committedPosition().lastTerm()).isEqualTo(1);
        assertThat(log.lastLogIndex()).isEqualTo(1);
        assertThat(log.lastDigest()).isEqualTo(11);
        assertThat(log.watermark().endSequence()).isEqualTo(1);
    }

    @Test
    void dropFrom_committedIndex_throws() {
        append(1, 11);
        log.commitUpTo(1, confirmed::add);
        append(1, 12);
        assertThatIllegalStateException().isThrownBy(() -> log.truncateFrom(1));
        assertThat(log.lastLogIndex()).isEqualTo(2);
    }

    @Test
    void partialCommit_leavesLaterEntriesInvisible() {
        append(1, 11);
        append(1, 12);
        log.commitUpTo(1, confirmed::add);
        assertThat(confirmed).hasSize(1);
        assertThat(log.watermark().endSequence()).isEqualTo(1);
        assertThat(log.nextSequence()).isEqualTo(2);
    }
}
