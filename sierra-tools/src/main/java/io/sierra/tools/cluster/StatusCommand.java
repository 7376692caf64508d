package io.sierra.tools.cluster;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.resp.RespValue;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.server.info.ClockJumpWarning;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.QuorumReport;
import io.sierra.server.info.ReplicationLag;
import io.sierra.server.info.RestartReadiness;
import io.sierra.server.info.RestoreStatus;
import io.sierra.tools.remote.AbstractRemoteCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb cluster status}: shows the state of the nodes and their partitions. */
@Command(
        name = "status",
        description = {
            "Show the nodes of a cluster and the partitions that have no leader.",
            "The report shows the view of the node at --address. The command also asks the other"
                    + " nodes for their replication progress.",
            "The last line starts with `restart: ready` if you can restart any one node while the"
                    + " others continue to accept all appends."
        },
        exitCodeList = {
            "0:Every partition has a leader. With --watch: all partition moves are also complete."
                    + " With --wait: you can restart the next node.",
            "1:A partition has no leader or no quorum, a process has another cluster's data or"
                + " another node's index, or the server does not respond. With --wait: a restart is"
                + " not safe, or the timeout expired.",
            "2:Invalid usage.",
            "3:With --wait: a node cannot be queried, because it has no known TLS address or"
                    + " accepts only TLS."
        },
        footer = {
            "  sierradb cluster status",
            "  sierradb cluster status --address 10.0.0.1:9090 --json",
            "  sierradb cluster status --watch",
            "  sierradb cluster status --wait && systemctl restart sierradb",
            "  sierradb cluster status --address 10.0.0.1:9443 --tls --cacert ca.crt"
        })
final class StatusCommand extends AbstractRemoteCommand {
    private static final long POLL_MILLIS = 1_000;
    private static final int DEFAULT_WAIT_SECONDS = 600;
    private static final int EXIT_UNKNOWN = 3;

    /** How often to recheck a lagging node; nodes update their lag once per second. */
    private static final int MAX_LAG_RECHECKS = 5;

    private static final long LAG_RECHECK_MILLIS = 400;

    @Option(names = "--json", description = "Print the result as one JSON object.")
    private boolean json;

    @Option(
            names = "--watch",
            description = "Refresh the status every second until all partition moves are complete.")
    private boolean watch;

    @Option(
            names = "--wait",
            arity = "0..1",
            paramLabel = "SECONDS",
            fallbackValue = "" + DEFAULT_WAIT_SECONDS,
            description =
                    "Wait at most SECONDS until it is safe to restart the next node. 0 checks once."
                            + " Without a value: ${FALLBACK-VALUE}.")
    private @Nullable Integer waitSeconds;

    @Override
    public Integer call() throws JsonProcessingException, InterruptedException {
        if (watch && json) {
            throw wrongUsage("--watch cannot be combined with --json");
        }
        ClusterStatusClient client = new ClusterStatusClient(server());
        if (waitSeconds != null) {
            if (watch || json) {
                throw wrongUsage("--wait cannot be combined with --watch or --json");
            }
            if (waitSeconds < 0) {
                throw wrongUsage("--wait must be 0 seconds or more, not " + waitSeconds);
            }
            int exitCode = awaitSafeRestart(client, TimeUnit.SECONDS.toNanos(waitSeconds));
            printLoginWarnings(client);
            return exitCode;
        }
        Optional<ClusterStatus> answer = query(client);
        if (answer.isEmpty()) {
            out().println(json ? "{}" : standaloneMessage());
            // Scripts recognize a standalone server by the empty JSON object.
            PrintWriter warnings = json ? err() : out();
            client.clockJumps()
                    .values()
                    .forEach(millis ->
                            warnings.println(ClockJumpWarning.format("this server", millis)));
            client.restoreStatesOf(0).forEach(state -> warnings.println(state.advice()));
            return 0;
        }
        ClusterStatus status = answer.get();
        List<ClusterStatus> statuses = client.queryAllNodes(status);
        if (json) {
            printJson(statuses, client, nextRestart(client, statuses));
            printLoginWarnings(client);
        } else {
            print(client, statuses);
        }
        return watch ? watch(client, statuses) : exitCodeOf(status, client);
    }

    private static int exitCodeOf(ClusterStatus status, ClusterStatusClient client) {
        boolean isSplit =
                status.nodes().stream()
                        .anyMatch(node ->
                                node.index() == status.nodeIndex()
                                        ? !node.rejection().isEmpty()
                                        : node.rejection().startsWith(FencingReason.FOREIGN_DATA));
        boolean isServing =
                new ClusterHealth(status).isServing()
                        && client.quorumsOf(status).partitionsWithoutQuorum().isEmpty();
        return isServing && !isSplit && !client.hasDuplicates() ? 0 : 1;
    }

