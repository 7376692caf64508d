package io.sierra.storage.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.testing.ExpiryFixture;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * Compacting the open segment adds a segment permanently. Once a bucket has 2,000 sealed segments,
 * trims may therefore do so only once a day.
 */
@SystemTest
final class DailyCompactionLimitTest {
    private static final int MANY_SEGMENTS = 2_000;

    @Test
    void bucketWithTwoThousandSegments_compactsTrimsOnlyOnceADay() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, /* seed= */ 1)) {
            while (openSegment(fixture) < MANY_SEGMENTS - 2) {
                roll(fixture);
            }
            assertThat(hoursUntilTrimIsCompacted(fixture)).isEqualTo(1);
            assertThat(hoursUntilTrimIsCompacted(fixture)).isEqualTo(1);
            assertThat(openSegment(fixture)).isEqualTo(MANY_SEGMENTS);

            assertThat(hoursUntilTrimIsCompacted(fixture)).isEqualTo(24);
            assertThat(hoursUntilTrimIsCompacted(fixture)).isEqualTo(24);

            roll(fixture); // a segment that was sealed for another reason lifts the limit once
            assertThat(hoursUntilTrimIsCompacted(fixture)).isEqualTo(1);
            assertThat(hoursUntilTrimIsCompacted(fixture)).isEqualTo(24);
        }
    }

    private static int hoursUntilTrimIsCompacted(ExpiryFixture fixture) throws IOException {
        fixture.append("stream", "stream");
        fixture.trim("stream", /* keep= */ 1);
        int hours = 0;
        while (fixture.store.eraseStatus(null).waiting() > 0 && hours < 48) {
            fixture.pass(ExpiryFixture.DELAY_MILLIS);
            hours++;
            for (int round = 0; round < 4; round++) { // compaction needs several passes
                fixture.settle();
                fixture.pass(1_000);
            }
        }
        return hours;
    }

    private static void roll(ExpiryFixture fixture) throws IOException {
        BucketStore bucket = fixture.store.engine().bucket(0);
        bucket.requestSegmentRoll(openSegment(fixture));
        bucket.runMaintenance();
        fixture.settle();
    }

    private static int openSegment(ExpiryFixture fixture) {
        return fixture.store.engine().bucket(0).status().segments() - 1;
    }
}
