package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The streams that one polling worker holds, until the worker has received each stream again. */
final class HoldTracker {
    private static final class Hold {
        final TrackedEvent event;
        final long handlerEndMillis;
        boolean isRunning = true;

        /** True once a poll has named the hold. A release without HOLD would free the stream. */
        boolean isSent;

        /** True if the group must have stored the hold, which then survives faults of nodes. */
        boolean isStored;

        Hold(TrackedEvent event, long handlerEndMillis) {
            this.event = event;
            this.handlerEndMillis = handlerEndMillis;
        }
    }

    private final String worker;
    private final Model model;
    private final boolean hasSlowHandlers = Choices.oneIn(2);
    private final Map<String, Hold> holds = new LinkedHashMap<>();

    /** The streams whose holds end with the acknowledgement of the current page. */
    private final Set<String> redelivered = new HashSet<>();

    /** The earliest time at which the worker can time out. */
    private long aliveUntilMillis;

    HoldTracker(String worker, Model model) {
        this.worker = worker;
        this.model = model;
    }

    boolean isEmpty() {
        return holds.isEmpty();
    }

    /** Returns true if the worker must release an event, because a handler has its stream. */
    boolean tryHold(TrackedEvent event) {
        Hold known = holds.get(event.stream);
        if (known != null) {
            if (!known.isRunning) {
                holds.remove(event.stream);
                redelivered.add(event.stream);
            }
            return known.isRunning;
        }
        if (!hasSlowHandlers || !Choices.oneIn(6)) {
            return false;
        }
        int millis = Choices.between(50, Choices.oneOf(List.of(200, 1_000, 7_000)));
        model.note("%s holds %s for %d ms", worker, event, millis);
        holds.put(event.stream, new Hold(event, System.currentTimeMillis() + millis));
        event.isHeld = true;
        return true;
    }

    /** Ends the handlers whose time is up, and returns the options for the other handlers. */
    List<Object> nextOptions() {
        List<Object> options = new ArrayList<>();
        holds.values().removeIf(hold -> !hold.isRunning && hold.event.isAcknowledged);
        for (Hold hold : holds.values()) {
            hold.isRunning = !hold.isSent || System.currentTimeMillis() < hold.handlerEndMillis;
            hold.isSent = true;
            if (hold.isRunning) {
                Collections.addAll(options, "HOLD", hold.event.partitionId, hold.event.stream);
            }
        }
        return options;
    }

    void onReply(long polledMillis) {
        for (Hold hold : holds.values()) {
            hold.isStored = hold.isRunning && (isProtected(hold) || model.isFaultless(hold.event));
        }
        redelivered.clear();
        aliveUntilMillis = polledMillis + model.setup.timeoutMillis();
    }

    private boolean isProtected(Hold hold) {
        return hold.isRunning && hold.isStored && System.currentTimeMillis() < aliveUntilMillis;
    }

    /** Checks a delivery to any worker. */
    void check(String receiver, TrackedEvent event) {
        Hold hold = holds.get(event.stream);
        if (hold != null && (isProtected(hold) || model.isFaultless(hold.event))) {
            Rule.HELD_STREAM.check(
                    receiver.equals(worker) && !hold.isRunning,
                    receiver,
                    "receives",
                    event,
                    "from a stream held by",
                    worker);
        }
    }

    /** Allows the group to count one failure against each held event. */
    void fail() {
        Set<String> streams = new HashSet<>(redelivered);
        streams.addAll(holds.keySet());
        for (String stream : streams) {
            // After a fault, the stream's cursor can be at another event than the handler's.
            model.streams.getOrDefault(stream, List.of()).forEach(each -> each.possibleFailures++);
        }
    }

    void clear() {
        holds.clear();
    }
}
