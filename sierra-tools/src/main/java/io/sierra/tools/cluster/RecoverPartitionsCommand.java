package io.sierra.tools.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.ConfirmationPrompt;
import io.sierra.tools.remote.AbstractRemoteCommand;
import io.sierra.tools.remote.ServerQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb cluster recover-partitions}: prints a recovery plan, and applies the plan. */
@Command(
        name = "recover-partitions",
        description = {
            "Use all surviving, running nodes to recover the partitions without a quorum.",
            "Each such partition continues from its most complete copy on any running node."
                    + " Partitions with a quorum are unchanged. The command first prints what each"
                    + " partition keeps and may lose, and asks for confirmation.",
            "Start all surviving nodes with their data. Start each node whose disk is lost with an"
                    + " empty data directory, or list the node in --lost."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, a partition is blocked, or you did not confirm.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb cluster recover-partitions --dry-run",
            "  sierradb cluster recover-partitions --lost 3,4 --address 10.0.0.1:9090"
        })
final class RecoverPartitionsCommand extends AbstractRemoteCommand {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    static final String ERASURES_AND_BACKUPS =
            """
            A recovery can undo acknowledged erasures, so that erased data is readable again.
            A backup may have the lost events. To compare, first restore a copy:
              sierradb restore TARGET --drill --dir DIRECTORY
            Such a backup stops after the recovery, until you take its target over:
              sierradb backup TARGET --address HOST:PORT --take-over
            The takeover lists the erasures to repeat. Also repeat all erasures that no backup has.
            Backups with --dir need a new target instead, and list no erasures.
            A store that was restored with --as-it-was also needs a new target.\
            """;

    @Option(
            names = "--lost",
            split = ",",
            paramLabel = "INDEX",
            description = "Nodes that are down and whose disks are permanently lost.")
    private List<Integer> lost = new ArrayList<>();

    @Option(names = "--dry-run", description = "Print the plan, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    private record Outcome(long partitionId, String action, String detail) {}

    @Override
    public Integer call() throws IOException {
        List<Outcome> plan = send("PLAN");
        print(plan);
        if (count(plan, "recover") > 0) {
            out().println(ERASURES_AND_BACKUPS);
        }
        boolean isWanted = !dryRun && count(plan, "recover") > 0;
        if (!isWanted || !(yes || ConfirmationPrompt.ask(RecoverCommand.LOST_DISKS, out()))) {
            out().println("nothing was changed");
            return isWanted || count(plan, "blocked") > 0 ? 1 : 0;
        }
        List<Outcome> result = send("APPLY");
        if (!result.equals(plan)) {
            out().println("the cluster has changed since the plan was printed; the result is:");
            print(result);
        }
        out().printf(
                        "recovered %d partitions: %sfollow the copying with `sierradb cluster"
                                + " status --watch`%n",
                        count(result, "recover"),
                        lost.isEmpty()
                                ? ""
                                : "start node %s with an empty data directory, and "
                                        .formatted(StatusReport.indexes(lost)));
        return count(result, "blocked") > 0 ? 1 : 0;
    }

    private void print(List<Outcome> outcomes) {
        out().printf(
                        "%d of %d partitions have a quorum and keep all their events%n",
                        count(outcomes, "unchanged"), outcomes.size());
        for (Outcome outcome : outcomes) {
            if (!outcome.action.equals("unchanged")) {
                out().printf(
                                "partition %d %s%s%n",
                                outcome.partitionId,
                                outcome.action.equals("blocked") ? "is blocked: " : "",
                                outcome.detail);
            }
        }
    }

    private static long count(List<Outcome> outcomes, String action) {
        return outcomes.stream().filter(outcome -> outcome.action.equals(action)).count();
    }

    private List<Outcome> send(String mode) {
        Object[] command =
                Stream.concat(Stream.of("ERECOVER", mode), lost.stream().map(String::valueOf))
                        .toArray();
        try {
            List<Outcome> outcomes = new ArrayList<>();
            for (RespValue value : ServerQuery.list(server(), TIMEOUT, command)) {
                RespValue.Dictionary fields = value.asDictionary();
                outcomes.add(
                        new Outcome(
                                fields.number("partition_id"),
                                fields.text("action"),
                                fields.text("detail")));
            }
            return outcomes;
        } catch (IOException e) {
            throw ClusterRequestFailure.of(server(), e);
        }
    }
}
