package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Runs two pollers that often change nodes, and a subscriber, through an outage of some streams. No
 * member fails, so each event must succeed exactly once, in stream order.
 */
final class OutageScenario {
    private static final int HEALTHY_STREAMS = 10;
    private static final int APPEND_ROUNDS = 40;
    private static final int MAX_BUSY_ROUNDS_WITHOUT_PROGRESS = 200;
    private static final int MAX_RETAINED_BYTES = 256 << 10;

    private final List<FeedClient> nodes;
    private FeedClient subscriber;
    private final Random random;
    private final String group;
    private final Map<String, Long> appended = new HashMap<>();
    private final Map<String, Long> handled = new HashMap<>();
    private final Map<String, Long> skippedThrough = new HashMap<>();
    private final List<Poller> pollers = List.of(new Poller("a"), new Poller("b"));
    private String subscription = "";
    private boolean isOutage = true;
    private int deliveries;
    private int successes;

    /** True in a cluster with release 0.6.0, which ignores the acknowledgement of a newer retry. */
    boolean allowsRepeats;

    /** True if the member timeout is so short that the subscriber can exceed it under load. */
    boolean allowsTimeouts;

    /** Whether an acknowledgement has found that the subscription has ended. */
    private boolean hasEnded;

    /** The subscriber must be connected to the first node. */
    OutageScenario(List<FeedClient> nodes, FeedClient subscriber, long seed) {
        this.nodes = nodes;
        this.subscriber = subscriber;
        this.random = new Random(seed);
        this.group = "outage" + seed + "-";
    }

    /** Joins the members, and waits until no partition will move. */
    void join() throws IOException {

        subscribe();
        while (!round()) {
            assertThat(deliveries).isZero();
        }
    }

    void resubscribe(FeedClient connection) throws IOException {
        subscriber.close();
        subscriber = connection;
        subscribe();
    }

    private void subscribe() throws IOException {
        skippedThrough.clear();
        hasEnded = false;
        subscription =
                subscriber
                        .run(
                                "EPSUB",
                                "*",
                                "FROM",
                                0,
                                "WINDOW",
                                8,
                                "WITH",
                                "STREAMPREFIX",
                                group,
                                "GROUP",
                                group)
                        .text();
    }

    /** Appends events, and works until the healthy streams are complete. */
    void fail(int brokenStreams) throws IOException {
        for (int i = 0; i < brokenStreams; i++) {
            append("broken" + i);
            if (i % 5 == 0) {
                append("healthy" + random.nextInt(HEALTHY_STREAMS));
            }
        }
        for (int i = 0; i < APPEND_ROUNDS; i++) {
            append("broken" + random.nextInt(3));
            append("healthy" + random.nextInt(HEALTHY_STREAMS));
            append("healthy0");
            round();
        }
        workUntilHandled("healthy");
    }

    void requireBoundedStorage() throws Exception {
        RealCluster.await(
                "superseded retry records are removed", () -> retainedBytes() < MAX_RETAINED_BYTES);
    }

    void recover() throws IOException {
        isOutage = false;
        workUntilHandled("");
        round();
        assertThat(hasEnded).as("the subscription has ended without a reason").isFalse();
        assertThat(handled).isEqualTo(appended);
    }

