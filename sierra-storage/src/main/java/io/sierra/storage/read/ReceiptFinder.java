package io.sierra.storage.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.EventSelection;
import io.sierra.storage.erase.ReceiptPayload;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.segment.CorruptSegmentException;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the readable receipts of the requests that wrote a range of a stream. A receipt follows
 * these events in their transaction, so the search reads only the range and the events next to it.
 * One instance serves one search, which blocks.
 */
public final class ReceiptFinder {
    private static final byte[] RECEIPT_NAME = ReceiptPayload.EVENT_NAME.getBytes(UTF_8);
    private static final byte[] ERASED_NAME = Tombstone.ERASED_NAME.getBytes(UTF_8);

    /**
     * Pages start small for a remote replica, and grow because each one rereads its transaction.
     */
    private static final int FIRST_PAGE_EVENTS = 32;

    private static final int MAX_PAGE_EVENTS = 1 << 20;

    /** After this many unrelated events, looking up the stream's next event is faster. */
    private static final int MAX_UNRELATED = 8;

    /** How far a receipt may follow an event whose transaction is no longer known. */
    private static final int MAX_DISTANCE = 256;

    /** Limits the search for the receipts of compacted events to about a million events. */
    private static final int MAX_PAGES_OF_TRIMS = 100;

    private final EventReader reader;
    private final int partitionId;
    private final StreamErasure range;
    private final long watermark;
    private final Set<Receipt> found = new LinkedHashSet<>();
    private int limit;
    private boolean selectsOnlyErased;
    private long nextVersion;
    private long checkedEvents;
    private int pagesOfTrims;

    /** The latest selected event, while its receipt may still follow. */
    private @Nullable Written selected;

    /** The stream's latest event, which may be after the range. */
    private @Nullable Written latest;

    private int unrelated;

    /**
     * The result of a search.
     *
     * @param uncheckedEvents the number of versions whose receipts cannot be found, because their
     *     events are lost, corrupt or compacted; meaningless if the search stopped at its limit
     */
    public record Result(List<Receipt> receipts, long uncheckedEvents) {}

    /** An event of the stream. An import splits transactions, but keeps their time and order. */
    private record Written(long version, long sequence, long transaction, long millis) {
        static Written of(EventView event) {
            return new Written(
                    event.streamVersion(),
                    event.partitionSequence(),
                    event.transactionIdLeastSignificantBits(),
                    millisOf(event));
        }

        private static long millisOf(EventView event) {
            return TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
        }

        boolean sharesTransactionWith(EventView event) {
            return event.transactionIdLeastSignificantBits() == transaction;
        }

        boolean mayShareRequestWith(EventView event) {
            return sharesTransactionWith(event)
                    || (millisOf(event) == millis
                            && event.partitionSequence() - sequence <= MAX_DISTANCE
                            && !hasName(event, ERASED_NAME)); // may be the request's erased receipt
        }
    }

    public ReceiptFinder(EventReader reader, int partitionId, StreamErasure range, long watermark) {
        this.reader = reader;
        this.partitionId = partitionId;
        this.range = range;
        this.watermark = watermark;
        this.nextVersion = range.firstVersion();
    }

    /** Returns up to {@code maxReceipts} receipts of the range, including its trimmed events. */
    public Result find(int maxReceipts) throws IOException {
        limit = maxReceipts;
        long last =
                Math.min(
                        range.lastVersion(),
                        reader.streamVersion(range.streamId(), range.key(), watermark));
        Written first = nextStoredEvent(last);
        long compactedEnd = first == null ? last + 1 : first.version();
        searchFrom(first, last);
        if (compactedEnd > range.firstVersion()) {
            searchTrims(compactedEnd - 1);
        }
        long events = last - range.firstVersion() + 1;
        return new Result(List.copyOf(found), Math.max(0, events - checkedEvents));
    }

    /** Returns true if an erased event of the range has a readable receipt. */
    public boolean hasReceiptOfErasedEvent() throws IOException {
        limit = 1;
        selectsOnlyErased = true;
        long last = reader.streamVersion(range.streamId(), range.key(), watermark);
        searchFrom(nextStoredEvent(last), last);
        return !found.isEmpty();
    }

    private void searchFrom(@Nullable Written first, long lastVersion) throws IOException {
        for (Written event = first;
                event != null && !isFull();
                event = nextStoredEvent(lastVersion)) {
            selected = null;
            long next = event.sequence();
            int count = FIRST_PAGE_EVENTS;
            try {
                do {
                    next =
                            reader.scanPartition(
                                    partitionId,
                                    withTrimmed(next, Long.MAX_VALUE),
                                    count,
                                    watermark,
                                    this::visit);
                    count = Math.min(4 * count, MAX_PAGE_EVENTS);
                } while (next != ScanRange.NO_MORE && shouldContinue());
            } catch (CorruptSegmentException _) {
                // Only other transactions follow, because a transaction is stored in one frame.
            }
            nextVersion = Math.max(nextVersion, event.version() + 1);
        }
    }

