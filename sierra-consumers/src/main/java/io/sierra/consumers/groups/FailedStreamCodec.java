package io.sierra.consumers.groups;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.Attempts;
import io.sierra.consumers.groups.state.FailedStream.Reason;
import io.sierra.consumers.groups.state.FailedStream.State;
import java.util.Iterator;

/**
 * Encodes and decodes, as JSON, a consumer group's retry state for one stream whose event the group
 * has failed to process. There are two forms. In a complete group state, the stream is an object,
 * with an entry among the {@code "rejections"} of the options. In the records of {@link
 * IncrementalStateCodec}, it is an array (a row).
 *
 * <p>Rows keep the stored format of release 0.7.0. A released stream is therefore a resuming stream
 * with a negative due time, a held stream is a retrying stream with such a time, and the uncounted
 * rejections are the high bits of the reason's revision.
 */
final class FailedStreamCodec {
    private static final long NO_REASON = -1;

    /** The reason's sequence in a row that has uncounted rejections, but no reason. */
    private static final long NO_REASON_IN_ROW = Long.MAX_VALUE;

    /** The state in which earlier releases park a stream at the delivery limit. */
    private static final String EXHAUSTED = "EXHAUSTED";

    private static final int REVISION_BITS = 8;
    private static final int MAX_REVISION = (1 << REVISION_BITS) - 1;

    /** The most uncounted rejections that a row holds. */
    static final int MAX_UNCOUNTED = Integer.MAX_VALUE >> REVISION_BITS;

    private FailedStreamCodec() {}

    static void writeRow(FailedStream stream, ArrayNode row) {
        row.add(stream.version()).add(stream.sequence()).add(stream.epoch());
        if (stream.state() == State.RELEASED) {
            row.add(State.RESUMING.name()).add(~stream.dueMillis());
        } else if (stream.state() == State.HELD) {
            row.add(State.RETRYING.name()).add(~stream.dueMillis());
        } else {
            row.add(stream.state().name()).add(stream.dueMillis());
        }
        writeAttempts(stream.attempts(), row);
    }

    private static void writeAttempts(Attempts attempts, ArrayNode row) {
        row.add(attempts.rejections()).add(attempts.crashes()).add(attempts.suspectsEnd());
        Reason reason = attempts.reason();
        int highBits = attempts.uncounted() << REVISION_BITS;
        if (reason != null) {
            row.add(reason.sequence()).add(highBits | Math.min(reason.revision(), MAX_REVISION));
        } else if (highBits != 0) {
            row.add(NO_REASON_IN_ROW).add(highBits);
        }
    }

    static FailedStream readRow(String id, Iterator<JsonNode> row) {
        long version = row.next().asLong();
        long sequence = row.next().asLong();
        long epoch = row.next().asLong();
        String name = row.next().asText();
        long dueMillis = row.next().asLong();
        State state = name.equals(EXHAUSTED) ? State.PARKED : State.valueOf(name);
        if (state == State.RESUMING && dueMillis < 0) {
            state = State.RELEASED;
            dueMillis = ~dueMillis;
        } else if (state == State.RETRYING && dueMillis < 0) {
            state = State.HELD;
            dueMillis = ~dueMillis;
        }
        return new FailedStream(id, version, sequence, epoch, state, dueMillis, readAttempts(row));
    }

    private static Attempts readAttempts(Iterator<JsonNode> row) {
        int rejections = row.next().asInt();
        int crashes = row.next().asInt();
        long suspectsEnd = row.next().asLong();
        long reasonSequence = row.hasNext() ? row.next().asLong() : NO_REASON_IN_ROW;
        int packed = row.hasNext() ? row.next().asInt() : 0;
        Reason reason =
                reasonSequence == NO_REASON_IN_ROW
                        ? null
                        : new Reason(reasonSequence, packed & MAX_REVISION);
        return new Attempts(rejections, packed >> REVISION_BITS, crashes, suspectsEnd, reason);
    }

    /** Writes the form of release 0.6.0, and also a row if that form is not exact. */
    static void write(int partitionId, FailedStream stream, ObjectNode out, ObjectNode rejections) {
        out.put("id", stream.id())
                .put("version", stream.version())
                .put("sequence", stream.sequence())
                .put("at", stream.epoch())
                .put("state", FailedStreamRecord.of(stream).state().name());
        Attempts attempts = stream.attempts();
        if (attempts.rejections() > 0 || stream.state() == State.DELAYED) {
            rejections
                    .putObject(keyOf(partitionId, stream))
                    .put("sequence", stream.sequence())
                    .put("deliveries", attempts.deliveryCount())
                    .put(
                            "retry_at",
                            stream.state().isParked() ? 0 : Math.max(1, stream.dueMillis()))
                    .put(
                            "text_at",
                            attempts.reason() == null ? NO_REASON : attempts.reason().sequence());
        }
        if (!read(partitionId, out, rejections).equals(stream)) {
            writeRow(stream, out.putArray("row"));
        }
    }

    static FailedStream read(int partitionId, JsonNode in, JsonNode rejections) {
        String id = in.path("id").asText();
        if (in.has("row")) {
            return readRow(id, in.get("row").iterator());
        }
        FailedStream plain =
                new FailedStreamRecord(
                                id,
                                in.path("version").asLong(),
                                in.path("sequence").asLong(),
                                in.path("at").asLong(),
                                FailedStreamRecord.State.valueOf(in.path("state").asText()))
                        .toFailedStream();
        JsonNode rejection = rejections.path(keyOf(partitionId, plain));
        long retryMillis = rejection.path("retry_at").asLong();
        State state = plain.state();
        if (rejection.path("sequence").asLong(-1) != plain.sequence()
                || (retryMillis == 0 && !state.isParkedOrDelayed())) {
            return plain;
        }
        if (state.isParkedOrDelayed() && retryMillis != 0) {
            state = State.DELAYED;
        }
        long reason = rejection.path("text_at").asLong(NO_REASON);
        return new FailedStream(
                id,
                plain.version(),
                plain.sequence(),
                plain.epoch(),
                state,
                state == State.DELAYED ? retryMillis : 0,
                new Attempts(
                        rejection.path("deliveries").asInt(),
                        /* uncounted= */ 0,
                        /* crashes= */ 0,
                        /* suspectsEnd= */ 0,
                        reason == NO_REASON ? null : new Reason(reason, /* revision= */ 0)));
    }

    private static String keyOf(int partitionId, FailedStream stream) {
        return partitionId + "/" + stream.epoch() + "/" + stream.id();
    }
}