    private long retainedBytes() {
        try {
            return nodes
                    .getFirst()
                    .run("ESCAN", "$group-" + group, "-", "+", "COUNT", 10_000)
                    .events()
                    .stream()
                    .mapToLong(event -> event.get("payload").text().length())
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Some streams have a partition key that their id does not determine. */
    private void append(String name) throws IOException {
        if (name.endsWith("1")) {
            nodes.getFirst()
                    .run(
                            "EAPPEND",
                            group + name,
                            "E",
                            "PARTITION_KEY",
                            UUID.nameUUIDFromBytes(name.getBytes(UTF_8)));
        } else {
            nodes.getFirst().append(group + name, "E");
        }
        appended.merge(group + name, 1L, Long::sum);
    }

    private void workUntilHandled(String prefix) throws IOException {
        int stalled = 0;
        while (appended.entrySet().stream()
                .anyMatch(each ->
                        each.getKey().startsWith(group + prefix)
                                && !each.getValue().equals(handled.get(each.getKey())))) {
            deliveries = 0;
            successes = 0;
            round();
            stalled = successes > 0 ? 0 : stalled + Integer.signum(deliveries);
            assertThat(stalled)
                    .as("%s rounds in which only failing streams were delivered", group)
                    .isLessThan(MAX_BUSY_ROUNDS_WITHOUT_PROGRESS);
        }
    }

    /** Returns true if the pollers are caught up. */
    private boolean round() throws IOException {
        boolean isCaughtUp = true;
        for (Poller poller : pollers) {
            isCaughtUp &= poller.poll();
        }
        subscriber.send("PING");
        List<List<RespReply>> pushes = new ArrayList<>();
        for (RespReply push = subscriber.receive();
                push.type() == '>';
                push = subscriber.receive()) {
            pushes.add(push.elements());
        }
        for (List<RespReply> push : pushes) {
            if (push.getFirst().text().equals("error")) {
                assertThat(allowsTimeouts).as("%s", push).isTrue();
                assertThat(push.getLast().text()).startsWith("TIMEOUT ");
                subscribe();
            } else if (push.getFirst().text().equals("message") && !hasEnded) {
                onPush(
                        push.get(2).number(),
                        push.get(3).get("stream_id").text(),
                        push.get(3).get("stream_version").number());
            }
        }
        return isCaughtUp;
    }

    private void onPush(long cursor, String stream, long version) throws IOException {
        if (cursor <= skippedThrough.getOrDefault(stream, -1L) || handle(stream, version)) {
            var _ = acknowledge(cursor);
        } else {
            RespReply reply = acknowledge(cursor, "REJECT", "down", "DELAY", random.nextInt(20));
            if (!hasEnded) {
                skippedThrough.put(stream, reply.number());
            }
        }
    }

    /** If the subscription has ended, a later round checks the reason in the error push. */
    private RespReply acknowledge(long cursor, Object... options) throws IOException {
        Stream<Object> command = Stream.of("EACK", subscription, cursor);
        RespReply reply =
                nodes.getFirst().call(Stream.concat(command, Stream.of(options)).toArray());
        hasEnded = allowsTimeouts && reply.isError() && reply.text().startsWith("NOTFOUND ");
        assertThat(reply.isError() && !hasEnded).as("%s", reply).isFalse();
        return reply;
    }

    private boolean handle(String stream, long version) {
        deliveries++;
        long expected = handled.getOrDefault(stream, 0L);
        assertThat(version)
                .as("the next version of %s", stream)
                .isBetween(allowsRepeats ? 0 : expected, expected);
        if ((isOutage && stream.contains("broken")) || random.nextInt(10) == 0) {
            return false;
        }
        successes += version == expected ? 1 : 0;
        handled.merge(stream, version + 1, Math::max);
        return true;
    }

    private final class Poller {
        private final String name;
        private final List<Object> rejections = new ArrayList<>();
        private String token = "";
        private int node;

        Poller(String name) {
            this.name = name;
        }

        boolean poll() throws IOException {
            node = random.nextInt(4) == 0 ? random.nextInt(nodes.size()) : node;
            Stream<Object> command =
                    Stream.of(
                            "EFEED",
                            "GROUP",
                            group,
                            name,
                            "ACK",
                            token,
                            "STREAMPREFIX",
                            group,
                            "COUNT",
                            1 + random.nextInt(30),
                            "BLOCK",
                            2,
                            "FORMAT",
                            "JSON");
            RespReply reply =
                    nodes.get(node).call(Stream.concat(command, rejections.stream()).toArray());
            if (reply.isError()) {
                assertThat(reply.text()).matches("(TRYAGAIN|CLUSTERDOWN|TIMEOUT) .*");
                allowsRepeats |= !appended.isEmpty(); // a node has failed the member
                return false;
            }
            Page page = FeedClient.pageOf(reply);
            token = page.token();
            rejections.clear();
            Set<String> failed = new HashSet<>();
            for (JsonNode event : page.events()) {
                String stream = event.get("stream_id").asText();
                if (!failed.contains(stream)
                        && !handle(stream, event.get("stream_version").asLong())) {
                    failed.add(stream);
                    Collections.addAll(
                            rejections,
                            "REJECT",
                            event.get("partition_id"),
                            event.get("partition_sequence"),
                            "down",
                            "DELAY",
                            random.nextInt(20));
                }
            }
            return page.isCaughtUp();
        }
    }
}
