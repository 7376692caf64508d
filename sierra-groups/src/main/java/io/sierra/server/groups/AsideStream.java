package io.sierra.server.groups;

import io.sierra.server.groups.internal.FailedStream;

/**
 * A stream that a consumer group has parked, starting at a poison event.
 *
 * @param version the stream version of the poison event
 * @param sequence the partition sequence from which the stream's events are unacknowledged
 * @param atMillis when the stream was parked
 * @deprecated A view without delays and delivery counts. Use {@code ESUBS GROUP}.
 */
@Deprecated
public record AsideStream(String id, long version, long sequence, long atMillis, State state) {
    /** The stages from parking to redelivery. */
    public enum State {
        /** Parked: no member receives the stream's events. */
        WAITING,
        /** The stream is being redelivered, until it catches up with its partition. */
        DUE,
        /** Like {@link #DUE}, on a node before release 0.7.0. */
        RETURNING
    }

    /** Returns true if the stream is parked and no redelivery has been requested. */
    public boolean isWaiting() {
        return state == State.WAITING;
    }

    static AsideStream of(FailedStream stream) {
        State state =
                switch (stream.state()) {
                    case DELAYED, PARKED -> State.WAITING;
                    case RETRYING, RESUMING, RELEASED, HELD -> State.DUE;
                    case REREADING -> State.RETURNING;
                };
        return new AsideStream(
                stream.id(), stream.version(), stream.sequence(), stream.failedMillis(), state);
    }

    FailedStream toFailedStream() {
        FailedStream.State exact =
                switch (state) {
                    case WAITING -> FailedStream.State.PARKED;
                    case DUE -> FailedStream.State.RETRYING;
                    case RETURNING -> FailedStream.State.REREADING;
                };
        return new FailedStream(
                id,
                version,
                sequence,
                atMillis,
                exact,
                /* dueMillis= */ 0,
                FailedStream.Attempts.NONE);
    }
}
