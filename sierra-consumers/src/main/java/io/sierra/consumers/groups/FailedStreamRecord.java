package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.FailedStream;

/**
 * The stored form of a stream that a consumer group has parked or is retrying after a failed event.
 * Unlike {@link FailedStream}, it has no delays or delivery counts.
 *
 * @param version the stream version of the failed event
 * @param sequence the partition sequence from which the stream's events are unacknowledged
 * @param atMillis when the stream was parked
 */
record FailedStreamRecord(String id, long version, long sequence, long atMillis, State state) {
    /** The states, whose names are stored. */
    enum State {
        /** Parked or delayed: no member receives the stream's events. */
        WAITING,
        /** The stream is being redelivered, until it catches up with its partition. */
        DUE,
        /** Like {@link #DUE}, as stored by releases before 0.7.0. */
        RETURNING
    }

    static FailedStreamRecord of(FailedStream stream) {
        State state =
                switch (stream.state()) {
                    case DELAYED, PARKED -> State.WAITING;
                    case RETRYING, RESUMING, RELEASED, HELD -> State.DUE;
                    case REREADING -> State.RETURNING;
                };
        return new FailedStreamRecord(
                stream.id(), stream.version(), stream.sequence(), stream.failedAtMillis(), state);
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
