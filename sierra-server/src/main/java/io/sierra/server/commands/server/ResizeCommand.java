package io.sierra.server.commands.server;

import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.node.Cluster;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.info.ClusterInfoSection;
import io.sierra.server.info.ZoneFailureTolerance;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.stream.Collectors;

/**
 * {@code ERESIZE <nodes | REMOVE index | CELLS> [DRYRUN]}: changes the nodes of the cluster, or
 * divides them into cells.
 */
final class ResizeCommand extends EventLoopCommand {
    private static final int PLAN_FIELDS = 6;

    private sealed interface Change {
        record Resize(int nodeCount) implements Change {}

        record Removal(int node) implements Change {}

        record Cells() implements Change {}
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        Change change = changeIn(request);
        int end = change instanceof Change.Removal ? 3 : 2;
        boolean isDryRun = request.count() > end;
        if (isDryRun && (request.count() > end + 1 || !request.isKeyword(end, "DRYRUN"))) {
            throw new CommandRejectedException(
                    "ERR syntax error: only DRYRUN may follow "
                            + (change instanceof Change.Cells ? "CELLS" : "the number"));
        }
        client.asyncCommand().beginBlocking(() -> run(change, isDryRun, client));
    }

    private static Change changeIn(Arguments request) {
        if (request.isKeyword(1, "CELLS")) {
            return new Change.Cells();
        }
        if (request.isKeyword(1, "REMOVE")) {
            return new Change.Removal(
                    numberAt(request, 2, "ERR the node index must be an integer, 0 or more"));
        }
        return new Change.Resize(
                numberAt(request, 1, "ERR the number of nodes must be a positive integer"));
    }

    private static int numberAt(Arguments request, int position, String error) {
        if (position >= request.count() || !request.text(position).matches("\\d{1,9}")) {
            throw new CommandRejectedException(error);
        }
        return Integer.parseInt(request.text(position));
    }

    /** Persists or plans the change, which blocks. */
    private static Runnable run(Change change, boolean isDryRun, CommandDispatcher client) {
        try {
            Cluster cluster = client.node().cluster();
            if (cluster == null) {
                throw notACluster(change, isDryRun);
            }
            if (isDryRun) {
                return describe(plan(change, cluster.topology()), cluster, client);
            }
            switch (change) {
                case Change.Resize(int nodeCount) -> cluster.resize(nodeCount);
                case Change.Removal(int node) -> cluster.topology().remove(node);
                case Change.Cells _ -> cluster.topology().migrateToCells();
            }
            return client::replyOk;
        } catch (IllegalArgumentException e) {
            return () -> client.connection().replyError("ERR " + e.getMessage());
        } catch (IOException | RuntimeException e) {
            return () -> client.connection().replyError("TRYAGAIN " + e.getMessage());
        }
    }

    private static TopologyAdmin.Plan plan(Change change, TopologyAdmin admin) throws IOException {
        return switch (change) {
            case Change.Resize(int nodeCount) -> admin.planResize(nodeCount);
            case Change.Removal(int node) -> admin.planRemoval(node);
            case Change.Cells _ -> admin.planCellMigration();
        };
    }

    private static IllegalArgumentException notACluster(Change change, boolean isDryRun) {
        if (isDryRun || !(change instanceof Change.Resize(int nodeCount))) {
            return new IllegalArgumentException("this node is not part of a cluster");
        }
        Topology.checkNodeCount(nodeCount);
        return new IllegalArgumentException(
                "this is a single-node server: to form a cluster, restart it with --node-index 0"
                        + " --node-count "
                        + nodeCount);
    }

    private static Runnable describe(
            TopologyAdmin.Plan plan, Cluster cluster, CommandDispatcher client) throws IOException {
        ReplicaMoveEstimate moves =
                ReplicaMoveEstimate.of(plan, cluster.status(), client.node().reader());
        String nodes =
                plan.step().zones().entrySet().stream()
                        .map(node ->
                                node.getKey()
                                        + (node.getValue().isEmpty()
                                                ? ""
                                                : " (" + node.getValue() + ")"))
                        .collect(Collectors.joining(", "));
        return () -> {
            RespWriter out = client.replyWriter();
            out.writeArrayHeader(2 * PLAN_FIELDS);
            out.writeField("replicas", moves.replicas());
            out.writeField("bytes", moves.bytes());
            out.writeField("nodes", nodes);
            out.writeField("replication_factor", plan.step().replicationFactor());
            out.writeField("survives_zone_loss", ZoneFailureTolerance.describe(plan.step()));
            out.writeField("cells", ClusterInfoSection.formatCells(plan.step().effectiveCells()));
        };
    }
}
