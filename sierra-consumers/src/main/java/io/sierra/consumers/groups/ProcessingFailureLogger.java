package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs rate-limited warnings when a consumer group keeps failing to process an event, or parks
 * (dead-letters) its stream. Confined to the group's thread.
 */
final class ProcessingFailureLogger {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessingFailureLogger.class);

    /** The number of deliveries at which a delayed event is logged. */
    private static final int LOGGED_DELIVERIES = 5;

    private static final int LINES_PER_MINUTE = 100;

    private final StreamId groupStream;
    private final ConsumerClock clock;
    private long minuteEndNanos;
    private int lines;
    private boolean wasFull;

    ProcessingFailureLogger(StreamId groupStream, ConsumerClock clock) {
        this.clock = clock;
        this.minuteEndNanos = clock.nanoTime();
        this.groupStream = groupStream;
    }

    void onStored(ConsumerGroup before, ConsumerGroup after) {
        for (int id = 0; id < after.partitions().size(); id++) {
            FailedStreams streams = after.partitions().get(id).failedStreams();
            streams.idsChangedSince(before.partitions().get(id).failedStreams())
                    .map(streams::find)
                    .filter(Objects::nonNull)
                    .forEach(this::onChanged);
        }
    }

    private void onChanged(FailedStream stream) {
        FailedStream.Attempts attempts = stream.attempts();
        if (stream.state().isParked()) {
            warn(
                    "%s version %d of stream %s; this event and the later events of the stream are parked until EGROUP RETRY or SKIP"
                            .formatted(
                                    attempts.wasLastAttemptRejected()
                                            ? "a member rejected"
                                            : attempts.crashes()
                                                    + " members ended without acknowledging",
                                    stream.version(),
                                    stream.id()));
        } else if (stream.state().isParkedOrDelayed()
                && attempts.rejections() == LOGGED_DELIVERIES) {
            warn(
                    "members have rejected version %d of stream %s %d times; the stream stays delayed until the event succeeds"
                            .formatted(stream.version(), stream.id(), LOGGED_DELIVERIES));
        }
    }

    void onExcluded(FailedStream stream) {
        warn(
                "the filter no longer selects the failed version %d of stream %s; the stream will continue without that event"
                        .formatted(stream.version(), stream.id()));
    }

    void setFull(boolean isFull, ConsumerGroup group) {
        if (isFull && !wasFull) {
            warn(
                    "the group has reached its limit with %d parked or delayed streams, and delivers only retries; fix the cause and use EGROUP RETRY or SKIP"
                            .formatted(group.unreleasedStreamCount()));
        }
        wasFull = isFull;
    }

    private void warn(String message) {
        if (clock.nanoTime() - minuteEndNanos >= 0) {
            minuteEndNanos = clock.nanoTime() + TimeUnit.MINUTES.toNanos(1);
            lines = 0;
        }
        if (++lines < LINES_PER_MINUTE) {
            LOG.warn("{}: {}", groupStream, message);
        } else if (lines == LINES_PER_MINUTE) {
            LOG.warn(
                    "{}: omitting further failures for up to a minute; see ESUBS GROUPS",
                    groupStream);
        }
    }
}
