package io.sierra.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests logs after elections, in which new entries replace entries that never had a quorum. */
final class PartitionLogTrackerTest {
    private static final SegmentId SEGMENT = new SegmentId(0, 0, 0);
    private static final int START = 64;

    private final PartitionLogTracker<PartitionLogTracker.Place> log = new PartitionLogTracker<>(0);
    private final List<Long> confirmed = new ArrayList<>();

    private FrameReader entry(long index, long term, int events, long firstSequence, int chain) {
        byte[] file = new byte[2_048];
        new FrameEncoder()
                .encodeEvents(
                        ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).position(START),
                        new FrameStamp(SEGMENT, START, 0, 0),
                        new LogEntry(
                                events == 0 ? FrameKind.TERM_START : FrameKind.EVENTS,
                                0,
                                events,
                                index,
                                term,
                                firstSequence,
                                chain,
                                1,
                                2,
                                new PartitionKey(0, Long.MIN_VALUE),
                                /* salt= */ 0),
                        Collections.nCopies(events, EVENT),
                        Collections.nCopies(events, new EventId(3, 4)).toArray(EventId[]::new),
                        new long[events],
                        new long[events]);
        FrameReader frame = new FrameReader(SEGMENT, "the-file", MemorySegment.ofArray(file));
        assertThat(frame.validateAt(START)).isEqualTo(FrameReader.Verdict.VALID);
        return frame;
    }

    private static final NewEvent EVENT =
            new NewEvent(
                    StreamId.of("s"),
                    new byte[0],
                    null,
                    new ExpectedVersion.Any(),
                    NewEvent.NOW,
                    new byte[0],
                    new byte[0]);

    private void append(long term, int events) {
        FrameReader next =
                entry(log.lastLogIndex() + 1, term, events, log.nextSequence(), log.lastDigest());
        assertThat(log.mismatchReason(next)).isNull();
        log.append(PartitionLogTracker.Place.of(next), next.digest());
    }

    private void noteCommitted(PartitionLogTracker.Place entry) {
        confirmed.add(entry.logIndex());
    }

    @Test
    void entryWithALowerTermThanItsPredecessor_isRejected() {
        append(5, 1);
        assertThat(log.mismatchReason(entry(2, 4, 1, 1, log.lastDigest())))
                .isEqualTo("term of partition 0 should be 5 but is 4");
    }

    @Test
    void entryWithALowerTerm_replacesTheUncommittedSuffix() {
        append(1, 1);
        int afterFirst = log.lastDigest();
        append(5, 1);
        append(5, 1);
        FrameReader right = entry(2, 4, 1, 1, afterFirst);
        assertThat(log.mismatchReason(right)).isNull();
        log.append(PartitionLogTracker.Place.of(right), right.digest());
        assertThat(log.lastLogIndex()).isEqualTo(2);
        assertThat(log.lastTerm()).isEqualTo(4);
        assertThat(log.nextSequence()).isEqualTo(2);
    }

    @Test
    void entryAtACommittedIndex_isRejected() {
        append(1, 1);
        append(1, 1);
        log.commitUpTo(1, this::noteCommitted);
        assertThat(log.mismatchReason(entry(1, 9, 1, 0, 0)))
                .isEqualTo("log index of partition 0 should be 3 but is 1");
        assertThatIllegalStateException().isThrownBy(() -> log.truncateFrom(1));
    }

    @Test
    void replacementThatDoesNotContinueItsPredecessor_isRejected() {
        append(2, 1);
        int afterFirst = log.lastDigest();
        append(3, 1);
        assertThat(log.mismatchReason(entry(2, 3, 1, 1, afterFirst + 1))).startsWith("log index ");
        assertThat(log.mismatchReason(entry(2, 1, 1, 1, afterFirst))).startsWith("log index ");
        assertThat(log.mismatchReason(entry(2, 2, 1, 1, afterFirst))).isNull();
    }

    @Test
    void entryWithoutEvents_commitsOnlyWithALaterEntry() {
        append(1, 1);
        append(2, 0);
        log.commitBelowSequence(1, this::noteCommitted);
        assertThat(confirmed).containsExactly(1L);
        assertThat(log.committedIndex()).isEqualTo(1);

        append(2, 2);
        log.commitBelowSequence(2, this::noteCommitted);
        assertThat(confirmed).containsExactly(1L);
        log.commitBelowSequence(3, this::noteCommitted);
        assertThat(confirmed).containsExactly(1L, 2L, 3L);
    }

    @Test
    void checkpointAtAnUncommittedEntry_isAccepted() {
        append(1, 1);
        int afterFirst = log.lastDigest();
        append(1, 1);
        append(1, 1);
        Position first = new Position(0, afterFirst, 1, 1, 1, 1, false);
        assertThat(log.mismatchReason(first)).isNull();
        assertThat(log.mismatchReason(new Position(0, afterFirst, 2, 1, 2, 2, false)))
                .startsWith("digest ");
        assertThat(log.mismatchReason(new Position(0, afterFirst, 4, 1, 4, 4, false)))
                .isEqualTo("last log index of partition 0 should be 3 but is 4");

        log.resetTo(first);
        assertThat(log.lastLogIndex()).isEqualTo(1);
        assertThat(log.nextSequence()).isEqualTo(1);
    }

    @Test
    void committedPosition_excludesTheUncommittedSuffix() {
        append(1, 2);
        int afterFirst = log.lastDigest();
        append(3, 0);
        append(3, 1);
        log.commitUpTo(1, this::noteCommitted);
        assertThat(log.committedPosition(false))
                .isEqualTo(new Position(0, afterFirst, 1, 1, 2, 2, false));
    }
}
