package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.erase.Tombstone;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/** A client connection with the commands and waits that the retention tests share. */
record RetentionTestClient(RespClient client) implements AutoCloseable {
    private static String[] words(String command) {
        return new String(command.getBytes(UTF_8), ISO_8859_1).split(" ", -1);
    }

    RespReply call(String command) {
        try {
            return RespReply.parse(client.call(words(command)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    RespReply ok(String command) {
        RespReply reply = call(command);
        assertThat(reply.isError()).as("%s: %s", command, reply.text()).isFalse();
        return reply;
    }

    String error(String command) {
        RespReply reply = call(command);
        assertThat(reply.isError()).as(command).isTrue();
        return new String(reply.text().getBytes(ISO_8859_1), UTF_8);
    }

    void repeat(int times, String command) throws IOException {
        client.sendRaw(RespClient.request(words(command)).repeat(times));
        for (int i = 0; i < times; i++) {
            assertThat(client.readFrame()).doesNotStartWith("-");
        }
    }

    void append(String stream, int events) throws IOException {
        repeat(events, "EAPPEND " + stream + " Measured PAYLOAD 21.5");
    }

    /** Returns the version of a stream's oldest event, or -1 if the stream is empty. */
    long first(String stream) {
        return firstOf("ESCAN " + stream + " - + COUNT 1");
    }

    long firstOf(String scan) {
        List<RespReply> events = ok(scan).events();
        return events.isEmpty() ? -1 : events.getFirst().get("stream_version").number();
    }

    void awaitFirst(String stream, long version) throws InterruptedException {
        RealCluster.await(stream + " begins at " + version, () -> first(stream) == version);
    }

    /** Crashes members of group {@code g} on a {@code Poison} event until the event is parked. */
    void park(Callable<RespClient> connector) throws Exception {
        while (!hasParkedStream()) {
            try (RetentionTestClient member = new RetentionTestClient(connector.call())) {
                member.join("Poison");
                member.nextEvent();
            }
            RealCluster.await("it has left", () -> group().get("members").elements().isEmpty());
            ok("EGROUP g MAXDELIVERIES 2 BACKOFF 0");
        }
    }

    private boolean hasParkedStream() {
        return ok("ESUBS GROUPS").elements().stream()
                .anyMatch(group -> group.map().containsKey("set_aside"));
    }

    private RespReply group() {
        return ok("ESUBS GROUPS").elements().getFirst();
    }

    /** Joins group {@code g}, filtered by event name; returns the subscription id. */
    String join(String eventName) {
        ok("HELLO 3");
        return ok("EPSUB * FROM 0 WITH GROUP g NAMES 1 " + eventName).string();
    }

    List<RespReply> nextEvent() throws IOException {
        List<RespReply> push = RespReply.read(client).elements();
        return push.getFirst().string().equals("message") ? push : nextEvent();
    }

    /** Returns the payloads of the tombstones with this event name, from all partitions. */
    List<String> tombstones(String name, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(id ->
                        ok(
                                "ESCAN $erased - + COUNT 1000 PARTITION_KEY "
                                        + Tombstone.partitionKeyOf(id)))
                .flatMap(page -> page.events().stream())
                .filter(event -> event.get("event_name").text().equals(name))
                .map(event -> event.get("payload").text())
                .toList();
    }

    long expiredCount(int rule) {
        return ok("ERETAIN").elements().get(rule).get("gone").number();
    }

    /** Advances the clock by whole days, in steps too small to count as clock jumps. */
    static void passDays(int days, ShiftedClock clock, Node node) throws IOException {
        for (int i = 0; i < 2 * days; i++) {
            var _ = ages(node).checkClockAndRollSegments();
            clock.shift(Duration.ofHours(12));
        }
        var _ = ages(node).checkClockAndRollSegments();
    }

    /** Advances the clock by a day, and waits until the stream's open segment is sealed. */
    void endDay(String stream, ShiftedClock clock, Node node) throws Exception {
        int bucket = bucketOf(stream, node);
        int before = segments(bucket, node);
        passDays(1, clock, node);
        RealCluster.await("a segment ends", () -> segments(bucket, node) > before);
        // A later jump then leaves the new segment's age trusted.
        var _ = ages(node).checkClockAndRollSegments();
    }

    static int partitionOf(String stream, Node node) {
        return node.partitioning().partitionOf(node.keyRule().keyOf(StreamId.of(stream)));
    }

    static int bucketOf(String stream, Node node) {
        return node.partitioning().bucketOf(partitionOf(stream, node));
    }

    static int segments(int bucket, Node node) {
        return node.storeStatus().summary().buckets().get(bucket).segments();
    }

    static SegmentAges ages(Node node) {
        return Objects.requireNonNull(node.storeStatus().segmentAges());
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
