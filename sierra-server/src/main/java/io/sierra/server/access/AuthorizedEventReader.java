package io.sierra.server.access;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.EventCountAccumulator;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.PrefetchedLookup;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.WouldBlockException;
import io.sierra.storage.segment.LostEventRange;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An event reader for a user who may not read every stream. Reads by event id or by partition skip
 * the events of hidden streams. Reads of a single stream are not checked here, because a request
 * that names a hidden stream is rejected before it runs.
 */
public final class AuthorizedEventReader implements EventReader {
    /** Consecutive hidden events after which a scan moves off the shared reader threads. */
    private static final int MAX_INLINE_HIDDEN_EVENTS = 10_000;

    /** Minimum page size when listing streams to filter. */
    private static final int MIN_LISTED = 1_000;

    /** Pages that a stream listing may read before it moves off the shared reader threads. */
    private static final int MAX_INLINE_PAGES = 10;

    /** Maximum number of unfiltered pages that are read for one page of results. */
    private static final int MAX_PAGES = 1_000;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final EventReader reader;
    private final User user;

    public AuthorizedEventReader(EventReader reader, User user) {
        this.reader = reader;
        this.user = user;
    }

    /** Returns a filter that tests each event against the account's current permissions. */
    public static EventFilter filter(Account account) {
        EventVisibilityChecker name = new EventVisibilityChecker();
        return event -> {
            User limits = account.userIfRestricted();
            return limits == null || name.isVisibleTo(limits, event);
        };
    }

    @Override
    public long watermark(int partitionId) {
        return reader.watermark(partitionId);
    }

    @Override
    public long trimHorizonMillis(int partitionId) throws IOException {
        return reader.trimHorizonMillis(partitionId);
    }

    @Override
    public SequenceJumps sequenceJumps(int partitionId) throws IOException {
        return reader.sequenceJumps(partitionId);
    }

    @Override
    public @Nullable SequenceJumps cachedJumps(int partitionId) {
        return reader.cachedJumps(partitionId);
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        throw lossesAreHidden();
    }

