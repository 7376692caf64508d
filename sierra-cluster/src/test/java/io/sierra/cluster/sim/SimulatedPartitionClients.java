package io.sierra.cluster.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Simulated clients of one partition that append, optionally with conditions, and retry by id. */
final class SimulatedPartitionClients {
    private static final int OPEN_REQUESTS = 10;
    private static final int RETRY_MILLIS = 300;

    /** Each event whose id is a multiple of this is a tombstone that erases another event. */
    private static final int EVENTS_PER_TOMBSTONE = 16;

    /** With expiry, about one event in this many is a trim, and one old event is resent. */
    private static final int EVENTS_PER_EXPIRY = 5;

    private final RandomGenerator random;
    private final boolean hasExpiry;
    private final List<AppendCall> open = new ArrayList<>();
    private int lastId;

    /** Number of events acknowledged to any client. */
    private int knownEvents;

    /** Number of version conflicts. */
    private int rejections;

    final class AppendCall {
        private final int eventId;
        private final int expectedEvents;
        private final int erasedEvent;
        private final boolean isExpiry;
        private final int knownAtStart = knownEvents;
        private long nextTry;
        private int actualEvents;

        private AppendCall(int eventId, int expectedEvents) {
            this.eventId = eventId;
            this.expectedEvents = expectedEvents;
            int erased = isTombstone(eventId) ? random.nextInt(eventId) : 0;
            this.erasedEvent = isTombstone(erased) ? 0 : erased; // tombstones are never erased
            this.isExpiry =
                    hasExpiry && !isTombstone(eventId) && random.nextInt(EVENTS_PER_EXPIRY) == 0;
        }

        private static boolean isTombstone(int eventId) {
            return eventId % EVENTS_PER_TOMBSTONE == 0;
        }

        int eventId() {
            return eventId;
        }

        /** Returns the expected number of events; -1 for any. */
        int expectedEvents() {
            return expectedEvents;
        }

        /** Returns the id of the event that this tombstone erases; 0 if this is no tombstone. */
        int erasedEvent() {
            return erasedEvent;
        }

        /** Returns the range that this event trims from a log of this size; null if none. */
        @Nullable SimulatedTrim expiryIn(long size) {
            if (!isExpiry) {
                return null;
            }
            long last = Math.max(1, size - random.nextInt(random.nextInt(4) == 0 ? 100 : 4));
            long first = Math.max(1, last - random.nextInt(40));
            return new SimulatedTrim(
                    first, last, random.nextBoolean() ? 0 : 2 + random.nextInt(10));
        }

        void actualEvents(int count) {
            actualEvents = count;
        }

        void stored() {
            if (open.remove(this)) { // otherwise a duplicate acknowledgement
                knownEvents++;
            }
        }

        /** Checks that a conflict reflects all events acknowledged before the request. */
        void onRejected() {
            rejections++;
            if (actualEvents < knownAtStart) {
                throw InvariantChecker.violation(
                        "a client is told of %d events when %d were known"
                                .formatted(actualEvents, knownAtStart));
            }
            open.remove(this);
        }
    }

    SimulatedPartitionClients(RandomGenerator random) {
        this(random, /* hasExpiry= */ false);
    }

    SimulatedPartitionClients(RandomGenerator random, boolean hasExpiry) {
        this.random = random;
        this.hasExpiry = hasExpiry;
    }

    AppendCall open(int expectedEvents) {
        AppendCall request = new AppendCall(++lastId, expectedEvents);
        open.add(request);
        return request;
    }

    /** Returns the newest open request, for a retry. */
    AppendCall again() {
        return open.getLast();
    }

    /** Sends each due request to a random node. */
    void act(long nowMillis, List<SimulatedNode> nodes) {
        if (open.size() < OPEN_REQUESTS) {
            int expected = random.nextInt(4) == 0 ? knownEvents + random.nextInt(2) : -1;
            open(expected);
        }
        if (hasExpiry && random.nextInt(EVENTS_PER_EXPIRY) == 0) {
            int old = Math.max(1, lastId - random.nextInt(50)); // its id may have expired
            send(nowMillis, new AppendCall(old, /* expectedEvents= */ -1), nodes);
        }
        for (AppendCall request : List.copyOf(open)) {
            if (nowMillis >= request.nextTry) {
                request.nextTry = nowMillis + RETRY_MILLIS + random.nextInt(RETRY_MILLIS);
                send(nowMillis, request, nodes);
            }
        }
    }

    /** Sends a request to the leader that a random node knows of. */
    private void send(long nowMillis, AppendCall request, List<SimulatedNode> nodes) {
        SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
        var replica = node.replica;
        var leader = replica == null ? null : replica.leader();
        SimulatedNode target = leader == null ? node : nodes.get(leader.node());
        target.request(nowMillis, request);
        target.settle(nowMillis);
    }

    /** Resets the clients' knowledge, because disks are about to be rolled back. */
    void forget() {
        open.clear();
        knownEvents = 0;
    }

    int knownEvents() {
        return knownEvents;
    }

    int rejections() {
        return rejections;
    }
}
