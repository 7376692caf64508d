package io.sierra.consumers.feed;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests when a polling member retries the partitions that it has failed to read. */
final class PartitionReadFailuresTest {
    private long nowNanos;

    @Test
    void partitionsThatFailSlowly_becomeDueTogether() throws IOException {
        PartitionReadFailures problems = new PartitionReadFailures(() -> nowNanos);
        IOException failure = new IOException("no response");
        PartitionReadFailures.Probe slowProbe =
                _ -> {
                    nowNanos += TimeUnit.SECONDS.toNanos(1);
                    throw failure;
                };

        problems.findFailedPartitions(failure, List.of(0), slowProbe);
        problems.findFailedPartitions(failure, List.of(1), slowProbe);
        assertThat(problems.recentFailureOf(0)).isNotNull();
        assertThat(problems.recentFailureOf(1)).isNotNull();

        nowNanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(problems.recentFailureOf(0)).isNull();
        assertThat(problems.recentFailureOf(1)).isNull();
    }
}
