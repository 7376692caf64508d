package io.sierra.server.groups;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStream.Attempts;
import io.sierra.server.groups.internal.FailedStream.Reason;
import io.sierra.server.groups.internal.FailedStream.State;
import java.util.Iterator;

/**
 * The JSON codec for a failed stream. In a complete state, a stream is an object, with a note among
 * the {@code "rejections"} of the options. In {@link GroupRecords}, a stream is a row.
 */
@SuppressWarnings("deprecation") // the objects are those of the released view
final class FailedStreamCodec {
    private static final long NO_REASON = -1;

    private FailedStreamCodec() {}

    static void writeRow(FailedStream stream, ArrayNode row) {
        Attempts attempts = stream.attempts();
        row.add(stream.version())
                .add(stream.sequence())
                .add(stream.epoch())
                .add(stream.state().name())
                .add(stream.dueMillis());
        row.add(attempts.rejections()).add(attempts.crashes()).add(attempts.suspectsEnd());
        if (attempts.reason() != null) {
            row.add(attempts.reason().sequence()).add(attempts.reason().revision());
        }
    }

    static FailedStream readRow(String id, Iterator<JsonNode> row) {
        return new FailedStream(
                id,
                row.next().asLong(),
                row.next().asLong(),
                row.next().asLong(),
                State.valueOf(row.next().asText()),
                row.next().asLong(),
                new Attempts(
                        row.next().asInt(),
                        row.next().asInt(),
                        row.next().asLong(),
                        row.hasNext()
                                ? new Reason(row.next().asLong(), row.next().asInt())
                                : null));
    }

    /** Writes the form of release 0.6.0, and also a row if that form is not exact. */
    static void write(int partitionId, FailedStream stream, ObjectNode out, ObjectNode notes) {
        out.put("id", stream.id())
                .put("version", stream.version())
                .put("sequence", stream.sequence())
                .put("at", stream.epoch())
                .put("state", AsideStream.of(stream).state().name());
        Attempts attempts = stream.attempts();
        if (attempts.rejections() > 0 || stream.state() == State.DELAYED) {
            notes.putObject(keyOf(partitionId, stream))
                    .put("sequence", stream.sequence())
                    .put("deliveries", attempts.deliveries())
                    .put(
                            "retry_at",
                            stream.state().isParked() ? 0 : Math.max(1, stream.dueMillis()))
                    .put(
                            "text_at",
                            attempts.reason() == null ? NO_REASON : attempts.reason().sequence())
                    .put("exhausted", stream.state() == State.EXHAUSTED);
        }
        if (!read(partitionId, out, notes).equals(stream)) {
            writeRow(stream, out.putArray("row"));
        }
    }

    static FailedStream read(int partitionId, JsonNode in, JsonNode notes) {
        String id = in.path("id").asText();
        if (in.has("row")) {
            return readRow(id, in.get("row").iterator());
        }
        FailedStream plain =
                new AsideStream(
                                id,
                                in.path("version").asLong(),
                                in.path("sequence").asLong(),
                                in.path("at").asLong(),
                                AsideStream.State.valueOf(in.path("state").asText()))
                        .toFailedStream();
        JsonNode note = notes.path(keyOf(partitionId, plain));
        long retryMillis = note.path("retry_at").asLong();
        State state = plain.state();
        if (note.path("sequence").asLong(-1) != plain.sequence()
                || (retryMillis == 0 && !state.isWaiting())) {
            return plain;
        }
        if (state.isWaiting() && retryMillis != 0) {
            state = State.DELAYED;
        } else if (note.path("exhausted").asBoolean()) {
            state = State.EXHAUSTED;
        }
        long reason = note.path("text_at").asLong(NO_REASON);
        return new FailedStream(
                id,
                plain.version(),
                plain.sequence(),
                plain.epoch(),
                state,
                state == State.DELAYED ? retryMillis : 0,
                new Attempts(
                        note.path("deliveries").asInt(),
                        /* crashes= */ 0,
                        /* suspectsEnd= */ 0,
                        reason == NO_REASON ? null : new Reason(reason, /* revision= */ 0)));
    }

    private static String keyOf(int partitionId, FailedStream stream) {
        return partitionId + "/" + stream.epoch() + "/" + stream.id();
    }
}
