package io.sierra.kafka;

import io.sierra.client.SierraClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/**
 * Reads events for the Kafka connector by running the {@link RecordReader} on a separate thread,
 * because a read can take long, and Kafka Connect can pause or stop a task only between polls. Not
 * thread-safe.
 */
final class FeedPoller implements AutoCloseable {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
    private static final long MAX_WAIT_MILLIS = 1_000;

    private final SierraClient client;
    private final RecordReader reader;
    private final ExecutorService executor;
    private @Nullable Future<List<EventRecord>> pending;

    FeedPoller(SourceConfig config, OffsetStorageReader storedOffsets, WarningSink warnings) {
        client = ClientFactory.create(config, REQUEST_TIMEOUT);
        reader = new RecordReader(client, config, storedOffsets, warnings);
        executor =
                Executors.newSingleThreadExecutor(
                        work -> new Thread(work, "sierra-" + config.consumerName()));
    }

    /** Returns the records of the next page, or no records if the page has not arrived yet. */
    List<EventRecord> poll() throws InterruptedException {
        if (pending == null) {
            pending = executor.submit(reader::read);
        }
        try {
            List<EventRecord> records = pending.get(MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
            pending = null;
            return records;
        } catch (TimeoutException e) {
            return List.of();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof KafkaException failure
                    ? failure
                    : new ConnectException(e);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
        client.close();
    }
}
