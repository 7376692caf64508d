package io.sierra.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.SegmentId;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests each check that links an entry to its predecessor. Each alone must detect a gap. */
final class LogWalkTest {
    private static final SegmentId SEGMENT = new SegmentId(0, 0, 0);
    private static final int START = 64;
    private static final long TERM = 2;

    private final LogWalk walk =
            new LogWalk(
                    List.of(0, 1),
                    new LogWalk.Listener() {
                        @Override
                        public boolean shouldStopAtFirstLoss() {
                            return true;
                        }
                    });

    @BeforeEach
    void followTheFirst() {
        walk.replayFrame(entry(1, TERM, 0, 0));
        assertThat(digest()).isNotZero();
    }

    private int digest() {
        return walk.positionOf(0).digest();
    }

    @Test
    void entryThatContinuesTheLog_isApplied() {
        walk.replayFrame(entry(2, TERM, 1, digest()));

        assertThat(walk.positionOf(0).nextSequence()).isEqualTo(2);
        assertThat(walk.isIntact(0)).isTrue();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "log index, 3, 2, 1, 0",
        "log index, 1, 2, 1, 0",
        "sequence, 2, 2, 2, 0",
        "sequence, 2, 2, 0, 0",
        "chain, 2, 2, 1, 1",
        "term, 2, 1, 1, 0"
    })
    void entryThatDoesNotContinueTheLog_isReportedAsDataLoss(
            String what, long logIndex, long term, long firstSequence, int chainOff) {
        walk.replayFrame(entry(logIndex, term, firstSequence, digest() + chainOff));

        assertThat(walk.lossReasonOf(0))
                .startsWith("the-file at offset 64: " + what + " of partition 0 should be ");
        assertThat(walk.positionOf(0).nextSequence()).isEqualTo(1);
    }

    @Test
    void corruptHeader_marksPartitionsWithoutLaterEntriesAsSuspect() {
        CorruptRange corruption = new CorruptRange(0, 1_024, 2_048, "bad", null);
        walk.recordCorruption(corruption);
        walk.replayFrame(entry(2, TERM, 1, digest()));

        assertThat(walk.isIntact(0)).isTrue();
        assertThat(walk.suspectRangesOf(1)).containsExactly(corruption);
        assertThat(walk.lossReasonOf(1)).isNull();
    }

    @Test
    void corruptBodyWithReadableHeader_affectsOnlyItsPartition() {
        walk.recordCorruption(
                new CorruptRange(
                        0,
                        1_024,
                        2_048,
                        "bad",
                        new CorruptRange.Header(FrameKind.EVENTS, 1, 1, 0, 1)));

        assertThat(walk.isIntact(0)).isTrue();
        assertThat(walk.lossReasonOf(1)).isEqualTo("bad");
    }

    /** Returns a frame with one event. */
    private static FrameReader entry(long logIndex, long term, long firstSequence, int chain) {
        byte[] file = new byte[1_024];
        PartitionKey key = new PartitionKey(0, Long.MIN_VALUE);
        new FrameEncoder()
                .encodeEvents(
                        ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).position(START),
                        new FrameStamp(SEGMENT, START, 0, 0),
                        new LogEntry(
                                FrameKind.EVENTS,
                                0,
                                1,
                                logIndex,
                                term,
                                firstSequence,
                                chain,
                                1,
                                2,
                                key,
                                /* salt= */ 0),
                        List.of(
                                new NewEvent(
                                        StreamId.of("s"),
                                        new byte[0],
                                        null,
                                        new ExpectedVersion.Any(),
                                        NewEvent.NOW,
                                        new byte[0],
                                        new byte[0])),
                        new EventId[] {new EventId(3, 4)},
                        new long[] {firstSequence},
                        new long[] {5});
        FrameReader frame = new FrameReader(SEGMENT, "the-file", MemorySegment.ofArray(file));
        assertThat(frame.validateAt(START)).isEqualTo(FrameReader.Verdict.VALID);
        return frame;
    }
}
