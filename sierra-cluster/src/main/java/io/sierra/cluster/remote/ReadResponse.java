package io.sierra.cluster.remote;

import io.sierra.cluster.remote.ResponseMemoryLimiter.Reservation;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Another node's response to a {@link ReadRequest} or a {@link ControlRequest}. */
sealed interface ReadResponse {
    int FOUND = 1;
    int UNAVAILABLE = 2;
    int TOO_LARGE = 3;

    /** Like {@link #FOUND}, followed by a trim horizon. Answers only a scan with a start. */
    int FOUND_SINCE = 4;

    /** The horizon of a response that has none. */
    long NO_HORIZON = Long.MIN_VALUE;

    /** Responses up to this length need no reservation in the {@link ResponseMemoryLimiter}. */
    int SMALL_BYTES = 512 << 10;

    /** The most bytes that follow the events of a {@link Found} response. */
    int TRAILER_BYTES = 2 * Long.BYTES;

    int EXPECTED_BYTES = 1 << 10;

    /**
     * A successful read.
     *
     * @param value depends on the request: for a scan, the position at which to continue; for a
     *     search, 1 if found and else 0; for a version lookup, the last version or -1
     * @param events the encoded result, usually an {@link EventPage}
     * @param reservation the memory of a large response, which {@link #close} releases
     * @param trimHorizonMillis the node's horizon after a scan with a start, or {@link #NO_HORIZON}
     */
    record Found(
            long value,
            ByteBuffer events,
            @Nullable Reservation reservation,
            long trimHorizonMillis)
            implements ReadResponse, AutoCloseable {
        Found(long value, ByteBuffer events, @Nullable Reservation reservation) {
            this(value, events, reservation, NO_HORIZON);
        }

        @Override
        public void close() {
            if (reservation != null) {
                reservation.release();
            }
        }
    }

    /** The response is longer than the request allowed. Sent only if the request has a limit. */
    record TooLarge(int lengthBytes) implements ReadResponse {}

    /** The node cannot serve the read, at least not yet; {@code reason} is for display. */
    record Unavailable(String reason) implements ReadResponse {}

    /** Begins the message that responds to the request with the given number. */
    static MessageWriter begin(long number) {
        return new MessageWriter(EXPECTED_BYTES)
                .writeTypeCode(MessageKinds.READ_ANSWER)
                .writeLong(number);
    }

    /** Completes a {@link Found} response whose code and events are already written. */
    static void finishFoundResponse(MessageWriter out, long value) {
        out.writeLong(value);
    }

    static MessageWriter unavailable(long number, String reason) {
        return begin(number).writeTypeCode(UNAVAILABLE).writeString(reason);
    }

    /** Decodes a response without copying its events; throws if it is malformed. */
    static ReadResponse read(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case FOUND, FOUND_SINCE -> {
                ByteBuffer rest = in.remainingBytes();
                int end = rest.remaining() - (code == FOUND ? Long.BYTES : TRAILER_BYTES);
                long horizon = code == FOUND ? NO_HORIZON : rest.getLong(end + Long.BYTES);
                yield new Found(
                        rest.getLong(end), rest.slice(0, end), /* reservation= */ null, horizon);
            }
            case UNAVAILABLE -> new Unavailable(in.readString());
            case TOO_LARGE -> new TooLarge(in.readVarInt());
            default -> throw MessageReader.unknownCodeError("answer", code);
        };
    }
}
