package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Failed;
import io.sierra.client.resp.RespValue.Push;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group with one member per node. A member rejoins at the next node if its node is down
 * or does not support groups. Together the members must receive every event at least once, in order
 * within each partition.
 */
final class ConsumerGroupWorkload implements AutoCloseable {
    private static final String NAME = "workers";
    private static final int WINDOW = 100;
    private static final int HEARTBEAT_MILLIS = 1_000;
    private static final int TIMEOUT_MILLIS = 15_000;
    private static final int RETRY_DELAY_MILLIS = 300;
    private static final int WAIT_TIMEOUT_SECONDS = 120;

    private final List<InetSocketAddress> nodes;
    private final List<Thread> members = new ArrayList<>();
    private final Set<UUID> done = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;
    private volatile String lastRejection = "nothing";
    private volatile @Nullable RuntimeException failure;

    ConsumerGroupWorkload(List<InetSocketAddress> nodes) {
        this.nodes = nodes;
        for (int i = 0; i < nodes.size(); i++) {
            int first = i;
            members.add(Thread.ofVirtual().start(() -> work(first)));
        }
    }

    private void work(int firstNode) {
        try {
            for (int i = firstNode; !closed; i++) {
                try (ScenarioConnection server =
                        new ScenarioConnection(nodes.get(i % nodes.size()), TIMEOUT_MILLIS)) {
                    receive(server);
                } catch (IOException e) {
                    lastRejection = e.toString();
                    TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    private void receive(ScenarioConnection server) throws IOException {
        List<Object> words = new ArrayList<>(List.of("EPSUB", "*", "FROM", 0, "WINDOW", WINDOW));
        words.addAll(List.of("WITH", "GROUP", NAME, "HEARTBEAT", HEARTBEAT_MILLIS));
        server.sendOnly(words.toArray());
        Map<Integer, Long> lastSequences = new HashMap<>();
        while (!closed) {
            RespValue value = server.next();
            if (value instanceof Failed(String message)) {
                throw new IOException(message);
            }
            if (value instanceof Push(List<RespValue> elements)) {
                switch (elements.getFirst().toString()) {
                    case "message" -> {
                        accept(StoredEvent.of(elements.get(3)), lastSequences);
                        server.sendOnly("EACK", elements.get(1), elements.get(2).asNumber());
                    }
                    case "assigned" -> lastSequences.clear();
                    case "error" -> throw new IOException(elements.toString());
                    default -> {}
                }
            }
        }
    }

    private void accept(StoredEvent event, Map<Integer, Long> lastSequences) {
        Long last = lastSequences.put(event.partitionId(), event.partitionSequence());
        require(
                last == null || last < event.partitionSequence(),
                "a member of a group got %s after sequence %s",
                event,
                last);
        done.add(event.id());
    }

    /**
     * Waits until the members have received all acknowledged events, then deletes the group so that
     * it writes no more checkpoints. No writer may be running.
     */
    void finish(AppendLedger ledger) throws IOException, InterruptedException {
        List<AppendAttempt> missing = new ArrayList<>(ledger.with(Outcome.STORED));
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> {
                    missing.removeIf(this::isDone);
                    return missing.isEmpty() || failure != null;
                },
                () ->
                        "the group, whose last error was %s, has not got %d appends such as %s"
                                .formatted(lastRejection, missing.size(), missing.getFirst()));
        close();
        for (Thread member : members) {
            member.join();
        }
        RuntimeException failed = failure;
        if (failed != null) {
            throw failed;
        }
        delete();
    }

    private boolean isDone(AppendAttempt attempt) {
        return attempt.events().stream().allMatch(event -> done.contains(event.id()));
    }

    private void delete() throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        try (ScenarioConnection server = new ScenarioConnection(nodes.getFirst())) {
            while (server.call("EGROUP", NAME, "DELETE") instanceof Failed rejection
                    && !rejection.code().equals("NOTFOUND")) {
                require(
                        !deadline.isExpired(),
                        "a group whose members have left cannot be deleted: %s",
                        rejection.message());
                TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
            }
        }
    }

    /** Returns the number of distinct events that the members have received. */
    int events() {
        return done.size();
    }

    /** Makes each member stop at its next event or heartbeat. */
    @Override
    public void close() {
        closed = true;
    }
}
