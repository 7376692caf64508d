package io.sierra.cluster.consistency;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers the read-index requests of this node in the order in which they are sent. A response can
 * serve a read only if the request's number exceeds the {@link #last} number at the read's arrival
 * (rule B1). Thread-safe.
 */
final class RequestNumbers {
    private final AtomicLong last = new AtomicLong();

    /** Random, so that a response to an earlier process of this node matches no request. */
    private final long wireOffset;

    RequestNumbers(long wireOffset) {
        this.wireOffset = wireOffset;
    }

    long last() {
        return last.get();
    }

    /** Returns a new number, which is at least 1. */
    long next() {
        return last.incrementAndGet();
    }

    /** Returns true if {@link #next} has returned the number. */
    boolean isIssued(long number) {
        return number > 0 && number <= last();
    }

    long toWire(long value) {
        return value + wireOffset;
    }

    long fromWire(long value) {
        return value - wireOffset;
    }
}
