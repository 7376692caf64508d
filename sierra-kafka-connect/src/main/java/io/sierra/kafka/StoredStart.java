package io.sierra.kafka;

import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SystemStreamKind;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Keeps the time of the connector's first start in the last event of a system stream. The offsets
 * also have that time, but Kafka Connect can store an offset only together with a record.
 */
final class StoredStart {
    private static final String STARTED = SystemStreamKind.Names.CONNECTOR_STARTED;
    private static final String RESET = SystemStreamKind.Names.CONNECTOR_RESET;

    private final SierraClient client;
    private final String stream;
    private final WarningSink warnings;

    StoredStart(SierraClient client, SourceConfig config, WarningSink warnings) {
        this.client = client;
        this.stream = SystemStreamKind.PROCESSOR.id() + config.consumerName();
        this.warnings = warnings;
    }

    /**
     * Returns the stored start, and stores {@code nowMillis} if there is none. If the store refuses
     * that, the task may have run before, so its start is 0: every trim counts as a later one.
     */
    long loadOrStore(long nowMillis) throws InterruptedException, ExecutionException {
        try {
            OptionalLong stored = load();
            if (stored.isEmpty()) {
                var unused = client.command("EAPPEND", stream, STARTED, nowMillis).get();
            }
            return stored.orElse(nowMillis);
        } catch (ExecutionException e) {
            Throwable failure = Objects.requireNonNullElse(e.getCause(), e);
            if (!(failure instanceof RefusedException)
                    || StoreErrorTranslator.isTemporary(failure)) {
                throw e;
            }
            warnings.warn(
                    "Cannot store the first start, which needs the rules '+eappend ~$processor-kafka-connect-*' (%s). The connector therefore also needs the events of earlier trims."
                            .formatted(failure.getMessage()));
            return 0;
        }
    }

    private OptionalLong load() throws InterruptedException, ExecutionException {
        RespValue reply = client.command("ESCAN", stream, "+", "-", "COUNT", 1).get();
        try {
            List<RespValue> events = FeedPage.elementsOf(reply.asDictionary().get("events"));
            if (events.isEmpty()) {
                return OptionalLong.empty();
            }
            RespValue.Dictionary last = events.get(0).asDictionary();
            return last.text("event_name").equals(STARTED)
                    ? OptionalLong.of(Long.parseLong(last.text("payload")))
                    : OptionalLong.empty();
        } catch (IOException e) {
            throw new ConnectException("malformed ESCAN reply: " + e.getMessage(), e);
        }
    }

    /** Gives the next task without offsets a new start. */
    void reset() {
        var unused = client.command("EAPPEND", stream, RESET).join();
    }
}
