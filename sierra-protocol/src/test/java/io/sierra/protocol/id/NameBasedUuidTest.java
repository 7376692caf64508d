package io.sierra.protocol.id;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class NameBasedUuidTest {
    private static final StreamId ORDER = StreamId.of("order-1");

    private int overflows;

    /** An application may catch the error, and the aborted hash must not affect the next one. */
    @Test
    void hash_afterStackOverflowDuringEarlierHash_isUnaffected() throws InterruptedException {
        PartitionKey expected = ORDER.defaultPartitionKey();
        PartitionKey[] found = new PartitionKey[1];
        Thread thread =
                new Thread(
                        null,
                        () -> {
                            hashAtEachDepth();
                            found[0] = StreamId.of("order-1").defaultPartitionKey();
                        },
                        "small stack",
                        /* stackSize= */ 200_000);
        thread.start();
        thread.join();

        assertThat(overflows).isPositive();
        assertThat(found[0]).isEqualTo(expected);
    }

    @SuppressWarnings("InfiniteRecursion") // overflows on purpose
    private void hashAtEachDepth() {
        try {
            hashAtEachDepth();
        } catch (StackOverflowError _) {
            // continue on the way back up, with slightly more stack each time
        }
        if (overflows < 200) {
            try {
                var _ = StreamId.of("order-2").defaultPartitionKey();
            } catch (StackOverflowError _) {
                overflows++;
            }
        }
    }
}
