package io.sierra.kafka;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka Connect task of the connector: hands the store's events to Connect as records, within
 * limits on their size and total memory.
 */
public final class SierraSourceTask extends SourceTask {
    private static final Logger LOG = LoggerFactory.getLogger(SierraSourceTask.class);

    /** The producer's buffer limits only serialized bytes, a small part of what Connect retains. */
    private static final long MAX_UNACKNOWLEDGED_BYTES = 32 << 20;

    private static final long BACKPRESSURE_MILLIS = 5;

    /** The heap of the records in flight. The producer's thread subtracts from it. */
    private final AtomicLong unacknowledgedBytes = new AtomicLong();

    private final Queue<EventRecord> unsent = new ArrayDeque<>();
    private @Nullable FeedPoller poller;
    private @Nullable Thread taskThread;
    private int maxRecordBytes;

    @Override
    public String version() {
        return SierraSourceConnector.VERSION;
    }

    @Override
    public void start(Map<String, String> settings) {
        SourceConfig config = new SourceConfig(settings);
        ValueConverterCheck.run(config); // Connect does not validate a connector after an upgrade
        taskThread = Thread.currentThread();
        maxRecordBytes = config.maxRecordBytes();
        WarningSink warnings = message -> LOG.warn("Connector '{}': {}", config.name(), message);
        poller = new FeedPoller(config, context.offsetStorageReader(), warnings);
    }

    @Override
    public List<SourceRecord> poll() throws InterruptedException {
        if (unacknowledgedBytes.get() >= MAX_UNACKNOWLEDGED_BYTES) {
            Thread.sleep(BACKPRESSURE_MILLIS);
            return List.of();
        }
        if (unsent.isEmpty()) {
            unsent.addAll(Objects.requireNonNull(poller).poll());
        }
        List<SourceRecord> batch = new ArrayList<>(unsent.size());
        while (!unsent.isEmpty() && unsent.element().sizeBytes() <= maxRecordBytes) {
            EventRecord record = unsent.remove();
            unacknowledgedBytes.addAndGet(record.heapBytes());
            batch.add(record);
        }
        if (batch.isEmpty() && !unsent.isEmpty()) {
            // The offset in the error would also skip any earlier record that Kafka lacks.
            if (unacknowledgedBytes.get() <= 0) {
                throw tooLarge(unsent.element());
            }
            Thread.sleep(BACKPRESSURE_MILLIS);
        }
        return batch;
    }

    /** The producer would also reject the record, but without naming the event. */
    private ConnectException tooLarge(EventRecord record) {
        return new ConnectException(
                "Cannot publish %s: its record has up to %d bytes, but the limit is %d. Raise max.message.bytes of the topic '%s' and the connector's %s (and %s, if set), or erase the event. Then restart the task. To skip only this event instead, stop the connector (PUT /connectors/NAME/stop), send the following body to PATCH /connectors/NAME/offsets, and resume the connector (PUT /connectors/NAME/resume): %s"
                        .formatted(
                                record,
                                record.sizeBytes(),
                                maxRecordBytes,
                                record.topic(),
                                SourceConfig.MAX_REQUEST_SIZE,
                                SourceConfig.MAX_RECORD_BYTES,
                                StoredOffset.requestToSkip(record)));
    }

    /** Connect passes the original record, also if a transformation has changed or dropped it. */
    @Override
    public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
        unacknowledgedBytes.addAndGet(-((EventRecord) record).heapBytes());
    }

    /**
     * An exactly-once worker commits on the task's thread, when no record is in flight. If
     * transformations have dropped all records, the worker acknowledges none of them. Other workers
     * commit on a timer thread, which proves nothing about the records in flight.
     */
    @Override
    public void commit() {
        if (Thread.currentThread().equals(taskThread)) {
            unacknowledgedBytes.set(0);
        }
    }

    @Override
    public void stop() {
        if (poller != null) {
            poller.close();
        }
    }
}
