package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.segment.FrameReader;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Erasures of a bucket that readers follow although the bytes may still be in its files. May be
 * used from any thread.
 */
public final class Erasures {
    /** None, for files of which nobody has erased anything. */
    public static final Erasures NONE = new Erasures();

    private final ConcurrentMap<StreamId, ErasuresOfStream> byStream = new ConcurrentHashMap<>();
    @Published private volatile int count;
    @Published private volatile int added;

    public boolean isEmpty() {
        return count == 0;
    }

    /** Number of erasures, which take memory. */
    public int count() {
        return count;
    }

    /** Number of erasures that were ever added; who remembers it notices new ones. */
    public int added() {
        return added;
    }

    /** Hides the events of an erasure; returns whether it is new. */
    public synchronized boolean add(Erasure erasure) {
        boolean isNew =
                byStream.computeIfAbsent(erasure.streamId(), _ -> new ErasuresOfStream())
                        .add(erasure);
        if (isNew) {
            count++;
            added++;
        }
        return isNew;
    }

    /** Forgets an erasure: it is carried out, or no part of the log any more. */
    public synchronized void remove(Erasure erasure) {
        ErasuresOfStream ofStream = byStream.get(erasure.streamId());
        if (ofStream != null && ofStream.remove(erasure)) {
            count--;
            if (ofStream.isEmpty()) {
                byStream.remove(erasure.streamId());
            }
        }
    }

    /** Whether one of them erases the event at which the reader stands. */
    public boolean concern(FrameReader event) {
        if (count == 0) {
            return false;
        }
        ErasuresOfStream ofStream = byStream.get(event.streamId());
        return ofStream != null
                && ofStream.concern(
                        event.partitionId(), event.streamVersion(), event.partitionSequence());
    }

    /** Whether one of them erases an event of the frame. Moves before its first event. */
    public boolean concernAny(FrameReader frame) {
        boolean isFound = false;
        if (count > 0 && frame.kind().hasEvents()) {
            frame.rewindEvents();
            while (!isFound && frame.nextEvent()) {
                isFound = !frame.isErased() && concern(frame);
            }
            frame.rewindEvents();
        }
        return isFound;
    }
}
