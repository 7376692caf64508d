package io.sierra.server.commands.server;

import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** {@code ERECOVER PLAN|APPLY [lost-node ...]}: recovers the partitions that have no quorum. */
final class PartitionRecoveryCommand extends EventLoopCommand {
    /**
     * Time for the recovered partitions to elect leaders, and for their consumers to be rewound.
     */
    private static final Duration REWIND_TIMEOUT = Duration.ofSeconds(5);

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        boolean isDryRun = request.text(1).equalsIgnoreCase("PLAN");
        if (!isDryRun && !request.text(1).equalsIgnoreCase("APPLY")) {
            throw new CommandRejectedException("ERR the first argument must be PLAN or APPLY");
        }
        Set<Integer> lost = new HashSet<>();
        for (String node : request.textsFrom(2)) {
            if (!node.matches("\\d{1,4}") || Integer.parseInt(node) >= ElectionTerms.MAX_NODES) {
                throw new CommandRejectedException(
                        "ERR a lost node must be a node index from 0 to "
                                + (ElectionTerms.MAX_NODES - 1));
            }
            lost.add(Integer.parseInt(node));
        }
        Cluster cluster = client.node().cluster();
        if (cluster == null) {
            throw new CommandRejectedException("ERR this node is not part of a cluster");
        }
        client.asyncCommand()
                .beginBlocking(() ->
                        recover(
                                cluster,
                                new QuorumRecoveryRequest(
                                        lost, isDryRun, client.commands().groups()::onDataLoss),
                                client));
    }

    private static Runnable recover(
            Cluster cluster, QuorumRecoveryRequest request, CommandDispatcher client) {
        try {
            List<QuorumRecoveryOutcome> outcomes = cluster.recoverPartitions(request);
            if (!request.isDryRun()) {
                client.commands().groups().awaitRewinds(REWIND_TIMEOUT);
            }
            return () -> reply(outcomes, client);
        } catch (IllegalArgumentException e) {
            return () -> client.connection().replyError("ERR " + e.getMessage());
        } catch (IOException | RuntimeException e) {
            return () -> client.connection().replyError("TRYAGAIN " + e.getMessage());
        }
    }

    private static void reply(List<QuorumRecoveryOutcome> outcomes, CommandDispatcher client) {
        var out = client.replyWriter();
        out.writeArrayHeader(outcomes.size());
        for (QuorumRecoveryOutcome outcome : outcomes) {
            out.writeMapHeader(3);
            out.writeField("partition_id", outcome.partitionId());
            out.writeField("action", outcome.action().name().toLowerCase(Locale.ROOT));
            out.writeField("detail", outcome.detail());
        }
    }
}
