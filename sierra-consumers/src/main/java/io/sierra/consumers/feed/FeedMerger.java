package io.sierra.consumers.feed;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.SequenceRange;
import io.sierra.consumers.gaps.Verdict;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.consumer.EventHash;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.ScanSkipBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.stream.IntStream;
import org.agrona.collections.Int2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the events of all partitions by time, a transaction at a time, to choose the events of one
 * {@code EFEED} reply. It keeps event headers and a bounded number of encoded events, so its memory
 * does not depend on the size of the events.
 */
public final class FeedMerger {
    /** A page ends after skipping this many events, which bounds the time that it takes. */
    private static final int MAX_SKIPPED_EVENTS = 10_000;

    private static final long MAX_SKIPPED_BYTES = 64L << 20;

    private static final Comparator<PartitionCursor> BY_TIME =
            (a, b) ->
                    a.sortTime() == b.sortTime()
                            ? Integer.compare(a.partitionId(), b.partitionId())
                            : Long.compare(a.sortTime(), b.sortTime());

    private final NodeReader reader;
    private final EventFilter filter;
    private final PageLimit limit;
    private final FeedReadCache session;

    private final List<FeedPage.Entry> events = new ArrayList<>();

    /** By partition id, the last event that the page has passed. */
    private final Int2ObjectHashMap<FeedEventHeader> passed = new Int2ObjectHashMap<>();

    private final FeedEventEncoder encoder;
    private final PriorityQueue<PartitionCursor> heads = new PriorityQueue<>(BY_TIME);

    /** The cursors that have only a gap left, such as a loss, for the guard to check. */
    private final List<PartitionCursor> finalGaps = new ArrayList<>();

    private long bytes;

    /** The limit after the first transaction. */
    private PageLimit laterLimit;

    /** The events that the page has before the merged events. */
    private long precedingEvents;

    private int skippedEvents;
    private long skippedBytes;

    /** Why the page ends where it does, if a guard has stopped it. */
    private Verdict verdict = Verdict.PASS;

    private final SequenceGapTracker gaps;
    private final ScanSkipBudget skips = new ScanSkipBudget();

    /** Takes a null guard if the page may pass every gap. */
    public FeedMerger(
            NodeReader reader,
            EventFilter filter,
            PageLimit limit,
            FeedReadCache session,
            FeedEventEncoder encoder,
            @Nullable CompletenessGuard guard) {
        this.encoder = encoder;
        this.reader = reader;
        this.filter = filter;
        this.limit = limit;
        this.laterLimit = limit;
        this.session = session;
        this.gaps = new SequenceGapTracker(reader, session, filter.query(), guard);
    }

    /**
     * After {@link #merge}, fails a poll that has no events to return before a rejected gap.
     *
     * @throws CommandRejectedException if the page ends at such a gap
     */
    public void throwIfStoppedAtGap() {
        verdict.throwIfGap();
    }

    /**
     * Returns the page after a token. Call only once.
     *
     * @param ends by partition id, the exclusive end to read up to
     * @param prepared must have been read with the same filter, permissions and encoding
     */
    public FeedPage merge(FeedToken start, long[] ends, PrefetchedPage prepared)
            throws IOException {
        open(start, ends, prepared);
        boolean endsInGaps = takeTransactions() && skips.isExhausted();
        FeedToken token =
                passed.isEmpty() && !endsInGaps && finalGaps.isEmpty() ? start : start.copy();
        passed.forEach((partitionId, last) -> {
            token.next()[partitionId] = last.sequence() + 1;
            token.hashes()[partitionId] = last.hash();
        });
        if (endsInGaps) {
            passGaps(token);
        }
        boolean isCaughtUp = heads.isEmpty() && passFinalGaps(token);
        return new FeedPage(events, token, isCaughtUp, gaps.skipsExpired());
    }

    /**
     * Fills the page; returns false if the last transaction did not fit or follows a rejected gap.
     */
    private boolean takeTransactions() throws IOException {
        boolean isFull = false;
        while (!isFull && !heads.isEmpty() && !heads.element().isPaused()) {
            PartitionCursor cursor = heads.remove();
            if (cursor.isSortTimeCached()) {
                if (cursor.peek() != null || cursor.isPaused()) {
                    requeue(cursor);
                } else {
                    noteFinalGap(cursor);
                }
            } else if (takeTransaction(cursor)) {
                requeue(cursor);
                isFull =
                        skippedEvents >= MAX_SKIPPED_EVENTS
                                || skippedBytes >= MAX_SKIPPED_BYTES
                                || skips.isExhausted();
            } else {
                heads.add(cursor);
                return false;
            }
        }
        return true;
    }

    private boolean endsAtGap(PartitionCursor cursor) throws IOException {
        verdict = cursor.checkNext();
        return !verdict.mayPass();
    }

    /** Moves a token past the gaps that were read, so that the next page gets further. */
    private void passGaps(FeedToken token) throws IOException {
        List<Integer> moved = new ArrayList<>();
        for (PartitionCursor cursor : heads) {
            if (cursor.checkNext().mayPass() && cursor.passGaps()) {
                token.next()[cursor.partitionId()] = cursor.position();
                moved.add(cursor.partitionId());
            }
        }
        if (moved.isEmpty() && !heads.isEmpty() && heads.element().isPaused()) {
            verdict = heads.element().checkNext();
        }
        FeedEventHeader.prefetchHashes(reader, token.next(), moved.stream().mapToInt(id -> id));
        for (int id : moved) {
            token.hashes()[id] = FeedEventHeader.hashBefore(reader, id, token.next()[id]);
        }
    }