    /** Warns on standard error, for modes in which scripts parse standard output. */
    private void printLoginWarnings(ClusterStatusClient client) {
        client.passwordWarning().ifPresent(err()::println);
        client.unverifiedNote().ifPresent(err()::println);
    }

    private String standaloneMessage() {
        return "the server at " + server() + " is not part of a cluster: node.count is 1";
    }

    private void print(ClusterStatusClient client, List<ClusterStatus> statuses)
            throws InterruptedException {
        UnusedNodeReport unusedNodes =
                UnusedNodeReport.of(statuses.stream().map(client::quorumsOf).toList(), server());
        long nowMillis = System.currentTimeMillis();
        NodeReplacementPlanner planner =
                new NodeReplacementPlanner(client.replicasOf(statuses), statuses);
        boolean hasPlan = !planner.candidates().isEmpty();
        List<RestoreStatus> restoreStates = client.restoreStatesOf(statuses.getFirst().nodeIndex());
        new StatusReport(
                        client.quorumsOf(statuses.getFirst()),
                        statuses,
                        client.copies(),
                        unusedNodes,
                        client.zonesOf(statuses.getFirst()),
                        client::contactOf,
                        nowMillis)
                .print(client.problems(), hasPlan, restoreStates, out());
        client.copies().forEach((node, copy) -> out().printf("%n%s%n", copy.describe(node)));
        client.zonesOf(statuses.getFirst()).print(out());
        client.cellsOf(statuses.getFirst()).print(out());
        // Without a quorum, neither more nodes nor ERESTORE ONECOPY make a partition accept
        // appends.
        boolean hasQuorums =
                client.quorumsOf(statuses.getFirst()).partitionsWithoutQuorum().isEmpty();
        restoreStates.stream()
                .filter(state -> hasQuorums || !state.isCopyingRestore())
                .forEach(state -> out().printf("%n%s%n", state.advice()));
        client.clockJumps()
                .forEach((node, millis) ->
                        out().printf("%n%s%n", ClockJumpWarning.format("node " + node, millis)));
        Map<String, List<Integer>> nodesByWarning = new LinkedHashMap<>();
        client.warnings()
                .forEach((node, text) ->
                        nodesByWarning.computeIfAbsent(text, _ -> new ArrayList<>()).add(node));
        nodesByWarning.forEach((text, nodes) ->
                out().printf("%nnode %s warns: %s%n", StatusReport.indexes(nodes), text));
        client.passwordWarning().ifPresent(warning -> out().printf("%n%s%n", warning));
        client.unverifiedNote().ifPresent(note -> out().printf("%n%s%n", note));
        if (!client.archives().isEmpty()) {
            out().println();
            client.archives()
                    .forEach((node, use) -> out().printf("node %d has %s%n", node, use.describe()));
        }
        new CorruptionReport(client.problems(), planner.candidates()).print(out());
        new NodeReplacementReport(hasPlan ? recheck(client, statuses).orElse(planner) : planner)
                .print(out());
        out().printf("%n%s%n", nextRestart(client, statuses));
    }

    /** Plans from a second round of queries, because a follower of a busy leader always lags. */
    private static Optional<NodeReplacementPlanner> recheck(
            ClusterStatusClient client, List<ClusterStatus> statuses) throws InterruptedException {
        Thread.sleep(LAG_RECHECK_MILLIS);
        return client.queryAnyNode(statuses.getFirst())
                .map(client::queryAllNodes)
                .map(now -> new NodeReplacementPlanner(client.replicasOf(now), statuses));
    }

    /** Refreshes the report until the cluster settles, using other nodes while the seed is down. */
    private int watch(ClusterStatusClient client, List<ClusterStatus> first)
            throws InterruptedException {
        List<ClusterStatus> statuses = first;
        while (!isSettled(statuses)) {
            Thread.sleep(POLL_MILLIS);
            Optional<ClusterStatus> status = client.queryAnyNode(statuses.getFirst());
            beginScreen();
            if (status.isPresent()) {
                statuses = client.queryAllNodes(status.get());
                print(client, statuses);
            } else {
                out().println("no node responds");
            }
        }
        return exitCodeOf(statuses.getFirst(), client);
    }

    /** Returns true if every node reports a settled cluster; some views may be out of date. */
    private static boolean isSettled(List<ClusterStatus> statuses) {
        return statuses.stream().allMatch(answer -> new ClusterHealth(answer).isStable());
    }

