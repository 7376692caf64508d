package io.sierra.client.test.groups;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RespReply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;

/** The application's events and handler, and the checks that apply to every delivery. */
final class Model {
    static final String STREAM_PREFIX = "order-";

    /** Covers the checkpoint interval, and the time that a member has to hand partitions over. */
    private static final long RECOVERY_MILLIS = 6_000;

    static final int OUTAGE_STREAMS = 100;

    final Setup setup;
    final SharedLog log;
    final Map<String, List<TrackedEvent>> streams = new LinkedHashMap<>();
    final List<TrackedEvent> events = new ArrayList<>();
    final List<HoldTracker> holds = new ArrayList<>();

    /** The rejected streams that are not known to be parked. */
    final Set<String> possiblyDelayed = new HashSet<>();

    /** True once so many streams may have been delayed that the group stops parking. */
    boolean mayHaveSeenOutage;

    /** The outcome of an event without a script. */
    Outcome usualOutcome = Outcome.SUCCESS;

    private final BiConsumer<String, Object[]> trace;

    /** The name of the worker that is working on each stream. */
    private final Map<String, String> holders = new HashMap<>();

    private long recoveredMillis;

    Model(Setup setup, BiConsumer<String, Object[]> trace) {
        this.setup = setup;
        this.trace = trace;
        this.log = new SharedLog(setup.partitions());
    }

    void note(String format, Object... arguments) {
        trace.accept(format, arguments);
    }

    void append(int streamNumber, List<Outcome> script) {
        String name = STREAM_PREFIX + streamNumber;
        StreamId id = StreamId.of(name);
        byte[] empty = {};
        NewEvent placed =
                new NewEvent(
                        id,
                        "Placed".getBytes(StandardCharsets.UTF_8),
                        /* id= */ null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        empty,
                        empty);
        var appended =
                (AppendResult.Appended) log.append(id.defaultPartitionKey(), List.of(placed));
        List<TrackedEvent> stream = streams.computeIfAbsent(name, _ -> new ArrayList<>());
        TrackedEvent event =
                new TrackedEvent(
                        name,
                        stream.size(),
                        appended.partitionId(),
                        appended.firstPartitionSequence());
        event.script.addAll(script);
        stream.add(event);
        events.add(event);
        note("append %s %s", event, script);
    }

    TrackedEvent find(String stream, long version) {
        return Objects.requireNonNull(streams.get(stream)).get((int) version);
    }

    TrackedEvent find(Map<String, RespReply> fields) {
        return find(
                Objects.requireNonNull(fields.get("stream_id")).string(),
                Objects.requireNonNull(fields.get("stream_version")).number());
    }

    /** Records a fault of a process or connection, which permits redeliveries for some time. */
    void onFault(String description, long durationMillis) {
        note("FAULT: %s for %d ms", description, durationMillis);
        recoveredMillis =
                Math.max(
                        recoveredMillis,
                        System.currentTimeMillis()
                                + durationMillis
                                + setup.timeoutMillis()
                                + RECOVERY_MILLIS);
    }

    boolean isFaultlessSince(long millis) {
        return millis > recoveredMillis;
    }

    boolean isFaultless(TrackedEvent event) {
        return isFaultlessSince(event.appendedMillis);
    }

    /** Records the end of a connection on which any event may have been the only one in flight. */
    void onUnseenDelivery() {
        events.forEach(event -> event.possibleFailures++);
    }

    void onError(String client, RespReply error) {
        note("%s receives %s", client, error.text());
        Rule.NO_ERRORS.check(
                !isFaultlessSince(System.currentTimeMillis())
                        && error.text().matches("(LOST|TRYAGAIN|UNKNOWN|NOTFOUND|ACTORSTOPPED) .*"),
                client,
                "receives",
                error.text());
    }

    /** Checks an event that a worker receives, and gives the worker the event's stream. */
    Delivery deliver(String worker, TrackedEvent event) {
        holds.forEach(each -> each.check(worker, event));
        String holder = holders.put(event.stream, worker);
        if (isFaultless(event)) {
            Rule.ONE_MEMBER.check(
                    holder == null || holder.equals(worker),
                    worker,
                    "receives",
                    event,
                    "from a stream of",
                    holder);
            Rule.NO_REDELIVERY.check(
                    !event.isAcknowledged, worker, "receives the acknowledged", event);
            Rule.PARKING.check(!event.isParked, worker, "receives the parked", event);
        }
        return new Delivery(event);
    }

    /** Records that a worker has stopped working on its streams. */
    void onFinished(String worker) {
        holders.values().removeIf(worker::equals);
    }

    /** Runs the application's handler, which deletes some streams before it succeeds or fails. */
    void handle(Delivery delivery) {
        TrackedEvent event = delivery.event;
        Rule.STREAM_ORDER.check(
                event.version == 0 || find(event.stream, event.version - 1L).isDone,
                event,
                "overtakes its predecessor");
        if (event.sequence % 3 == 0) {
            note("%s is deleted", event.stream);
            log.trim(StreamId.of(event.stream));
        }
        delivery.end(event.script.isEmpty() ? usualOutcome : event.script.remove());
        if (delivery.outcome() != Outcome.SUCCESS) {
            possiblyDelayed.add(event.stream);
            mayHaveSeenOutage |=
                    delivery.outcome() == Outcome.FAILURE
                            && possiblyDelayed.size() >= OUTAGE_STREAMS;
        }
    }
}
