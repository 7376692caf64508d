package io.sierra.server.cli.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Member;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.RemoteCommand;
import io.sierra.server.cli.transfer.ServerInfo;
import io.sierra.server.info.ClusterInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code sierradb cluster resize}: changes the number of nodes in a running cluster. */
@Command(
        name = "resize",
        description = {
            "Change the number of nodes in a running cluster.",
            "The partitions move to nodes 0 to N - 1 as soon as all of those nodes are up. Running"
                    + " nodes need no restart.",
            "After the first resize, --node-count applies only to a node that has not joined the"
                    + " cluster yet. To change the number of nodes again, run another resize."
        },
        exitCodeList = {
            "0:All nodes that are up have accepted the new size.",
            "1:The command failed.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb cluster resize 5",
            "  sierradb cluster resize 3 --address 10.0.0.1:9090",
            "  sierradb cluster status --watch"
        })
final class ResizeCommand extends RemoteCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Parameters(paramLabel = "N", description = "New number of nodes, at least 2.")
    private int nodes;

    @Override
    public Integer call() {
        try {
            ServerInfo.ask(server(), TIMEOUT, "ERESIZE", "" + nodes);
            Optional<ClusterStatus> status =
                    ClusterInfo.parse(ServerInfo.section(server(), "cluster", TIMEOUT));
            out().printf(
                            "resizing the cluster to %d nodes%s%n",
                            nodes, status.map(this::nextStep).orElse(""));
            out().flush();
            return 0;
        } catch (IOException e) {
            String error = String.valueOf(e.getMessage());
            throw e instanceof RespValue.RefusedException && error.startsWith("ERR ")
                    ? new CommandFailedException(reasonOf(error), e)
                    : server().failure(e);
        }
    }

    /** Returns the message for an error reply, without the error code. */
    private String reasonOf(String error) {
        return error.startsWith("ERR unknown command")
                ? "the server at %s is too old to support this command: upgrade all nodes first"
                        .formatted(server())
                : error.substring(error.indexOf(' ') + 1);
    }

    private String nextStep(ClusterStatus status) {
        List<Integer> up = status.nodes().stream().filter(Member::isUp).map(Member::index).toList();
        List<Integer> missing =
                IntStream.range(0, nodes).filter(node -> !up.contains(node)).boxed().toList();
        if (!missing.isEmpty()) {
            return ": start node %s with --node-count %d".formatted(join(missing), nodes);
        }
        List<Integer> leaving = up.stream().filter(node -> node >= nodes).toList();
        return leaving.isEmpty()
                ? ""
                : ": stop node %s when `sierradb cluster status` reports that it can be stopped"
                        .formatted(join(leaving));
    }

    private static String join(Collection<Integer> indexes) {
        return indexes.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
