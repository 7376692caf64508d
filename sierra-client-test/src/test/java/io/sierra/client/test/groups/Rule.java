package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Scheduler;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The promises of a consumer group that the simulation checks. */
enum Rule {
    /** Each event succeeds in the end, unless an operator skips the event. */
    NO_LOSS,
    /** A handler receives an event only after the earlier events of the stream have succeeded. */
    STREAM_ORDER,
    /** Two members work on one stream only after a fault. */
    ONE_MEMBER,
    /** No other member gets a held stream while its member lives, even if a node fails. */
    HELD_STREAM,
    /** A release counts toward nothing, keeps earlier failures, and stores no reason. */
    FREE_RELEASE,
    /** A failed delivery counts toward parking at most once, and nothing else counts. */
    ONLY_FAILURES_COUNT,
    /** A parked stream waits for an operator, and does not count toward an outage. */
    PARKING,
    /** First retries come first, and the retries in a page start at one and at most double. */
    FAIR_RETRIES,
    /** The lag includes retried streams, and a member that only extends its page hangs. */
    VISIBLE_WORK,
    /** An acknowledged event returns only after a fault. */
    NO_REDELIVERY,
    /** Commands and changes of the group's state fail only after a fault. */
    NO_ERRORS;

    /** Fails the run unless a condition holds. The parts form the message. */
    void check(boolean holds, @Nullable Object... parts) {
        if (!holds) {
            Scheduler.fail(
                    new AssertionError(
                            Stream.of(parts)
                                    .map(String::valueOf)
                                    .collect(Collectors.joining(" ", this + ": ", ""))));
        }
    }
}
