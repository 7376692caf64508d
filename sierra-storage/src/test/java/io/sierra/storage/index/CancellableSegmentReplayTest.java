package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.index.IndexInputSink.Loss;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CancellableSegmentReplayTest {
    private static final long LENGTH_BYTES = 3_000;
    private final List<Long> offsets = new ArrayList<>();
    private final List<Long> read = new ArrayList<>();
    private final SegmentEventSource frames =
            (_, sink) -> {
                for (long offset : new long[] {1_000, 1_000, 2_000}) {
                    sink.accept(new Event(0, 0, 0, 0, 0, false, 0, 0, offset));
                }
                return LENGTH_BYTES;
            };

    private final IndexInputSink recordingSink =
            item -> offsets.add((item instanceof Loss ? -1 : 1) * item.frameFileOffset());

    @Test
    void run_forwardsLossMarkers() throws IOException {
        SegmentEventSource lost =
                (_, sink) -> {
                    sink.accept(new Loss(0, 0, 2, List.of(), 1_000));
                    return LENGTH_BYTES;
                };
        CancellableSegmentReplay.run(
                lost, 0, SegmentPart.WHOLE, recordingSink, read::add, () -> false);

        assertThat(offsets).containsExactly(-1_000L);
        assertThat(read).containsExactly(1_000L, 2_000L);
    }

    @Test
    void run_reportsProgressIncrementally() throws IOException {
        long length =
                CancellableSegmentReplay.run(
                        frames, 0, SegmentPart.WHOLE, recordingSink, read::add, () -> false);

        assertThat(length).isEqualTo(LENGTH_BYTES);
        assertThat(offsets).containsExactly(1_000L, 1_000L, 2_000L);
        assertThat(read).containsExactly(1_000L, 1_000L, 1_000L);
    }

    @Test
    void run_cancelled_stopsBeforeNextEvent() {
        assertThatThrownBy(() ->
                        CancellableSegmentReplay.run(
                                frames,
                                7,
                                SegmentPart.WHOLE,
                                recordingSink,
                                read::add,
                                () -> offsets.size() == 2))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("segment 7");
        assertThat(offsets).hasSize(2);
    }
}
