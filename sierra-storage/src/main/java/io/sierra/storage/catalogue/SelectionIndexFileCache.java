package io.sierra.storage.catalogue;

import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.selection.SelectionIndexFile;
import java.io.IOException;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A small cache of the older files of the {@code SelectionIndex}, which lists events by name and
 * stream category. The lookup tables of these <i>retired</i> files are no longer kept on the heap,
 * so a read opens them on demand through this cache. Thread-safe.
 */
final class SelectionIndexFileCache {
    private static final int CACHED_FILES = 8;

    /** Opens the file of a whole segment. */
    interface Opener {
        SelectionIndexFile open(int segment) throws IOException;
    }

    private record Cached(int segment, SelectionIndexFile file) {}

    private final BucketIndex index;
    private final Opener opener;
    private final IntConsumer onUnreadable;
    private final BitSet segments = new BitSet();

    /** A race can leave a replaced file here, which the first failed read then removes. */
    private final AtomicReferenceArray<@Nullable Cached> cache =
            new AtomicReferenceArray<>(CACHED_FILES);

    SelectionIndexFileCache(BucketIndex index, Opener opener, IntConsumer onUnreadable) {
        this.index = index;
        this.opener = opener;
        this.onUnreadable = onUnreadable;
    }

    /** Adds a segment, or notes that its file was replaced. */
    synchronized void add(int segment) {
        segments.set(segment);
        uncache(segment);
    }

    synchronized void remove(int segment) {
        segments.clear(segment);
        uncache(segment);
    }

    synchronized boolean contains(int segment) {
        return segments.get(segment);
    }

    private synchronized boolean isEmpty() {
        return segments.isEmpty();
    }

    void uncache(int segment) {
        cache.set(segment % CACHED_FILES, null);
    }

    /** Returns the file that covers a sequence; null if it is not retired or is unreadable. */
    @Nullable SelectionIndexFile fileOf(int partitionId, long sequence) throws IOException {
        FoundEvent found = new FoundEvent();
        if (isEmpty() || index.lastSequenceUpTo(partitionId, sequence, found) < 0) {
            return null;
        }
        int segment = FrameLocation.segmentNumber(found.location());
        if (!contains(segment)) {
            return null;
        }
        Cached cached = cache.get(segment % CACHED_FILES);
        if (cached != null && cached.segment == segment) {
            return cached.file;
        }
        try {
            SelectionIndexFile file = opener.open(segment);
            cache.set(segment % CACHED_FILES, new Cached(segment, file));
            return file;
        } catch (IOException e) {
            if (SelectionIndexFile.needsRebuild(e)) {
                onUnreadable.accept(segment);
            }
            return null;
        }
    }
}