    /**
     * Moves a token past the gaps that no event follows, and returns false if the guard objects. A
     * consumer has caught up only beyond them, because its token then loses its start.
     */
    private boolean passFinalGaps(FeedToken token) throws IOException {
        for (PartitionCursor cursor : finalGaps) {
            if (endsAtGap(cursor) || !cursor.passGaps()) {
                return false;
            }
            token.next()[cursor.partitionId()] = cursor.position();
            token.hashes()[cursor.partitionId()] = EventHash.UNKNOWN;
        }
        return true;
    }

    /** Accounts for the events that begin the page. */
    public void deductFromPageLimit(PageLimit used) {
        precedingEvents = used.events();
        bytes = used.bytes();
    }

    private long pageEvents() {
        return precedingEvents + events.size();
    }

    /** Leaves room for other events, unless that would split a transaction. */
    public void reserveEventSlots(long count) {
        if (count > 0) {
            laterLimit = new PageLimit(limit.events() - count, limit.bytes() / 2);
        }
    }

    /** After {@link #merge}, returns the room that the page has left. */
    public PageLimit remainingPageLimit() {
        return new PageLimit(limit.events() - pageEvents(), limit.bytes() - bytes);
    }

    /** After {@link #merge}, returns the cursors that can prepare the next page, or null. */
    public @Nullable PrefetchedPage cursorsForNextPage() {
        encoder.reset();
        heads.forEach(cursor -> encoder.adjustBufferedBytes(cursor.bufferedBytes()));
        return !heads.isEmpty() && encoder.hasRoom() && gaps.showsAllGaps() && !skips.isExhausted()
                ? new PrefetchedPage(heads, encoder.heapBytes(), reader.transferPrefetchedEvents())
                : null;
    }

    private void open(FeedToken start, long[] watermarks, PrefetchedPage prepared)
            throws IOException {
        long[] next = start.next();
        long[] ends = watermarks.clone();
        IntStream.Builder behind = IntStream.builder();
        for (int id = 0; id < next.length; id++) {
            if (next[id] < ends[id]) { // a partition that ends with a jump may need no read
                ends[id] = reader.sequenceJumps(id).skipBackward(ends[id]);
                behind.add(id);
            }
        }
        int[] active = behind.build().filter(id -> next[id] < ends[id]).toArray();
        reader.prefetch(
                IntStream.of(active).mapToObj(id -> PartitionScan.of(id, next[id], ends[id])),
                limit.dividedBy(1).events(),
                gaps.query());
        for (int id : active) {
            PageLimit share = limit.dividedBy(active.length);
            PartitionMergeTimeResolver lookahead = session.lookahead(id);
            PartitionCursor cursor =
                    new PartitionCursor(
                            id, next[id], ends[id], reader, filter, lookahead, share, encoder, gaps,
                            skips);
            prepared.handOverTo(cursor);
            requeue(cursor);
        }
    }

    private void requeue(PartitionCursor cursor) throws IOException {
        if (cursor.updateSortTime()) {
            heads.add(cursor);
        } else {
            session.onCaughtUp(cursor.partitionId());
            noteFinalGap(cursor);
        }
    }

    private void noteFinalGap(PartitionCursor cursor) {
        if (gaps.hasGuard() && cursor.endsInGap()) {
            finalGaps.add(cursor);
        }
    }

    /**
     * Adds the next transaction of a partition; returns false if the page is full. A transaction
     * that does not fit is left for the next page, unless this page would then be empty. So is one
     * that has or follows a gap.
     */
    private boolean takeTransaction(PartitionCursor cursor) throws IOException {
        int countBefore = events.size();
        long bytesBefore = bytes;
        boolean isFirst = pageEvents() == 0;
        FeedEventHeader first = Objects.requireNonNull(cursor.peek()).header();
        SequenceRange found = null;
        boolean followsSkip = false;
        boolean fits = true;
        for (PartitionCursor.Step next = cursor.peek();
                next != null && next.header().isInTransactionOf(first);
                next = cursor.peek()) {
            fits =
                    !endsAtGap(cursor)
                            && tryAdd(cursor.partitionId(), next, isFirst ? limit : laterLimit);
            if (!fits) {
                break;
            }
            found = SequenceRange.span(found, next.gaps());
            followsSkip |= next.followsSkip();
            cursor.advance();
        }
        if (!fits && (!isFirst || !verdict.mayPass())) {
            events.subList(countBefore, events.size()).clear();
            bytes = bytesBefore;
        } else {
            passed.put(cursor.partitionId(), Objects.requireNonNull(cursor.last()));
            gaps.onPassed(cursor.partitionId(), found, followsSkip);
        }
        return fits;
    }

    private boolean tryAdd(int partitionId, PartitionCursor.Step step, PageLimit size) {
        FeedEventHeader event = step.header();
        if (!event.isSelected()) {
            skippedEvents++;
            skippedBytes += event.sizeBytes();
            return true;
        }
        bytes += event.sizeBytes();
        if (pageEvents() > 0 && (pageEvents() >= size.events() || bytes > size.bytes())) {
            return false;
        }
        events.add(
                new FeedPage.Entry(
                        partitionId, event.sequence(), step.encoded(), /* isRetry= */ false));
        return true;
    }
}
