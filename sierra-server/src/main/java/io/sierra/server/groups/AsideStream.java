package io.sierra.server.groups;

/**
 * A stream that a consumer group has parked, starting at a poison event.
 *
 * @param version the stream version of the poison event
 * @param sequence the partition sequence from which the stream's events are unacknowledged
 * @param atMillis when the stream was parked
 */
public record AsideStream(String id, long version, long sequence, long atMillis, State state) {
    /** The stages from parking to redelivery. */
    public enum State {
        /** Parked: no member receives the stream's events. */
        WAITING,
        /** Redelivery is requested, and starts when the partition is next handed over. */
        DUE,
        /** The stream is being redelivered, until it catches up with its partition. */
        RETURNING
    }

    /** Returns true if the stream is parked and no redelivery has been requested. */
    public boolean isWaiting() {
        return state == State.WAITING;
    }

    AsideStream with(State newState, long newSequence) {
        return new AsideStream(id, version, newSequence, atMillis, newState);
    }
}
