package io.sierra.server.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.retention.DeadlineTombstonePlanner.Planned;
import io.sierra.server.retention.SequenceRangeCollector.Range;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DeadlineTombstonePlannerTest {
    private static boolean covers(Planned tombstone, String stream, long sequence) {
        return tombstone.first() <= sequence
                && sequence < tombstone.end()
                && tombstone.except().stream().noneMatch(pattern -> matches(pattern, stream));
    }

    private static boolean matches(String pattern, String stream) {
        return pattern.endsWith("*")
                ? stream.startsWith(pattern.substring(0, pattern.length() - 1))
                : stream.equals(pattern);
    }

    @ParameterizedTest
    @CsvSource({"50, 50", "2000, 5", "5000, 50", "100000, 50", "100000, 95"})
    void tombstones_coverExactlyTheFinishedRecords(int streamCount, int pendingPercent) {
        Random random = new Random(streamCount + pendingPercent);
        List<String> log = new ArrayList<>();
        for (int i = 0; i < 3_000; i++) {
            log.add("s" + random.nextInt(streamCount) + (random.nextInt(500) == 0 ? "*" : ""));
        }
        boolean[] isPending = new boolean[log.size()];
        Map<String, Long> lastRemoved = new HashMap<>();
        DeadlineTombstonePlanner planner = new DeadlineTombstonePlanner();
        for (int i = 0; i < log.size(); i++) {
            String stream = log.get(i);
            isPending[i] = log.lastIndexOf(stream) == i && random.nextInt(100) < pendingPercent;
            if (isPending[i]) {
                planner.keep(stream, lastRemoved.getOrDefault(stream, -1L));
            } else {
                planner.remove(i);
                lastRemoved.put(stream, (long) i);
            }
        }
        planner.endTombstone();

        boolean[] remains = new boolean[log.size()];
        for (int i = 0; i < log.size(); i++) {
            int sequence = i;
            remains[i] =
                    planner.planned().stream()
                            .noneMatch(each -> covers(each, log.get(sequence), sequence));
        }
        assertThat(remains).isEqualTo(isPending);
        assertThat(planner.planned())
                .hasSizeLessThan(100)
                .allMatch(each ->
                        each.except().size() <= DeadlineTombstonePlanner.MAX_EXEMPT_STREAMS + 1);
    }

    @Test
    void sequenceRanges_joinOnlyCloseSequences_inAnyOrder() {
        SequenceRangeCollector ranges = new SequenceRangeCollector(10);
        List.of(20L, 0L, 100L, 31L, 10L, 5L, 95L).forEach(ranges::add);

        assertThat(ranges.ascending())
                .containsExactly(new Range(0, 20), new Range(31, 31), new Range(95, 100));
    }
}
