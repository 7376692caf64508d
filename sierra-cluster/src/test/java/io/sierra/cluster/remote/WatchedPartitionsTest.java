package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class WatchedPartitionsTest {
    private static final int LOCAL_PARTITION = 0;

    private final WatchedPartitions watched = new WatchedPartitions(4, id -> id == LOCAL_PARTITION);
    private final AtomicInteger reports = new AtomicInteger();

    @BeforeEach
    void countReports() {
        watched.setAdditionListener(reports::incrementAndGet);
    }

    @Test
    void partition_staysListedForAPeriodAfterItsLastConsumer() {
        watched.onWatch(1);
        watched.onWatch(2);

        watched.renew(id -> id == 2);
        assertThat(watched.ids().stream()).containsExactly(1, 2);
        watched.renew(id -> id == 2);
        assertThat(watched.ids().stream()).containsExactly(2);
    }

    @Test
    void onlyANewRemotePartition_isReportedAtOnce() {
        watched.onWatch(LOCAL_PARTITION);
        assertThat(reports).hasValue(0);

        watched.onWatch(1);
        watched.onWatch(1);
        watched.renew(_ -> false);
        watched.onWatch(1);
        assertThat(reports).hasValue(1);

        watched.onWatchAll();
        watched.onWatchAll();
        assertThat(reports).hasValue(2);
        assertThat(watched.ids().stream()).containsExactly(0, 1, 2, 3);
    }
}
