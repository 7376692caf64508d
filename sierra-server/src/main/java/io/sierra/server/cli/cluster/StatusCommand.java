package io.sierra.server.cli.cluster;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.RemoteCommand;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.Lag;
import io.sierra.server.info.NextRestart;
import io.sierra.server.retention.internal.ClockWarning;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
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
            "1:A partition has no leader, or the server does not respond. With --wait: a restart is"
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
final class StatusCommand extends RemoteCommand {
    private static final long PAUSE_MILLIS = 1_000;
    private static final int USUAL_WAIT_SECONDS = 600;
    private static final int EXIT_UNKNOWN = 3;

    /** Number of looks at a lag, which nodes update once a second. */
    private static final int LOOKS = 5;

    private static final long LOOK_MILLIS = 400;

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
            fallbackValue = "" + USUAL_WAIT_SECONDS,
            description =
                    "Wait at most SECONDS until it is safe to restart the next node. 0 checks once."
                            + " Without a value: ${FALLBACK-VALUE}.")
    private @Nullable Integer waitSeconds;

    @Override
    public Integer call() throws JsonProcessingException, InterruptedException {
        if (watch && json) {
            throw wrongUsage("--watch cannot be combined with --json");
        }
        Inquiry inquiry = new Inquiry(server());
        if (waitSeconds != null) {
            if (watch || json) {
                throw wrongUsage("--wait cannot be combined with --watch or --json");
            }
            if (waitSeconds < 0) {
                throw wrongUsage("--wait must be 0 seconds or more, not " + waitSeconds);
            }
            int exitCode = await(inquiry, TimeUnit.SECONDS.toNanos(waitSeconds));
            warnOfPasswords(inquiry);
            return exitCode;
        }
        Optional<ClusterStatus> answer = ask(inquiry);
        if (answer.isEmpty()) {
            out().println(json ? "{}" : alone());
            out().flush();
            // Programs recognize a single server by the empty JSON object.
            PrintWriter warnings = json ? err() : out();
            inquiry.clockJumps()
                    .values()
                    .forEach(millis -> warnings.println(ClockWarning.of("this server", millis)));
            warnings.flush();
            return 0;
        }
        ClusterStatus status = answer.get();
        List<ClusterStatus> answers = inquiry.withOthers(status);
        if (json) {
            printJson(answers, inquiry, nextRestart(inquiry, answers));
            warnOfPasswords(inquiry);
        } else {
            print(inquiry, answers);
        }
        out().flush();
        return watch ? watch(inquiry, answers) : new ClusterHealth(status).isServing() ? 0 : 1;
    }

    /** Warns on standard error, for the modes whose output programs read. */
    private void warnOfPasswords(Inquiry inquiry) {
        inquiry.passwordWarning().ifPresent(err()::println);
        err().flush();
    }

    private String alone() {
        return "the server at " + server() + " is not part of a cluster: node.count is 1";
    }

    private void print(Inquiry inquiry, List<ClusterStatus> answers) throws InterruptedException {
        SpareNodes spare = SpareNodes.of(answers.getFirst(), server());
        long nowMillis = System.currentTimeMillis();
        new StatusReport(answers.getFirst(), answers, spare, inquiry::contactOf, nowMillis)
                .print(out());
        inquiry.clockJumps()
                .forEach((node, millis) ->
                        out().printf("%n%s%n", ClockWarning.of("node " + node, millis)));
        inquiry.passwordWarning().ifPresent(warning -> out().printf("%n%s%n", warning));
        if (!inquiry.archives().isEmpty()) {
            out().println();
            inquiry.archives()
                    .forEach((node, use) -> out().printf("node %d has %s%n", node, use.describe()));
        }
        out().flush();
        out().printf("%n%s%n", nextRestart(inquiry, answers));
    }

    /** Repeats the report. While the node that it asks restarts, it asks others. */
    private int watch(Inquiry inquiry, List<ClusterStatus> first) throws InterruptedException {
        List<ClusterStatus> answers = first;
        while (!isSettled(answers)) {
            Thread.sleep(PAUSE_MILLIS);
            Optional<ClusterStatus> status = inquiry.askAny(answers.getFirst());
            beginScreen();
            if (status.isPresent()) {
                answers = inquiry.withOthers(status.get());
                print(inquiry, answers);
            } else {
                out().println("no node responds");
            }
            out().flush();
        }
        return 0;
    }

    /** Whether all nodes see a settled cluster: some may not have the latest news yet. */
    private static boolean isSettled(List<ClusterStatus> answers) {
        return answers.stream().allMatch(answer -> new ClusterHealth(answer).isSettled());
    }

    /** Waits for the next restart and returns the exit code; prints each new obstacle. */
    private int await(Inquiry inquiry, long nanos) throws InterruptedException {
        long start = System.nanoTime();
        String said = "";
        while (true) {
            NextRestart next = nextRestart(inquiry);
            if (!next.toString().equals(said)) {
                said = next.toString();
                out().println(said);
                out().flush();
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
                    if (System.nanoTime() - start >= nanos) {
                        return 1;
                    }
                }
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    /** Asks for the next restart. The node that is asked may be the one that is restarting. */
    private NextRestart nextRestart(Inquiry inquiry) throws InterruptedException {
        try {
            Optional<ClusterStatus> status = inquiry.ask();
            return status.isPresent()
                    ? nextRestart(inquiry, inquiry.withOthers(status.get()))
                    : new NextRestart(NextRestart.Answer.INTERRUPTS, alone());
        } catch (RespValue.RefusedException e) {
            throw failure(e);
        } catch (IOException e) {
            return new NextRestart(NextRestart.Answer.WAIT, "no response from " + server());
        }
    }

    /** Looks again if a node lags, since it may be about to catch up. */
    private static NextRestart nextRestart(Inquiry inquiry, List<ClusterStatus> answers)
            throws InterruptedException {
        NextRestart next = inquiry.nextRestart(answers, answers);
        for (int look = 0; look < LOOKS && next.answer() == NextRestart.Answer.LAGS; look++) {
            Thread.sleep(LOOK_MILLIS);
            Optional<ClusterStatus> status = inquiry.askAny(answers.getFirst());
            if (status.isPresent()) {
                List<ClusterStatus> now = inquiry.withOthers(status.get());
                next = inquiry.nextRestart(answers, now);
            }
        }
        return next;
    }

    private Optional<ClusterStatus> ask(Inquiry inquiry) {
        try {
            return inquiry.ask();
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private CommandFailedException failure(IOException e) {
        return server().failure(e);
    }

    private void printJson(List<ClusterStatus> answers, Inquiry inquiry, NextRestart next)
            throws JsonProcessingException {
        JsonMapper mapper = JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();
        ObjectNode report = mapper.valueToTree(answers.getFirst());
        report.set("lagByNode", mapper.valueToTree(Lag.of(answers)));
        report.remove("conflicts"); // conflicts of one node
        report.set(
                "conflictsByNode",
                mapper.valueToTree(
                        answers.stream()
                                .collect(
                                        Collectors.toMap(
                                                ClusterStatus::nodeIndex,
                                                ClusterStatus::conflicts))));
        if (!inquiry.archives().isEmpty()) {
            report.set("archiveByNode", mapper.valueToTree(inquiry.archives()));
        }
        if (!inquiry.clockJumps().isEmpty()) {
            report.set("clockJumpMillisByNode", mapper.valueToTree(inquiry.clockJumps()));
        }
        report.put("restart", next.answer().word());
        report.put("restartReason", next.reason());
        out().println(mapper.writeValueAsString(report));
    }
}
