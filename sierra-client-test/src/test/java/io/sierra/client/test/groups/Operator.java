package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.server.testing.RespReply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Compares the output of {@code ESUBS} with the model, and retries or skips parked events. */
final class Operator {
    /** The time in which an append reaches every running node. */
    private static final long REPLICATION_MILLIS = 100;

    /** Each further failed stream adds only one event to the lag. */
    private static final int EXACT_LAG_STREAMS = 1_000;

    private final Model model;
    private final Cluster cluster;
    private final int maxDeliveries;
    private Connection connection;
    private Set<TrackedEvent> parked = new LinkedHashSet<>();

    Operator(Model model, Cluster cluster) {
        this.model = model;
        this.cluster = cluster;
        this.maxDeliveries = model.setup.maxDeliveries();
        this.connection = cluster.connect();
    }

    void createGroup() {
        var _ =
                call(
                        "EGROUP",
                        Setup.GROUP,
                        "MAXDELIVERIES",
                        maxDeliveries,
                        "BACKOFF",
                        model.setup.backoffMillis());
    }

    /** Checks the parked and delayed streams. */
    void inspectFailures() {
        long startMillis = System.currentTimeMillis();
        Set<TrackedEvent> nowParked = new LinkedHashSet<>();
        String cursor = "";
        do {
            RespReply page = call("ESUBS", "GROUP", Setup.GROUP, "AFTER", cursor, "COUNT", 1_000);
            for (RespReply entry : page.get("set_aside").elements()) {
                Map<String, RespReply> fields = entry.map();
                TrackedEvent event = model.find(fields);
                boolean isParked = !fields.containsKey("next_attempt");
                checkFailure(event, fields, isParked, startMillis);
                if (isParked) {
                    nowParked.add(event);
                    event.isParked = true;
                    model.possiblyDelayed.remove(event.stream);
                }
            }
            cursor = page.get("next").isNull() ? "" : page.get("next").string();
        } while (!cursor.isEmpty());
        model.note("the operator finds parked: %s", nowParked);
        for (TrackedEvent event : parked) {
            Rule.PARKING.check(nowParked.contains(event), event, "is no longer parked");
        }
        parked = nowParked;
    }

    private void checkFailure(
            TrackedEvent event, Map<String, RespReply> fields, boolean isParked, long startMillis) {
        RespReply reason = fields.get("reason");
        Rule.FREE_RELEASE.check(
                reason == null || !reason.string().equals(Outcome.RELEASE.name()),
                event,
                "has the reason of a release");

        RespReply count = fields.get("deliveries");
        long deliveries = count == null ? 0 : count.number();
        Rule counting = event.wasReleased ? Rule.FREE_RELEASE : Rule.ONLY_FAILURES_COUNT;
        counting.check(
                deliveries <= (long) event.possibleFailures + event.requestedWaits,
                event,
                "has too many deliveries:",
                deliveries);
        Rule.ONLY_FAILURES_COUNT.check(
                !isParked || event.mayBeParked(maxDeliveries),
                event,
                "is parked after",
                event.possibleFailures,
                "failures");

        if (model.isFaultless(event) && !event.wasResumed && event.confirmedMillis < startMillis) {
            counting.check(
                    deliveries >= event.confirmedRejections,
                    event,
                    "has too few deliveries:",
                    deliveries);
            boolean isAtLimit = maxDeliveries > 0 && event.confirmedFailures >= maxDeliveries;
            Rule.PARKING.check(
                    isParked || !isAtLimit || model.mayHaveSeenOutage,
                    event,
                    "is not parked at the limit");
        }
    }

    /** Returns the group's lag, which must include all unfinished events that are not parked. */
    long inspectLag() {
        long visibleMillis = System.currentTimeMillis() - REPLICATION_MILLIS;
        RespReply group = call("ESUBS", "GROUPS").elements().getFirst();
        long maxPerStream = model.streams.size() > EXACT_LAG_STREAMS ? 1 : Long.MAX_VALUE;
        long waiting = 0;
        for (List<TrackedEvent> stream : model.streams.values()) {
            if (stream.stream().noneMatch(event -> event.mayBeParked(maxDeliveries))) {
                waiting +=
                        stream.stream()
                                .filter(event ->
                                        !event.isDone && event.appendedMillis < visibleMillis)
                                .limit(maxPerStream)
                                .count();
            }
        }
        long lag = group.get("lag").number();
        Rule.VISIBLE_WORK.check(
                lag >= waiting, "the lag is", lag, "although", waiting, "events wait");
        return lag;
    }

    /** Retries or skips one parked event, if any is known. */
    void resumeOne() {
        if (parked.isEmpty()) {
            return;
        }
        TrackedEvent event = Choices.oneOf(List.copyOf(parked));
        onResumed(event);
        if (Choices.oneIn(3)) {
            model.note("the operator skips %s", event);
            event.isDone = true;
            var _ = call("EGROUP", Setup.GROUP, "SKIP", event.stream, "VERSION", event.version);
        } else {
            model.note("the operator retries %s", event);
            var _ = call("EGROUP", Setup.GROUP, "RETRY", event.stream);
        }
    }

    void retryAll() {
        model.note("the operator retries all streams");
        model.events.forEach(this::onResumed);
        var _ = call("EGROUP", Setup.GROUP, "RETRY");
    }

    private void onResumed(TrackedEvent event) {
        event.wasResumed = true;
        event.isParked = false;
        if (parked.remove(event)) {
            model.possiblyDelayed.add(event.stream);
        }
    }

    private RespReply call(Object... command) {
        if (!connection.isOpen() || Choices.oneIn(4)) {
            connection.close();
            connection = cluster.connect();
        }
        RespReply reply = connection.call(command);
        if (reply.isError()) {
            throw new AssertionError(List.of(command) + " fails: " + reply.text());
        }
        return reply;
    }
}
