package io.sierra.server.commands.server;

import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.info.ZoneFailureTolerance;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Collectors;

/** {@code ERESIZE <nodes | REMOVE index> [DRYRUN]}: changes the nodes of the cluster. */
final class ResizeCommand extends EventLoopCommand {
    private static final int PLAN_FIELDS = 5;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        boolean isRemoval = request.is(1, "REMOVE");
        int position = isRemoval ? 2 : 1;
        if (position >= request.count() || !request.text(position).matches("\\d{1,9}")) {
            throw new RefusedException(
                    isRemoval
                            ? "ERR the node index must be an integer, 0 or more"
                            : "ERR the number of nodes must be a positive integer");
        }
        int number = Integer.parseInt(request.text(position));
        boolean isDryRun = request.count() > position + 1;
        if (isDryRun && (request.count() > position + 2 || !request.is(position + 1, "DRYRUN"))) {
            throw new RefusedException("ERR syntax error: only DRYRUN may follow the number");
        }
        client.async().beginBlocking(() -> run(isRemoval, number, isDryRun, client));
    }

    /** Persists or plans the change, which blocks. */
    private static Runnable run(
            boolean isRemoval, int number, boolean isDryRun, CommandDispatcher client) {
        try {
            if (isDryRun) {
                TopologyAdmin admin = adminOf(client);
                return describe(
                        isRemoval ? admin.planRemoval(number) : admin.planResize(number), client);
            }
            if (isRemoval) {
                adminOf(client).remove(number);
            } else {
                client.node().resize(number);
            }
            return client::replyOk;
        } catch (IllegalArgumentException e) {
            return () -> client.connection().replyError("ERR " + e.getMessage());
        } catch (IOException | RuntimeException e) {
            return () -> client.connection().replyError("TRYAGAIN " + e.getMessage());
        }
    }

    private static TopologyAdmin adminOf(CommandDispatcher client) {
        TopologyAdmin admin = client.node().topology();
        if (admin == null) {
            throw new IllegalArgumentException("this node is not part of a cluster");
        }
        return admin;
    }

    private static Runnable describe(TopologyAdmin.Plan plan, CommandDispatcher client)
            throws IOException {
        ReplicaMoveEstimate moves =
                ReplicaMoveEstimate.of(
                        plan,
                        Objects.requireNonNull(client.node().clusterStatus()),
                        client.node().reader());
        String nodes =
                plan.step().zones().entrySet().stream()
                        .map(node ->
                                node.getKey()
                                        + (node.getValue().isEmpty()
                                                ? ""
                                                : " (" + node.getValue() + ")"))
                        .collect(Collectors.joining(", "));
        return () -> {
            RespWriter out = client.reply();
            out.arrayHeader(2 * PLAN_FIELDS);
            out.bulk("replicas");
            out.integer(moves.replicas());
            out.bulk("bytes");
            out.integer(moves.bytes());
            out.bulk("nodes");
            out.bulk(nodes);
            out.bulk("replication_factor");
            out.integer(plan.step().replicationFactor());
            out.bulk("survives_zone_loss");
            out.bulk(ZoneFailureTolerance.of(plan.step()));
        };
    }
}
