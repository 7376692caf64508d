package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventSelection;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EventSelectionMatcherTest {
    private static EventSelectionMatcher from(long millis) {
        return EventSelectionMatcher.of(new EventSelection(millis, Long.MAX_VALUE, List.of()));
    }

    /** Backups and exports scan from time 0, and must not skip a segment of corrupt frames. */
    @Test
    void segmentWithoutCataloguedEvents_isSkippedOnlyByARealTimeFilter() {
        SegmentTimeRanges times = new SegmentTimeRanges();
        times.set(0, new SegmentTimeRanges.Range(Long.MAX_VALUE, Long.MIN_VALUE));

        assertThat(from(0).mayMatch(times, 0)).isTrue();
        assertThat(from(1).mayMatch(times, 0)).isFalse();
    }
}
