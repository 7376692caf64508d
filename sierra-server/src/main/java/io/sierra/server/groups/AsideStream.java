package io.sierra.server.groups;

/**
 * A stream that a group has set aside, from the event on that ended its members.
 *
 * @param version of that event
 * @param sequence in its partition from which on the stream's events are not acknowledged
 * @param atMillis when it was set aside
 */
public record AsideStream(String id, long version, long sequence, long atMillis, State state) {
    /** Steps of a stream on its way back. */
    public enum State {
        /** No member gets its events. */
        WAITING,
        /** It is to be given out again, once its partition has been handed over. */
        DUE,
        /** Its events are given out until it has caught up with its partition. */
        RETURNING
    }

    /** Whether it waits for somebody to give it out again. */
    public boolean isWaiting() {
        return state == State.WAITING;
    }

    AsideStream with(State newState, long newSequence) {
        return new AsideStream(id, version, newSequence, atMillis, newState);
    }
}