    @Override
    public ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        throw lossesAreHidden();
    }

    @Override
    public @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException {
        throw lossesAreHidden();
    }

    /** Expired and lost ranges describe all streams of a partition, including hidden ones. */
    private static IOException lossesAreHidden() {
        return new IOException("only the reader of a store or node can report expired events");
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, PrefetchedLookup.NONE, visitor);
    }

    /**
     * If the event is hidden, also looks up a random id. The reply then takes as long as for a
     * missing event, and reports unreadable partitions in the same way.
     */
    @Override
    public boolean get(EventId id, PrefetchedLookup hint, EventVisitor visitor) throws IOException {
        EventVisibilityChecker name = new EventVisibilityChecker();
        boolean[] isHidden = {false};
        boolean isFound =
                reader.get(
                        id,
                        hint,
                        event -> {
                            isHidden[0] = !name.isVisibleTo(user, event);
                            return !isHidden[0] && visitor.onEvent(event);
                        });
        if (isFound && isHidden[0]) {
            EventId other = EventId.generate(RANDOM.nextLong() >>> 16, id.hash(), RANDOM);
            return reader.get(other, visitor);
        }
        return isFound;
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, PrefetchedLookup hint)
            throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark, hint);
    }

    @Override
    public long generationStartVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.generationStartVersion(streamId, partitionKey, watermark);
    }

    @Override
    public TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        return reader.latestTrimMetadata(streamId, partitionKey, watermark);
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        return reader.hasStream(streamId, watermarks);
    }

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        return reader.scanStream(streamId, partitionKey, range, count, watermark, visitor);
    }

    /**
     * Returns {@code count} visible events, however many are hidden. After a long run of hidden
     * events, the scan restarts on a dedicated thread.
     */
    @Override
    public long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException {
        if (count == 0) {
            return reader.scanPartition(partitionId, range, count, watermark, skips, visitor);
        }
        EventSelection selection = range.selection();
        if (selection.hasText()) {
            return reader.scanPartition(
                    partitionId,
                    range.selecting(selection.containing("")),
                    Long.MAX_VALUE,
                    watermark,
                    new AuthorizedEventSearch(user, selection.text(), count, visitor));
        }
        FilteredScan scan = new FilteredScan(count, visitor);
        long next =
                reader.scanPartition(partitionId, range, Long.MAX_VALUE, watermark, skips, scan);
        scan.throwIfAborted();
        return next;
    }

    /**
     * Lists only the streams under the literal prefixes of the user's patterns. If many streams
     * there are hidden, the listing moves to a dedicated thread, and is finally rejected as too
     * broad.
     */
    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException {
        List<ListedStream> found = new ArrayList<>();
        int pages = 0;
        for (byte[] prefix : user.readablePrefixesUnder(range.prefix())) {
            StreamNameRange rest = new StreamNameRange(prefix, range.after());
            boolean hasMore = true;
            while (hasMore && found.size() <= count) {
                if (pages > 0) {
                    ReadCancellation.throwIfCancelled();
                }
                StreamListPage page =
                        reader.listStreams(rest, Math.max(count + 1, MIN_LISTED), watermarks);
                page.streams().stream()
                        .filter(stream -> user.mayRead(stream.streamId()))
                        .forEach(found::add);
                hasMore = page.hasMore();
                if (hasMore && ++pages > MAX_INLINE_PAGES) {
                    if (!found.isEmpty() && found.size() <= count) {
                        return new StreamListPage(found, page.resumeAfter());
                    }
                    checkScanBudget(pages);
                }
                rest = hasMore ? rest.after(page.resumeAfter().orElseThrow().utf8()) : rest;
            }
        }
        return StreamListPage.merge(List.of(new StreamListPage(found, Optional.empty())), count);
    }

    /**
     * Counts the events that the user may read. For a user who may read all ordinary streams, this
     * is the store's total minus {@code $users}. Other counts visit each stream.
     */
    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        if (!ReadCancellation.isOnDedicatedThread()) {
            throw new WouldBlockException(); // checking many streams may be slow
        }
        if ((prefix.length > 0 && by != EventGrouping.NONE) || !user.mayReadAllStreams()) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
        byte[] hidden = UserStream.ID.utf8();
        EventCountAccumulator tally = new EventCountAccumulator();
        tally.add(reader.countEvents(prefix, by, watermarks));
        if (prefix.length <= hidden.length
                && Arrays.equals(prefix, 0, prefix.length, hidden, 0, prefix.length)) {
            tally.subtract(reader.countEvents(hidden, by, watermarks));
            tally.add(EventReader.super.countEvents(hidden, by, watermarks)); // re-add the visible
        }
        return tally.counts();
    }

    private static void checkScanBudget(int pages) throws IOException {
        if (pages > MAX_PAGES) {
            throw new IOException(
                    "too many streams had to be scanned to find the streams that this user may"
                            + " read: narrow the search with PREFIX");
        }
        if (!ReadCancellation.isOnDedicatedThread()) {
            throw new WouldBlockException();
        }
    }

    private final class FilteredScan implements EventVisitor {
        private final EventVisibilityChecker name = new EventVisibilityChecker();
        private final EventVisitor visitor;
        private final boolean hasOwnThread = ReadCancellation.isOnDedicatedThread();
        private boolean isAborted;
        private long remaining;
        private long consecutiveHidden;

        FilteredScan(long count, EventVisitor visitor) {
            this.remaining = count;
            this.visitor = visitor;
        }

        /** Throws if the scan stopped early because of too many hidden events. */
        void throwIfAborted() throws IOException {
            if (isAborted) {
                ReadCancellation.throwIfCancelled();
                throw new WouldBlockException();
            }
        }

        @Override
        public boolean onEvent(EventView event) {
            if (!name.isVisibleTo(user, event)) {
                consecutiveHidden++;
                isAborted =
                        consecutiveHidden >= MAX_INLINE_HIDDEN_EVENTS
                                && (!hasOwnThread || ReadCancellation.isCancelled());
                return !isAborted;
            }
            consecutiveHidden = 0;
            boolean wantsMore = visitor.onEvent(event);
            remaining--;
            return wantsMore && remaining > 0;
        }
    }
}
