package io.sierra.kafka;

import io.sierra.client.SierraClient;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/**
 * Reads the store's events page by page, starting at the offsets that Kafka Connect has stored, and
 * converts them to Kafka records. Retries outages without a limit. Not thread-safe.
 */
final class RecordReader {
    private static final long RETRY_DELAY_MILLIS = 1_000;

    private final SourceFilter filter;
    private final OffsetStorageReader storedOffsets;
    private final WarningSink warnings;
    private final FeedRequestSender requests;
    private final PermissionCheck permissions;
    private final StoredStart start;
    private final GapHandler gaps;
    private final TildeTrimCheck tildeTrims;
    private final RecordMapper mapper;

    /** Null until the store has answered once. */
    private @Nullable SourceOffsets offsets;

    private boolean isCaughtUp;

    RecordReader(
            SierraClient client,
            SourceConfig config,
            OffsetStorageReader storedOffsets,
            WarningSink warnings) {
        this.filter = config.filter();
        this.storedOffsets = storedOffsets;
        this.warnings = warnings;
        this.requests = new FeedRequestSender(client, config);
        this.permissions = new PermissionCheck(requests, config);
        this.start = new StoredStart(client, config, warnings);
        this.gaps = new GapHandler(config, warnings);
        this.tildeTrims = new TildeTrimCheck(config, gaps);
        this.mapper = new RecordMapper(config);
    }

    /** Returns the records of the next page, or no records after a temporary failure. */
    List<EventRecord> read() throws InterruptedException, TimeoutException {
        try {
            if (offsets == null) {
                permissions.run();
                offsets = SourceOffsets.load(storedOffsets, requests.latest().get(), filter, start);
            }
            FeedPage page = readPage(offsets);
            // A permission can be revoked at any time, so a skipped event may be unreadable.
            if (page.skipsSequencesAfter(offsets.position())) {
                permissions.run();
            }
            tildeTrims.check(page, offsets.startMillis());
            isCaughtUp = page.isCaughtUp();
            return mapper.map(page, offsets);
        } catch (ExecutionException e) {
            onFailure(Objects.requireNonNullElse(e.getCause(), e));
            return List.of();
        }
    }

    private FeedPage readPage(SourceOffsets from) throws InterruptedException, ExecutionException {
        try {
            return requests.completePage(from, /* blocks= */ isCaughtUp).get();
        } catch (ExecutionException e) {
            Throwable failure = Objects.requireNonNullElse(e.getCause(), e);
            if (StoreErrorTranslator.isExpired(failure)) {
                gaps.onExpired(String.valueOf(failure.getMessage()));
                return requests.pageWithGaps(from).get();
            }
            if (StoreErrorTranslator.isUnreadablePrefix(failure)) {
                permissions.run(); // names the missing rule
            }
            throw e;
        }
    }

    private void onFailure(Throwable failure) throws InterruptedException {
        if (StoreErrorTranslator.isTemporary(failure)) {
            warnings.warn(
                    "Cannot read from the store; retrying: "
                            + StoreErrorTranslator.messageOf(failure));
            Thread.sleep(RETRY_DELAY_MILLIS);
        } else if (!StoreErrorTranslator.isDiverged(failure)) {
            throw new ConnectException(StoreErrorTranslator.explain(failure).getMessage(), failure);
        } else if (offsets == null || !offsets.tryRewind()) {
            // A rewind suffices if the store has lost only events that were not published.
            // The rest of the server's message is a remedy for read models.
            String cause = StoreErrorTranslator.messageOf(failure).split("[;.] ", 2)[0];
            throw new ConnectException(
                    "The connector's offsets do not match the store (%s). If you have edited an offset, check its next_sequence, set its event_hash to 0, and keep its other fields. Otherwise, the store was restored, or %s names another store. %s"
                            .formatted(cause, SourceConfig.ADDRESSES, SourceOffsets.RESET_REMEDY));
        }
    }
}
