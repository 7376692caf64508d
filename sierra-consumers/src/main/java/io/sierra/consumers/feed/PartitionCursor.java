package io.sierra.consumers.feed;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.gaps.ErasedEvent;
import io.sierra.consumers.gaps.SequenceRange;
import io.sierra.consumers.gaps.Verdict;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.SequenceJumps;
import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One input of the {@link FeedMerger}: reads, encodes and buffers the next events of one partition,
 * in batches, for one {@code EFEED} reply.
 */
final class PartitionCursor implements EventVisitor {
    private static final int MIN_BATCH = 2;
    private static final int MAX_BATCH = 1_024;

    /** Reading ahead by this many events makes up for the cost of starting a scan. */
    private static final int READ_AHEAD_BATCH = 16;

    /** The heap that a {@link Step} takes without its encoded event. */
    private static final int STEP_BYTES = 128;

    private final int partitionId;
    private final long end;
    private final NodeReader reader;
    private final EventFilter filter;
    private final PartitionMergeTimeResolver lookahead;

    /** The partition's share of a page, which is the size of the first batch. */
    private final PageLimit share;

    private final FeedEventEncoder encoder;
    private final SequenceGapTracker pageGaps;
    private final ScanSkipBudget skips;

    /** A read that already has an event leaves the page's budget to the reads that have none. */
    private final ScanSkipBudget readAheadSkips = new ScanSkipBudget(0);

    private ArrayDeque<Step> buffer = new ArrayDeque<>();
    private long bufferedBytes;
    private int passedCount;
    private long passedBytes;
    private long passedHeapBytes;

    /**
     * An event, and what lies between the previous event and this event.
     *
     * @param encoded null if the event is not selected, or must be read again
     * @param gaps the sequences without an event; null if there are none
     * @param followsSkip true if the index has skipped sequences
     * @param erased null unless the event is erased, and the consumer needs its payload
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Step(
            FeedEventHeader header,
            byte @Nullable [] encoded,
            @Nullable SequenceRange gaps,
            boolean followsSkip,
            @Nullable ErasedEvent erased) {
        int heapBytes() {
            return STEP_BYTES + (encoded == null ? 0 : encoded.length);
        }
    }

    // What the read has passed since the last event in the buffer.
    private @Nullable SequenceRange gaps;
    private boolean hasSkipped;

    private SequenceJumps jumps = SequenceJumps.NONE;

    /** The first sequence that has not been read into the buffer. */
    private long unread;

    private long readCount;
    private long batchBytes;

    /** The first sequence that the page has not passed. */
    private long position;

    /** The last event that the page has passed; null if there is none. */
    private @Nullable FeedEventHeader last;

    private long sortTime;

    private boolean isPaused;

    PartitionCursor(
            int partitionId,
            long position,
            long end,
            NodeReader reader,
            EventFilter filter,
            PartitionMergeTimeResolver lookahead,
            PageLimit share,
            FeedEventEncoder encoder,
            SequenceGapTracker pageGaps,
            ScanSkipBudget skips) {
        this.skips = skips;
        this.pageGaps = pageGaps;
        this.partitionId = partitionId;
        this.position = position;
        this.unread = position;
        this.end = end;
        this.reader = reader;
        this.filter = filter;
        this.lookahead = lookahead;
        this.share = share;
        this.encoder = encoder;
    }

    int partitionId() {
        return partitionId;
    }

    long bufferedBytes() {
        return bufferedBytes;
    }

    @Nullable FeedEventHeader last() {
        return last;
    }

    /** Returns the time that {@link #updateSortTime} computed. */
    long sortTime() {
        return sortTime;
    }

    /**
     * Computes the sort time of the next transaction; returns false if there is none. Until the
     * first {@link #peek}, the time may come from the cache and be too early.
     */
    boolean updateSortTime() throws IOException {
        FeedEventHeader head =
                isSortTimeCached() && !isPaused
                        ? lookahead.cachedHead(position, pageGaps.orderQuery())
                        : null;
        if (head == null) {
            Step next = peek();
            if (next == null) {
                sortTime = Long.MIN_VALUE; // after a pause, the next event may precede all others
                return isPaused;
            }
            head = next.header();
        }
        lookahead.cacheHead(position, pageGaps.orderQuery(), head);
        sortTime = lookahead.sortTime(head, reader, end);
        return true;
    }

    /** Returns true if {@link #updateSortTime} did not have to read the partition. */
    boolean isSortTimeCached() {
        return readCount == 0;
    }

    /** Returns true if the page's budget has run out before the next event was found. */
    boolean isPaused() {
        return isPaused;
    }

    /** Returns the next event without passing it; null at the end, or after a pause. */
    @Nullable Step peek() throws IOException {
        if (buffer.isEmpty() && unread < end && !isPaused) {
            read(readCount == 0 ? share.events() + 1 : readCount / 4);
            isPaused = buffer.isEmpty() && unread < end;
        }
        return buffer.peek();
    }

    private void read(long count) throws IOException {
        jumps = reader.sequenceJumps(partitionId);
        batchBytes = 0;
        long limit =
                reader.isPrefetched(partitionId, unread)
                        ? 1
                        : Math.clamp(count, MIN_BATCH, MAX_BATCH);
        ScanSkipPolicy policy =
                new ScanSkipPolicy(
                        pageGaps.query(),
                        this::onSkipped,
                        buffer.isEmpty() ? skips : readAheadSkips,
                        readAheadSkips);
        long next =
                reader.scanPartition(
                        partitionId,
                        ScanRange.ascending(unread, end - 1),
                        limit,
                        end,
                        policy,
                        this);
        long readEnd = next == ScanRange.NO_MORE ? end : next;
        addGapBefore(readEnd);
        unread = readEnd;
    }

