package io.sierra.cluster.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Clients of a partition: they store events, some only if there are as many as they expect, and ask
 * again with the same id until they have an answer.
 */
final class Clients {
    private static final int OPEN_REQUESTS = 10;
    private static final int RETRY_MILLIS = 300;

    /** Each event whose id is a multiple of this is an order to erase another one. */
    private static final int EVENTS_PER_ORDER = 16;

    /** Where events expire, about one in so many is such an order, and one is sent again. */
    private static final int EVENTS_PER_EXPIRY = 5;

    private final RandomGenerator random;
    private final boolean hasExpiry;
    private final List<Request> open = new ArrayList<>();
    private int lastId;

    /** Events acknowledged to some client. */
    private int knownEvents;

    /** Refusals that named the number of events. */
    private int refusals;

    /** One event and its outcome. */
    final class Request {
        private final int eventId;
        private final int expectedEvents;
        private final int erasedEvent;
        private final boolean isExpiry;
        private final int knownAtStart = knownEvents;
        private long nextTry;
        private int actualEvents;

        private Request(int eventId, int expectedEvents) {
            this.eventId = eventId;
            this.expectedEvents = expectedEvents;
            int erased = isOrder(eventId) ? random.nextInt(eventId) : 0;
            this.erasedEvent = isOrder(erased) ? 0 : erased; // orders are needed
            this.isExpiry =
                    hasExpiry && !isOrder(eventId) && random.nextInt(EVENTS_PER_EXPIRY) == 0;
        }

        private static boolean isOrder(int eventId) {
            return eventId % EVENTS_PER_ORDER == 0;
        }

        int eventId() {
            return eventId;
        }

        /** Expected number of events; -1 if any will do. */
        int expectedEvents() {
            return expectedEvents;
        }

        /** Event that this one erases if it is stored before; 0 if it is no such order. */
        int erasedEvent() {
            return erasedEvent;
        }

        /** What expires by this event, behind a log of this size; null if it is no such order. */
        @Nullable Expiry expiryIn(long size) {
            if (!isExpiry) {
                return null;
            }
            long last = Math.max(1, size - random.nextInt(random.nextInt(4) == 0 ? 100 : 4));
            long first = Math.max(1, last - random.nextInt(40));
            return new Expiry(first, last, random.nextBoolean() ? 0 : 2 + random.nextInt(10));
        }

        void actualEvents(int count) {
            actualEvents = count;
        }

        void stored() {
            if (open.remove(this)) { // else already acknowledged
                knownEvents++;
            }
        }

        /** A refusal must count all events of which others were told before. */
        void refused() {
            refusals++;
            if (actualEvents < knownAtStart) {
                throw History.violation(
                        "a client is told of %d events when %d were known"
                                .formatted(actualEvents, knownAtStart));
            }
            open.remove(this);
        }
    }

    Clients(RandomGenerator random) {
        this(random, /* hasExpiry= */ false);
    }

    Clients(RandomGenerator random, boolean hasExpiry) {
        this.random = random;
        this.hasExpiry = hasExpiry;
    }

    /** A new event. */
    Request open(int expectedEvents) {
        Request request = new Request(++lastId, expectedEvents);
        open.add(request);
        return request;
    }

    /** The last one once more. */
    Request again() {
        return open.getLast();
    }

    /** Sends what is due, each to one of the nodes. */
    void act(long nowMillis, List<SimulatedNode> nodes) {
        if (open.size() < OPEN_REQUESTS) {
            int expected = random.nextInt(4) == 0 ? knownEvents + random.nextInt(2) : -1;
            open(expected);
        }
        if (hasExpiry && random.nextInt(EVENTS_PER_EXPIRY) == 0) {
            int old = Math.max(1, lastId - random.nextInt(50)); // its id may be forgotten by now
            send(nowMillis, new Request(old, /* expectedEvents= */ -1), nodes);
        }
        for (Request request : List.copyOf(open)) {
            if (nowMillis >= request.nextTry) {
                request.nextTry = nowMillis + RETRY_MILLIS + random.nextInt(RETRY_MILLIS);
                send(nowMillis, request, nodes);
            }
        }
    }

    /** Any node passes it on to the leader that it knows. */
    private void send(long nowMillis, Request request, List<SimulatedNode> nodes) {
        SimulatedNode node = nodes.get(random.nextInt(nodes.size()));
        var replica = node.replica;
        var leader = replica == null ? null : replica.leader();
        SimulatedNode target = leader == null ? node : nodes.get(leader.node());
        target.request(nowMillis, request);
        target.settle(nowMillis);
    }

    /** Forgets events, as they may be gone. */
    void forget() {
        open.clear();
        knownEvents = 0;
    }

    int knownEvents() {
        return knownEvents;
    }

    int refusals() {
        return refusals;
    }
}
