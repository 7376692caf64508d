package io.sierra.backup;

import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEventRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fills the sequence gaps between the events that a backup reads from one partition: asks the
 * server which missing events have expired or were lost, and forwards events and gaps to a listener
 * in order. Events are buffered so that one query covers all their gaps. The query must follow the
 * read, because more events may expire at any time. A transaction is forwarded whole or not at all.
 */
final class SequenceGapFiller implements EventBackup.Receiver {
    private static final int MAX_BUFFERED_EVENTS = 1_000;
    private static final long MAX_BUFFERED_BYTES = 8 << 20;

    /** Receives events and gaps in sequence order. */
    interface Listener {
        void onEvent(EventBackup.Event event) throws IOException;

        /** Reports a gap up to {@code endSequence} (exclusive), with the last versions in it. */
        void onExpiredRange(long endSequence, List<LostEntries.Versions> lastVersions)
                throws IOException;

        /** Reports an accepted loss or a jump up to {@code endSequence} (exclusive). */
        void onLostRange(long endSequence, List<LostEntries.Versions> versions) throws IOException;

        /** Returns the error for a backup that ends inside a jump. */
        IOException divergedError(LostEventRange jump);
    }

    private final EventBackup.Source source;
    private final int partitionId;
    private final Listener listener;
    private final List<EventBackup.Event> buffered = new ArrayList<>();
    private long bufferedBytes;

    /** The events and inner gaps of a transaction, until all its gaps are explained. */
    private final List<IoRunnable> held = new ArrayList<>();

    /** The first sequence that was not forwarded yet. */
    private long next;

    /** The expired range that the source last returned, or null if it must be queried again. */
    private @Nullable ExpiredRange lastRange;

    /** The index of the next unprocessed entry in that range's last versions. */
    private int versionIndex;

    SequenceGapFiller(EventBackup.Source source, int partitionId, long first, Listener listener) {
        this.source = source;
        this.partitionId = partitionId;
        this.next = first;
        this.listener = listener;
    }

    @Override
    public void receive(EventBackup.Event event) throws IOException {
        if ((buffered.size() >= MAX_BUFFERED_EVENTS || bufferedBytes > MAX_BUFFERED_BYTES)
                && !shareTransaction(buffered.getLast(), event)) {
            flushUpTo(buffered.getLast().sequence() + 1);
        }
        buffered.add(event);
        bufferedBytes += (long) event.event().payload().length + event.event().metadata().length;
    }

    private static boolean shareTransaction(EventBackup.Event a, EventBackup.Event b) {
        return a.transactionId().equals(b.transactionId());
    }

    /** Forwards all buffered events and gaps before {@code end}, up to which events were read. */
    void flushUpTo(long end) throws IOException {
        lastRange = null;
        for (int i = 0; i < buffered.size(); i++) {
            EventBackup.Event event = buffered.get(i);
            forwardGap(event.sequence(), end);
            if (event.sequence() != next) {
                throw missing(next);
            }
            held.add(() -> listener.onEvent(event));
            next++;
            if (i + 1 == buffered.size() || !shareTransaction(event, buffered.get(i + 1))) {
                for (IoRunnable call : held) {
                    call.run();
                }
                held.clear();
            }
        }
        forwardGap(end, end);
        buffered.clear();
        bufferedBytes = 0;
    }

    /** Forwards the complete transactions after a failed read. */
    void flushReceived() throws IOException {
        if (!buffered.isEmpty()) {
            EventBackup.Event last = buffered.getLast();
            // The events of a transaction share a frame, so they become unreadable together.
            if (probe(last.sequence()) <= 0
                    || probe(last.sequence() + 1) >= 0
                    || probe(last.sequence()) <= 0) {
                while (!buffered.isEmpty() && shareTransaction(buffered.getLast(), last)) {
                    buffered.removeLast();
                }
            }
        }
        flushUpTo(buffered.isEmpty() ? next : buffered.getLast().sequence() + 1);
    }

    /** Returns 1 if an event can be read, 0 if it has expired, and -1 if the read fails. */
    private int probe(long sequence) throws IOException {
        List<EventBackup.Event> found = new ArrayList<>();
        try {
            source.read(partitionId, sequence, sequence + 1, found::add);
        } catch (UnreadablePartitionException _) {
            return -1;
        }
        return found.size();
    }

    private void forward(IoRunnable gap) throws IOException {
        if (held.isEmpty()) {
            gap.run();
        } else {
            held.add(gap);
        }
    }

    private void forwardGap(long gapEnd, long readEnd) throws IOException {
        while (next < gapEnd) {
            ExpiredRange range = lastRange;
            if (range == null || range.endSequence() <= next) {
                range = source.expiredRange(partitionId, next, readEnd);
                if (range == null || range.endSequence() <= next) {
                    throw missing(next);
                }
                lastRange = range;
                versionIndex = 0;
            }
            long lost = range.lostSequence();
            if (lost == next) {
                forwardLoss(gapEnd);
            } else {
                long end = Math.min(gapEnd, lost == ExpiredRange.NONE ? range.endSequence() : lost);
                List<LostEntries.Versions> versions = versionsBefore(end, range.lastVersions());
                forward(() -> listener.onExpiredRange(end, versions));
                next = end;
            }
        }
    }

    private void forwardLoss(long gapEnd) throws IOException {
        LostEventRange loss = source.lostRange(partitionId, next);
        if (loss == null) {
            throw missing(next);
        }
        if (loss.firstSequence() < next) {
            throw loss.isSequenceJump()
                    ? listener.divergedError(loss)
                    : new LostEventsInBackupException();
        }
        long end = Math.min(gapEnd, loss.endSequence());
        forward(() -> listener.onLostRange(end, loss.versions()));
        next = end;
        lastRange = null; // a range names only its first loss
    }

    /** Returns the gap's last versions, except for events that were read before they expired. */
    private List<LostEntries.Versions> versionsBefore(
            long end, List<ExpiredRange.LastVersion> all) {
        List<LostEntries.Versions> versions = new ArrayList<>();
        for (;
                versionIndex < all.size() && all.get(versionIndex).sequence() < end;
                versionIndex++) {
            ExpiredRange.LastVersion last = all.get(versionIndex);
            if (last.sequence() >= next) {
                versions.add(
                        new LostEntries.Versions(
                                last.stream().high(),
                                last.stream().low(),
                                last.version(),
                                /* count= */ 1));
            }
        }
        return versions;
    }

    private IOException missing(long sequence) {
        return new UnreadablePartitionException(
                "partition %d lacks event %d, and the server reports neither an expiry nor an accepted data loss: back up the files with --dir"
                        .formatted(partitionId, sequence));
    }
}