    /** Returns the next selected event that is still in the files and not corrupt, or null. */
    private @Nullable Written nextStoredEvent(long lastVersion) throws IOException {
        @Nullable Written[] first = new Written[1];
        for (long next = nextVersion;
                first[0] == null && next != ScanRange.NO_MORE && next <= lastVersion; ) {
            ScanRange rest = withTrimmed(next, lastVersion);
            try {
                next =
                        reader.scanStream(
                                range.streamId(),
                                range.key(),
                                selectsOnlyErased ? rest.selecting(named(ERASED_NAME)) : rest,
                                /* count= */ 1,
                                watermark,
                                event -> {
                                    first[0] = Written.of(event);
                                    return false;
                                });
            } catch (CorruptSegmentException _) {
                next++; // corruption must not prevent an erasure
            }
        }
        return first[0];
    }

    private boolean visit(EventView event) {
        if (selected != null && !selected.mayShareRequestWith(event)) {
            selected = null;
        }
        unrelated++;
        if (isOfStream(event)) {
            visitStreamEvent(event);
        } else if (isReceiptOfSelectedEvent(event)) {
            found.add(Receipt.of(event));
            selected = null;
        }
        return shouldContinue();
    }

    private void visitStreamEvent(EventView event) {
        latest = Written.of(event);
        if (event.streamVersion() <= range.lastVersion()
                && (!selectsOnlyErased || hasName(event, ERASED_NAME))) {
            selected = latest;
            nextVersion = event.streamVersion() + 1;
            checkedEvents++;
            unrelated = 0;
        }
    }

    private boolean isReceiptOfSelectedEvent(EventView event) {
        if (selected == null || latest == null || !hasName(event, RECEIPT_NAME)) {
            return false;
        }
        boolean isOfLaterTransaction =
                latest.sharesTransactionWith(event) && !selected.sharesTransactionWith(event);
        return !isOfLaterTransaction && lastVersionIn(event) == latest.version();
    }

    private boolean shouldContinue() {
        return !isFull() && (selected != null || unrelated < MAX_UNRELATED);
    }

    /** Searches the sequences of the stream's trims, whose events compaction has removed. */
    private void searchTrims(long lastVersion) throws IOException {
        long number =
                reader.latestTrimMetadata(range.streamId(), range.key(), watermark)
                        .previousNumber();
        long last = lastVersion;
        try {
            while (number >= 0 && last >= range.firstVersion() && mayReadPageOfTrims()) {
                byte[] payload = tombstonePayload(number);
                Tombstone trim =
                        payload == null
                                ? null
                                : Tombstone.parse(partitionId, number, 0, 0, payload);
                if (payload == null || trim == null) {
                    return;
                }
                long first = Math.max(range.firstVersion(), trim.firstVersion());
                last = Math.min(last, trim.lastVersion());
                if (first <= last && searchTrim(trim)) {
                    checkedEvents += last - first + 1;
                    last = first - 1;
                }
                number = TrimTombstoneMetadata.parse(payload).previousNumber();
            }
        } catch (CorruptSegmentException _) {
            // The remaining events count as unchecked.
        }
    }

    private byte @Nullable [] tombstonePayload(long number) throws IOException {
        return FirstEventReader.readFromStream(
                        reader,
                        Tombstone.STREAM,
                        Tombstone.partitionKeyOf(partitionId),
                        ScanRange.ascending(number, number),
                        watermark,
                        EventFieldCopier::payloadOf)
                .orElse(null);
    }

    /** Returns false if the search has stopped before the end of the trim's sequences. */
    private boolean searchTrim(Tombstone trim) throws IOException {
        EventVisitor collector =
                receipt -> {
                    long version = lastVersionIn(receipt);
                    if (range.firstVersion() <= version && version <= range.lastVersion()) {
                        found.add(Receipt.of(receipt));
                    }
                    return !isFull();
                };
        long next = trim.firstSequence();
        while (next != ScanRange.NO_MORE && mayReadPageOfTrims()) {
            ScanRange rest =
                    withTrimmed(next, trim.lastSequence() + MAX_DISTANCE)
                            .selecting(named(RECEIPT_NAME));
            next =
                    reader.scanPartition(
                            partitionId, rest, ScanRange.MAX_LOOKED_AT, watermark, collector);
        }
        return next == ScanRange.NO_MORE;
    }

    private boolean mayReadPageOfTrims() {
        return !isFull() && pagesOfTrims++ < MAX_PAGES_OF_TRIMS;
    }

    private boolean isFull() {
        return found.size() >= limit;
    }

    private boolean isOfStream(EventView event) {
        return Arrays.equals(EventFieldCopier.streamIdBytesOf(event), range.streamId().utf8());
    }

    private long lastVersionIn(EventView receipt) {
        return ReceiptPayload.lastVersionOf(range.streamId(), EventFieldCopier.payloadOf(receipt));
    }

    private static boolean hasName(EventView event, byte[] name) {
        return Arrays.equals(EventFieldCopier.nameOf(event), name);
    }

    private static EventSelection named(byte[] name) {
        return new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, List.of(name));
    }

    /** Returns a range that includes the trimmed events that await compaction. */
    private static ScanRange withTrimmed(long first, long last) {
        return ScanRange.ascending(first, last).since(0);
    }
}
