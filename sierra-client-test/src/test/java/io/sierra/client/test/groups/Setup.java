package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import java.util.List;

/**
 * The parameters of one run.
 *
 * @param hasFaults false if processes and connections never fail, although handlers still do
 * @param burstStreams the number of streams that fail together, once in the run
 * @param idleHours the number of idle hours, each of which follows a period of activity
 */
record Setup(
        int nodes,
        int partitions,
        int latencyMillis,
        int skewMillis,
        int locksPerSwitch,
        int timeoutMillis,
        int maxDeliveries,
        int backoffMillis,
        boolean hasSubscribers,
        boolean hasFaults,
        int burstStreams,
        int idleHours) {
    static final String GROUP = "billing";

    /** Of each thousand seeds, one lasts a day, and one has a state that needs several records. */
    static final int DAY_SEED = 999;

    /** Like {@link #DAY_SEED}, but lasts three hours. */
    static final int HOURS_SEED = 997;

    static final int LARGE_STATE_SEED = 998;
    static final int LARGE_BURST = 2_500;

    static Setup of(long seed) {
        int idleHours =
                switch (Math.floorMod(seed, 1_000)) {
                    case DAY_SEED -> 24;
                    case HOURS_SEED -> 3;
                    default -> 0;
                };
        boolean isLong = idleHours > 0;
        boolean isLarge = Math.floorMod(seed, 1_000) == LARGE_STATE_SEED;
        boolean hasOutage = Choices.oneIn(30);
        int burstStreams = hasOutage ? Model.OUTAGE_STREAMS + 10 : Choices.between(2, 10);
        int backoffMillis = hasOutage ? 2 : Choices.oneOf(List.of(2, 100));
        return new Setup(
                /* nodes= */ isLong || isLarge ? 3 : Choices.oneOf(List.of(1, 2, 2, 3, 3)),
                /* partitions= */ Choices.between(2, 6),
                /* latencyMillis= */ isLarge ? 30 : Choices.oneOf(List.of(1, 5, 30)),
                /* skewMillis= */ Choices.oneOf(List.of(0, 0, 200)),
                /* locksPerSwitch= */ isLong ? 1_000 : Choices.oneOf(List.of(10, 100, 1_000)),
                /* timeoutMillis= */ isLong || isLarge ? 45_000 : 4_000,
                /* maxDeliveries= */ isLong ? 5 : Choices.oneOf(List.of(0, 2, 3, 5)),
                /* backoffMillis= */ isLong || isLarge ? 1_000 : backoffMillis,
                /* hasSubscribers= */ Choices.oneIn(4),
                /* hasFaults= */ Choices.oneIn(2),
                /* burstStreams= */ isLarge ? LARGE_BURST : burstStreams,
                idleHours);
    }
}
