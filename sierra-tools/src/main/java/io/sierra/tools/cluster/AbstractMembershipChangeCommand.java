package io.sierra.tools.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.server.info.ClusterInfoSection;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.AbstractRemoteCommand;
import io.sierra.tools.remote.ServerQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** Base class of the commands that change the nodes or cells of a cluster with {@code ERESIZE}. */
abstract class AbstractMembershipChangeCommand extends AbstractRemoteCommand {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Option(
            names = "--dry-run",
            description = "Print the replicas and bytes that would move, and change nothing.")
    private boolean isDryRun;

    abstract List<String> request();

    /** Describes the accepted change and the operator's next step. */
    abstract String confirmation() throws IOException;

    /** Returns the number of nodes after the accepted change, unless that number is unavailable. */
    abstract Optional<Integer> nodeCountAfter() throws IOException;

    @Override
    public final Integer call() {
        try {
            Optional<ClusterStatus> before = statusIfPermitted();
            Optional<Integer> maxReplicas;
            if (isDryRun) {
                maxReplicas = Optional.of(printPlan());
            } else {
                ServerQuery.ask(server(), TIMEOUT, request().toArray());
                out().println(confirmation());
                maxReplicas = nodeCountAfter();
            }
            before.ifPresentOrElse(
                    status -> maxReplicas.ifPresent(max -> warnOfFewerReplicas(status, max)),
                    () ->
                            out().println(
                                            "note: without permission for INFO, the command cannot"
                                                + " check whether the number of replicas falls"));
            return 0;
        } catch (IOException e) {
            String error = String.valueOf(e.getMessage());
            throw e instanceof RespValue.RefusedException && error.startsWith("ERR ")
                    ? new CommandFailedException(error.substring("ERR ".length()), e)
                    : ClusterRequestFailure.of(server(), e);
        }
    }

    /** A user may have permission for the change, but not for {@code INFO}. */
    Optional<ClusterStatus> statusIfPermitted() throws IOException {
        try {
            return ClusterInfoSection.parse(ServerQuery.ask(server(), TIMEOUT, "INFO", "cluster"));
        } catch (RespValue.RefusedException _) {
            return Optional.empty();
        }
    }

    private void warnOfFewerReplicas(ClusterStatus before, int replicas) {
        if (replicas < before.replicationFactor()) {
            out().printf(
                            "warning: each partition keeps only %d of its %d replicas%s%n",
                            replicas,
                            before.replicationFactor(),
                            replicas <= 2 ? ", so the failure of any node stops appends" : "");
        }
    }

    /** Returns the planned number of replicas per partition. */
    private int printPlan() throws IOException {
        List<RespValue> reply =
                ServerQuery.list(
                        server(),
                        TIMEOUT,
                        Stream.concat(request().stream(), Stream.of("DRYRUN")).toArray());
        Map<String, Object> plan = new HashMap<>();
        for (int i = 0; i + 1 < reply.size(); i += 2) {
            RespValue value = reply.get(i + 1);
            plan.put(
                    reply.get(i).toString(),
                    value instanceof RespValue.Int(long number) ? (Object) number : value);
        }
        out().printf(
                        Locale.ROOT,
                        "dry run: %s replicas would move, about %,d bytes%n",
                        plan.get("replicas"),
                        (Long) plan.get("bytes"));
        out().println("nodes: " + plan.get("nodes"));
        out().println("replicas per partition: " + plan.get("replication_factor"));
        out().println("survives the loss of a zone: " + plan.get("survives_zone_loss"));
        CellReport.printCells(
                ClusterInfoSection.parseCells(String.valueOf(plan.get("cells"))), out());
        return Integer.parseInt(String.valueOf(plan.get("replication_factor")));
    }
}