    /** Says whether the page may pass the next event, and the gaps before it. */
    Verdict checkNext() throws IOException {
        Verdict verdict = pageGaps.check(partitionId, nextGaps(), unread);
        Step head = buffer.peek();
        return verdict.mayPass() && head != null ? pageGaps.check(head.erased()) : verdict;
    }

    /** After the last event, returns true if the partition ends with missing sequences. */
    boolean endsInGap() {
        return gaps != null;
    }

    private @Nullable SequenceRange nextGaps() {
        Step head = buffer.peek();
        return head == null ? gaps : head.gaps();
    }

    /**
     * Passes the gaps that the cursor has read before its next event, and returns false if there
     * are none. Ends the use of the cursor.
     */
    boolean passGaps() throws IOException {
        Step head = buffer.peek();
        SequenceRange found = nextGaps();
        if (found == null && !isPaused) {
            return false;
        }
        pageGaps.onPassed(partitionId, found, head == null ? hasSkipped : head.followsSkip());
        position = head == null ? unread : head.header().sequence();
        return true;
    }

    long position() {
        return position;
    }

    /** After this cursor's page, reads the events that the next page will probably need. */
    void readAhead() {
        readAheadLike(this);
    }

    /**
     * Makes the buffer hold somewhat more than a cursor's page has taken from the partition. If
     * that is only a few events, fills the buffer for several pages.
     */
    private void readAheadLike(PartitionCursor model) {
        int needed = model.passedCount + model.passedCount / 4 + MIN_BATCH;
        if (model.passedCount == 0 || buffer.size() >= needed) {
            return;
        }
        long affordable = encoder.readAheadBytes() * model.passedCount / model.passedHeapBytes;
        long wanted = Math.max(needed, Math.min(READ_AHEAD_BATCH, affordable));
        long leftBytes = (model.passedBytes + model.passedBytes / 4) * wanted / needed;
        try {
            while (buffer.size() < wanted
                    && leftBytes > 0
                    && unread < end
                    && encoder.hasRoom()
                    && reader.isLocal(partitionId)) {
                ReaderPoolGuard.callWithoutColdStorage(() -> {
                    read(wanted - buffer.size());
                    return null;
                });
                if (batchBytes == 0) {
                    return; // the scan has paused, or has reached the end
                }
                leftBytes -= batchBytes;
            }
        } catch (IOException | RuntimeException _) {
            // Only a page that needs these events may fail, or wait for cold storage.
            buffer.clear();
            encoder.adjustBufferedBytes(-bufferedBytes);
            bufferedBytes = 0;
            restartAfterBuffer();
        }
    }

    /** Takes over the buffer of the previous page's cursor, unless a new read could differ. */
    void continueFrom(PartitionCursor previous) {
        if (previous.position == position
                && previous.end <= end
                && reader.isLocal(partitionId)
                && !mayHaveTombstonesFrom(previous.end)) {
            buffer = previous.buffer;
            bufferedBytes = previous.bufferedBytes;
            encoder.adjustBufferedBytes(bufferedBytes);
            restartAfterBuffer();
            readAheadLike(previous); // if the request has overtaken the preparation
        }
    }

    private void restartAfterBuffer() {
        readCount = buffer.size();
        unread = buffer.isEmpty() ? position : buffer.getLast().header().sequence() + 1;
        gaps = null;
        hasSkipped = false;
    }

    /** Only a tombstone in the same partition changes what a read returns for a committed event. */
    private boolean mayHaveTombstonesFrom(long sequence) {
        PartitionKey key = Tombstone.partitionKeyOf(partitionId);
        try {
            return sequence < end
                    && ReaderPoolGuard.callWithoutColdStorage(() ->
                            reader.streamVersion(Tombstone.STREAM, key, sequence)
                                    != reader.streamVersion(Tombstone.STREAM, key, end));
        } catch (IOException _) {
            return true;
        }
    }

    private boolean onSkipped(long first, long skippedEnd) {
        addGapBefore(first);
        unread = skippedEnd;
        hasSkipped = true;
        return true;
    }

    /** A jump is no gap, because it hides no event. */
    private void addGapBefore(long sequence) {
        if (sequence > unread
                && jumps.countSequencesBefore(sequence) > jumps.countSequencesBefore(unread)) {
            SequenceRange gap =
                    new SequenceRange(jumps.skipForward(unread), jumps.skipBackward(sequence));
            gaps = SequenceRange.span(gaps, gap);
        }
    }

    @Override
    public boolean onEvent(EventView event) {
        boolean isSelected = filter.matches(event);
        byte[] encoded = isSelected ? encoder.tryEncode(event) : null;
        FeedEventHeader header =
                isSelected
                        ? FeedEventHeader.ofSelected(event, encoder.lastEscapeOverheadBytes())
                        : FeedEventHeader.of(event);
        addGapBefore(header.sequence());
        Step step = new Step(header, encoded, gaps, hasSkipped, pageGaps.asErasedEvent(event));
        buffer.add(step);
        bufferedBytes += step.heapBytes();
        encoder.adjustBufferedBytes(step.heapBytes());
        gaps = null;
        hasSkipped = false;
        unread = header.sequence() + 1;
        readCount++;
        batchBytes += header.sizeBytes();
        return batchBytes < share.bytes();
    }

    /** Passes the event that {@link #peek} returned. */
    void advance() {
        Step step = buffer.remove();
        bufferedBytes -= step.heapBytes();
        encoder.adjustBufferedBytes(-STEP_BYTES); // the page keeps the encoded event
        passedCount++;
        passedHeapBytes += step.heapBytes();
        passedBytes += step.header().sizeBytes();
        last = step.header();
        position = last.sequence() + 1;
    }
}
