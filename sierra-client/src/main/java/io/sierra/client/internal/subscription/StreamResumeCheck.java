package io.sierra.client.internal.subscription;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.EventHash;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Completes the {@link CheckpointDivergenceCheck} for a subscription to one stream, whose versions
 * a restore reuses. Runs on each new connection, before the subscribe command.
 */
record StreamResumeCheck(SubscriptionConnection link) {
    void run() throws IOException {
        SubscriptionCursor cursor = link.cursor();
        for (Map.Entry<Integer, Long> last : cursor.positions().next().entrySet()) {
            requireOutsideJump(last.getKey(), last.getValue());
        }
        if (cursor.startsAhead()) {
            anchorAtStart(cursor);
        }
    }

    /**
     * Lets the server judge the sequence after the last delivered event. Unlike the hash, this also
     * works if the version has been trimmed, or was appended again with the same event id.
     */
    private void requireOutsideJump(int partition, long sequence) throws IOException {
        RespValue reply =
                call(
                        List.of(
                                "EPREAD",
                                "COUNT",
                                1,
                                "FIELDS",
                                1,
                                "event_id",
                                "PARTITIONS",
                                partition,
                                sequence));
        if (reply instanceof RespValue.Failed error && error.message().startsWith("DIVERGED")) {
            link.fail(error.message());
        }
    }

    /** Hashes the event before the first version, if it exists, for the next connection. */
    private void anchorAtStart(SubscriptionCursor cursor) throws IOException {
        ScanTarget log = cursor.logOf(0);
        long version = cursor.scope.fromVersion();
        RespValue reply = call(CheckpointDivergenceCheck.lookup(log, version - 1));
        int hash = CheckpointDivergenceCheck.hashIn(log, reply);
        if (hash != EventHash.UNKNOWN) {
            cursor.skipTo(log, AnchoredCheckpoint.START.advance(version, hash));
        }
    }

    /** Fails over after a temporary error. A refusal counts as a reply, and proves nothing. */
    private RespValue call(List<Object> command) throws IOException {
        link.send(command);
        RespValue reply = link.server().reader().read();
        return CheckpointDivergenceCheck.isTemporary(reply) ? link.requireSuccess(reply) : reply;
    }
}
