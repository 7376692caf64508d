package io.sierra.storage.backup;

import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Hands the events of a partition on, and tells what has expired between them. It holds some back:
 * one question does for all their gaps, and has to come after they were read, since more may expire
 * at any time.
 */
final class EventGaps implements EventBackup.Receiver {
    private static final int MAX_HELD_EVENTS = 1_000;
    private static final long MAX_HELD_BYTES = 8 << 20;

    /** Takes events and gaps in the order of their sequences. */
    interface Listener {
        void onEvent(EventBackup.Event event) throws IOException;

        /** Takes expired events up to an exclusive end, and last versions among them. */
        void onGone(long endSequence, List<LostEntries.Versions> lastVersions) throws IOException;
    }

    private final EventBackup.Source source;
    private final int partitionId;
    private final Listener listener;
    private final List<EventBackup.Event> held = new ArrayList<>();
    private long heldBytes;

    /** First sequence that was not handed on. */
    private long next;

    /** Latest answer of the source; null if there is none since events were read. */
    private @Nullable ExpiredRange gone;

    /** Number of its versions that are passed. */
    private int passed;

    EventGaps(EventBackup.Source source, int partitionId, long first, Listener listener) {
        this.source = source;
        this.partitionId = partitionId;
        this.next = first;
        this.listener = listener;
    }

    @Override
    public void receive(EventBackup.Event event) throws IOException {
        held.add(event);
        heldBytes += (long) event.event().payload().length + event.event().metadata().length;
        if (held.size() == MAX_HELD_EVENTS || heldBytes > MAX_HELD_BYTES) {
            handOn(event.sequence() + 1);
        }
    }

    /** Hands on all before an exclusive end, up to which the events are read. */
    void handOn(long end) throws IOException {
        gone = null;
        for (EventBackup.Event event : held) {
            passGap(event.sequence(), end);
            if (event.sequence() != next) {
                throw missing(next);
            }
            listener.onEvent(event);
            next++;
        }
        passGap(end, end);
        held.clear();
        heldBytes = 0;
    }

    private void passGap(long gapEnd, long readEnd) throws IOException {
        while (next < gapEnd) {
            ExpiredRange known = gone;
            if (known == null || known.endSequence() <= next) {
                known = source.gone(partitionId, next, readEnd);
                if (known == null || known.endSequence() <= next) {
                    throw missing(next);
                }
                if (known.lostSequence() != ExpiredRange.NONE) {
                    throw missing(known.lostSequence());
                }
                gone = known;
                passed = 0;
            }
            long end = Math.min(gapEnd, known.endSequence());
            listener.onGone(end, versionsBefore(end, known.lastVersions()));
            next = end;
        }
    }

    /** Leaves out those of events that were read before they expired. */
    private List<LostEntries.Versions> versionsBefore(
            long end, List<ExpiredRange.LastVersion> all) {
        List<LostEntries.Versions> versions = new ArrayList<>();
        for (; passed < all.size() && all.get(passed).sequence() < end; passed++) {
            ExpiredRange.LastVersion last = all.get(passed);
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
        return new IOException(
                "partition %d lacks event %d: a store with an accepted data loss can only"
                                .formatted(partitionId, sequence)
                        + " be backed up from its files, with --dir");
    }
}
