package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.AppendAttempt.Position;
import java.io.IOException;

/** Checks reads from a store that has corrupt frames which the server has not detected yet. */
final class CorruptReadChecker {
    private static final int PIPELINE = 32;

    private final int buckets;
    private int answered;
    private int rejected;
    private String rejection = "";

    private CorruptReadChecker(int buckets) {
        this.buckets = buckets;
    }

    /**
     * Reads every stored event, and returns a summary for the log. In the corrupt bucket, each read
     * must return the original event or a read error. In other buckets, all reads must succeed.
     */
    static String check(StoreUnderTest store, int partitions, int buckets) throws IOException {
        CorruptReadChecker reads = new CorruptReadChecker(buckets);
        try (ScenarioConnection server = new ScenarioConnection(store.server().address())) {
            reads.getAll(store, server);
            for (int partition = 0; partition < partitions; partition++) {
                reads.scan(server, partition);
            }
        }
        require(reads.answered > 0, "nothing can be read");
        require(reads.rejected > 0, "no read reported the corruption");
        return "%d events returned, %d reads rejected: %s"
                .formatted(reads.answered, reads.rejected, reads.rejection);
    }

    private void getAll(StoreUnderTest store, ScenarioConnection server) throws IOException {
        int unanswered = 0;
        for (AppendAttempt attempt : store.ledger().with(Outcome.STORED)) {
            for (int i = 0; i < attempt.events().size(); i++) {
                Position position = attempt.positions().get(i);
                server.send(
                        reply -> checkReply(reply, position), "EGET", attempt.events().get(i).id());
                if (++unanswered % PIPELINE == 0) {
                    server.awaitReplies();
                }
            }
        }
        server.awaitReplies();
    }

    private void checkReply(RespValue reply, Position position) throws IOException {
        if (reply instanceof Dictionary) {
            answered++;
            require(
                    StoredEvent.of(reply).position().equals(position),
                    "%s was returned for the event at %s",
                    reply,
                    position);
        } else {
            checkRejection(reply, position.partitionId());
        }
    }

    private void checkRejection(RespValue reply, int partitionId) {
        require(
                reply instanceof Failed failed
                        && (failed.code().equals("READERR") || failed.code().equals("CLUSTERDOWN")),
                "an event of partition %d is lost without an error: %s",
                partitionId,
                reply);
        require(
                partitionId % buckets == 0,
                "read failed in intact partition %d: %s",
                partitionId,
                reply);
        rejected++;
        rejection = ((Failed) reply).message();
    }

    private void scan(ScenarioConnection server, int partition) throws IOException {
        RespValue reply = server.call("EPSCAN", partition, "-", "+", "COUNT", 1_000_000);
        if (!(reply instanceof Dictionary)) {
            checkRejection(reply, partition);
        }
    }
}