    /** Waits until a restart is safe, printing each change of state; returns the exit code. */
    private int awaitSafeRestart(ClusterStatusClient client, long timeoutNanos)
            throws InterruptedException {
        long start = System.nanoTime();
        String lastPrinted = "";
        while (true) {
            RestartReadiness next = nextRestart(client);
            if (!next.toString().equals(lastPrinted)) {
                lastPrinted = next.toString();
                out().println(lastPrinted);
            }
            switch (next.answer()) {
                case READY -> {
                    return 0;
                }
                case INTERRUPTS -> {
                    return 1;
                }
                case UNKNOWN -> {
                    return EXIT_UNKNOWN;
                }
                case WAIT, LAGS -> {
                    if (System.nanoTime() - start >= timeoutNanos) {
                        return 1;
                    }
                }
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Checks whether a restart is safe. The queried node may itself be restarting. */
    private RestartReadiness nextRestart(ClusterStatusClient client) throws InterruptedException {
        try {
            Optional<ClusterStatus> status = client.query();
            return status.isPresent()
                    ? nextRestart(client, client.queryAllNodes(status.get()))
                    : new RestartReadiness(RestartReadiness.Answer.INTERRUPTS, standaloneMessage());
        } catch (RespValue.RefusedException e) {
            throw ClusterRequestFailure.of(server(), e);
        } catch (IOException e) {
            return new RestartReadiness(
                    RestartReadiness.Answer.WAIT, "no response from " + server());
        }
    }

    /** Checks the replicas, rechecking a lagging node that may soon catch up. */
    private static RestartReadiness nextRestart(
            ClusterStatusClient client, List<ClusterStatus> statuses) throws InterruptedException {
        RestartReadiness next = client.checkOnlineReplicas(statuses, statuses);
        for (int attempt = 0;
                attempt < MAX_LAG_RECHECKS && next.answer() == RestartReadiness.Answer.LAGS;
                attempt++) {
            Thread.sleep(LAG_RECHECK_MILLIS);
            Optional<ClusterStatus> status = client.queryAnyNode(statuses.getFirst());
            if (status.isPresent()) {
                List<ClusterStatus> now = client.queryAllNodes(status.get());
                next = client.checkOnlineReplicas(statuses, now);
            }
        }
        return next.withOfflineReplicaCheck(statuses.getFirst(), client.problems());
    }

    private Optional<ClusterStatus> query(ClusterStatusClient client) {
        try {
            return client.query();
        } catch (IOException e) {
            throw ClusterRequestFailure.of(server(), e);
        }
    }

    private void printJson(
            List<ClusterStatus> statuses, ClusterStatusClient client, RestartReadiness next)
            throws JsonProcessingException {
        JsonMapper mapper = JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();
        ObjectNode report = mapper.valueToTree(statuses.getFirst());
        QuorumReport quorums = client.quorumsOf(statuses.getFirst());
        for (ClusterStatus.Partition partition : statuses.getFirst().partitions()) {
            ((ObjectNode) report.get("partitions").get(partition.id()))
                    .put("quorum", quorums.quorumStateName(partition));
        }
        report.set("lagByNode", mapper.valueToTree(ReplicationLag.lagByNode(statuses)));
        report.remove("conflicts"); // covers only the queried node
        report.set(
                "conflictsByNode",
                mapper.valueToTree(
                        statuses.stream()
                                .collect(
                                        Collectors.toMap(
                                                ClusterStatus::nodeIndex,
                                                ClusterStatus::conflicts))));
        if (!client.archives().isEmpty()) {
            report.set("archiveByNode", mapper.valueToTree(client.archives()));
        }
        if (!client.copies().isEmpty()) {
            report.set("copyByNode", mapper.valueToTree(client.copies()));
        }
        if (!client.clockJumps().isEmpty()) {
            report.set("clockJumpMillisByNode", mapper.valueToTree(client.clockJumps()));
        }
        ZoneReport zones = client.zonesOf(statuses.getFirst());
        report.set("nodesByZone", mapper.valueToTree(zones.nodesByZone()));
        report.put("survivesZoneLoss", zones.verdict());
        CellReport cells = client.cellsOf(statuses.getFirst());
        report.set("cells", mapper.valueToTree(cells.cells()));
        if (!cells.whyScattered().isEmpty()) {
            report.put("scatteredReason", cells.whyScattered());
        }
        if (!client.warnings().isEmpty()) {
            report.set("warningByNode", mapper.valueToTree(client.warnings()));
        }
        if (!client.problems().all().isEmpty()) {
            report.set("replicaProblems", mapper.valueToTree(client.problems().all()));
        }
        report.set(
                "restore",
                mapper.valueToTree(
                        client.restoreStatesOf(statuses.getFirst().nodeIndex()).stream()
                                .map(RestoreStatus::infoField)
                                .toList()));
        report.put("restart", next.answer().label());
        report.put("restartReason", next.reason());
        out().println(mapper.writeValueAsString(report));
    }
}
