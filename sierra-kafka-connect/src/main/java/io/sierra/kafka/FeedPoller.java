package io.sierra.kafka;

import io.sierra.client.SierraClient;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the feed from the stored offsets, and retries outages without a limit. Not thread-safe.
 */
final class FeedPoller implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FeedPoller.class);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
    private static final long IDLE_MILLIS = 50;

    /** Connect can pause or stop a task only between polls. */
    private static final long MAX_WAIT_MILLIS = 1_000;

    private final SierraClient client;
    private final FeedRequests requests;
    private final RecordMapper mapper;
    private final OffsetStorageReader storedOffsets;

    /** Null until the store has answered once. */
    private @Nullable SourceOffsets offsets;

    /** Unlike the offsets, the token also passes the events that are not published. */
    private String token = "";

    private @Nullable CompletableFuture<FeedPage> pending;
    private long pauseMillis;
    private boolean hasReportedExpiry;

    FeedPoller(SourceConfig config, OffsetStorageReader storedOffsets) {
        this.client = ClientFactory.create(config, REQUEST_TIMEOUT);
        this.requests = new FeedRequests(client, config);
        this.mapper = new RecordMapper(config);
        this.storedOffsets = storedOffsets;
    }

    /** Returns the records of the next page, or no records if the page has not arrived yet. */
    List<EventRecord> poll() throws InterruptedException {
        if (pending == null) {
            Thread.sleep(pauseMillis);
            pending = offsets == null ? requests.latest() : requests.after(token);
        }
        try {
            FeedPage page = pending.get(MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
            pending = null;
            return onPage(page);
        } catch (TimeoutException e) {
            return List.of();
        } catch (ExecutionException e) {
            pending = null;
            onFailure(Objects.requireNonNullElse(e.getCause(), e));
            return List.of();
        }
    }

    private List<EventRecord> onPage(FeedPage page) {
        if (offsets == null) {
            offsets = SourceOffsets.load(storedOffsets, page.token());
            token = offsets.token();
            return List.of();
        }
        token = page.token();
        pauseMillis = page.isCaughtUp() ? IDLE_MILLIS : 0;
        reportExpiry(page);
        return mapper.map(page.events(), offsets);
    }

    /** Warns at most once until the connector has caught up. */
    private void reportExpiry(FeedPage page) {
        if (page.skipsExpired() && !hasReportedExpiry) {
            LOG.warn(
                    "Events were trimmed or lost before the connector read them. If they matched"
                            + " the connector's filter, they are missing from Kafka.");
            hasReportedExpiry = true;
        }
        if (page.isCaughtUp()) {
            hasReportedExpiry = false;
        }
    }

    private void onFailure(Throwable failure) {
        if (StoreErrors.isTemporary(failure)) {
            LOG.warn("Cannot read from the store; retrying: {}", StoreErrors.messageOf(failure));
            pauseMillis = MAX_WAIT_MILLIS;
        } else if (!StoreErrors.isDiverged(failure)) {
            throw new ConnectException(StoreErrors.explain(failure).getMessage(), failure);
        } else if (offsets != null && !token.equals(offsets.token())) {
            token = offsets.token(); // the store may have lost only events that were not published
        } else {
            // The rest of the server's message is a remedy for read models.
            String cause = StoreErrors.messageOf(failure).split(";", 2)[0];
            throw new ConnectException(
                    "Kafka has events that the store lacks (%s). The store was restored, or %s names another store. %s"
                            .formatted(cause, SourceConfig.ADDRESSES, SourceOffsets.RESET_REMEDY));
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
