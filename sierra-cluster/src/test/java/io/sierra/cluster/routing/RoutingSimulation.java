package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;

/**
 * Simulates three routers that append to one partition while leaders change and messages are lost,
 * duplicated and reordered. The log is one list, whose uncommitted tail a failover may drop.
 */
final class RoutingSimulation {
    private static final int PARTITION = 1;

    private final Random random;
    private final List<RouterTestNode> nodes =
            List.of(new RouterTestNode(0), new RouterTestNode(1), new RouterTestNode(2));
    private final List<TestClient> clients =
            List.of(new TestClient(), new TestClient(), new TestClient());

    /** Each client's requests, in submission order. */
    private final List<List<AppendRequest>> requests =
            List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());

    private final List<EventId> log = new ArrayList<>();
    private final Deque<Uncommitted> unconfirmed = new ArrayDeque<>();
    private int committedEnd;
    private int leader = LeaderLookup.NONE;
    private boolean isHealed;

    private record Uncommitted(AppendRequest request, int sequence) {}

    RoutingSimulation(long seed) {
        random = new Random(seed);
    }

    void run(int steps) {
        for (int i = 0; i < steps; i++) {
            RouterTestNode node = nodes.get(random.nextInt(nodes.size()));
            int dice = random.nextInt(1000);
            if (dice < 200) {
                offer(node);
            } else if (dice < 600) {
                deliverAny(node);
            } else if (dice < 800) {
                processNext(node);
            } else if (dice < 900) {
                commit();
            } else if (dice < 960) {
                node.pass(Duration.ofMillis(random.nextInt(100)));
            } else if (dice < 990) {
                node.setLeader(PARTITION, leader);
            } else if (dice < 993) {
                changeLeader(random.nextInt(-1, nodes.size()));
            } else if (dice < 997) {
                node.rejection = node.rejection == null ? new Failure.MailboxFull(0) : null;
            } else {
                node.router.onNodeDown(random.nextInt(nodes.size()));
            }
        }
        heal();
        check();
    }

    private void offer(RouterTestNode node) {
        EventId id = new EventId(random.nextLong(), random.nextLong());
        AppendRequest request = TestClient.append(PARTITION, id, clients.get(node.index));
        assertThat(node.router.offer(request)).isNull();
        requests.get(node.index).add(request);
    }

    /** Usually delivers a node's oldest message; sometimes reorders, drops or duplicates it. */
    private void deliverAny(RouterTestNode from) {
        int skipped = random.nextInt(10) == 0 ? random.nextInt(from.sent.size() + 1) : 0;
        for (int i = 0; i < skipped; i++) {
            from.sent.add(from.sent.remove());
        }
        RouterTestNode.Sent next = from.sent.poll();
        if (next != null && random.nextInt(50) != 0) {
            nodes.get(next.to()).router.onMessage(from.index, next.message());
            if (random.nextInt(50) == 0) {
                from.sent.add(next);
            }
        }
    }

    private void processNext(RouterTestNode node) {
        AppendRequest request = node.accepted.peek();
        if (request == null) {
            return;
        }
        if (node.index != leader || RoutedAppend.isBehindPendingRetry(request) || defersAppend()) {
            node.reject(new Failure.NoLeader(PARTITION));
            return;
        }
        node.accepted.remove();
        EventId id = idOf(request);
        int sequence = log.indexOf(id);
        if (sequence < 0) {
            sequence = log.size();
            log.add(id);
        }
        unconfirmed.add(new Uncommitted(request, sequence));
    }

    /** Returns true if the leader defers an append to its successor, as with a full disk. */
    private boolean defersAppend() {
        return !isHealed && random.nextInt(200) == 0;
    }

    private static EventId idOf(AppendRequest request) {
        return Objects.requireNonNull(request.events().getFirst().id());
    }

    private void processAll(RouterTestNode node) {
        while (!node.accepted.isEmpty()) {
            processNext(node);
        }
    }

    private void commit() {
        committedEnd = log.size();
        for (Uncommitted next = unconfirmed.poll(); next != null; next = unconfirmed.poll()) {
            RouterTestNode.answer(
                    next.request(), RouterTestNode.appended(next.request(), next.sequence()));
        }
    }

    private void changeLeader(int newLeader) {
        if (leader != LeaderLookup.NONE) {
            RouterTestNode old = nodes.get(leader);
            leader = LeaderLookup.NONE;
            for (Uncommitted next = unconfirmed.poll(); next != null; next = unconfirmed.poll()) {
                old.accepted.addFirst(next.request());
                old.reject(new Failure.OutcomeUnknown(PARTITION));
            }
        }
        log.subList(random.nextInt(committedEnd, log.size() + 1), log.size()).clear();
        committedEnd = log.size();
        leader = newLeader;
    }

    private void heal() {
        isHealed = true;
        changeLeader(0);
        nodes.forEach(node -> node.rejection = null);
        nodes.forEach(node -> node.setLeader(PARTITION, leader));
        for (int round = 0; round < 200; round++) {
            for (RouterTestNode node : nodes) {
                nodes.forEach(node::deliverTo);
                processAll(node);
                commit();
                node.pass(Duration.ofMillis(20));
            }
        }
    }

    private void check() {
        assertThat(new HashSet<>(log)).as("events, each once").hasSameSizeAs(log);
        for (int i = 0; i < clients.size(); i++) {
            long last = -1;
            for (AppendRequest request : requests.get(i)) {
                AppendResult result = clients.get(i).answerTo(request);
                assertThat(result).as("answer").isNotNull();
                if (result instanceof Refused(Failure failure) && !failure.isOutcomeUnknown()) {
                    assertThat(log)
                            .as("events, but not the refused one")
                            .doesNotContain(idOf(request));
                }
                if (result instanceof AppendResult.Appended appended) {
                    long sequence = appended.firstPartitionSequence();
                    assertThat(log.get((int) sequence))
                            .isEqualTo(appended.events().getFirst().id());
                    assertThat(sequence).as("place in the client's order").isGreaterThan(last);
                    last = sequence;
                }
            }
        }
    }

    long appended() {
        return log.size();
    }
}
