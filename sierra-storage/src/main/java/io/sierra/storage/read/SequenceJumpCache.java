package io.sierra.storage.read;

import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the jumps of a reader's partitions. A store that was never restored needs no search,
 * because its partitions are shorter than a jump. Thread-safe.
 */
public final class SequenceJumpCache {
    private static final Logger LOG = LoggerFactory.getLogger(SequenceJumpCache.class);

    private final IntPredicate isOffline;
    private final Map<Integer, Search> searches = new ConcurrentHashMap<>();
    private final Set<Integer> loading = ConcurrentHashMap.newKeySet();

    /**
     * The jumps of a partition below a watermark.
     *
     * @param wasOffline true if the search may have used an incomplete index
     */
    private record Search(SequenceJumps jumps, long watermark, boolean wasOffline) {}

    public SequenceJumpCache(IntPredicate isOffline) {
        this.isOffline = isOffline;
    }

    /** See {@link EventReader#sequenceJumps}. */
    public SequenceJumps get(int partitionId, EventReader reader) throws IOException {
        long watermark = reader.watermark(partitionId);
        SequenceJumps jumps = cached(partitionId, watermark);
        if (jumps == null) {
            boolean wasOffline = isOffline.test(partitionId);
            jumps = SequenceJumps.find(watermark, at -> reader.lostRange(partitionId, at));
            searches.put(partitionId, new Search(jumps, watermark, wasOffline));
        }
        return jumps;
    }

    /** See {@link EventReader#cachedJumps}. */
    public @Nullable SequenceJumps getIfCached(int partitionId, EventReader reader) {
        SequenceJumps jumps = cached(partitionId, reader.watermark(partitionId));
        if (jumps == null && loading.add(partitionId)) {
            Thread.ofVirtual().name("sierra-jumps").start(() -> load(partitionId, reader));
        }
        return jumps;
    }

    /** A jump commits as a whole, so a search stays valid until another jump could have fitted. */
    private @Nullable SequenceJumps cached(int partitionId, long watermark) {
        if (watermark < SequenceJump.MIN_LENGTH) {
            return SequenceJumps.NONE;
        }
        Search search = searches.get(partitionId);
        if (search == null) {
            return null;
        }
        boolean isValid =
                watermark - search.watermark < SequenceJump.MIN_LENGTH
                        && (!search.wasOffline || isOffline.test(partitionId));
        return isValid ? search.jumps : null;
    }

    private void load(int partitionId, EventReader reader) {
        try {
            var _ = get(partitionId, reader);
        } catch (IOException | RuntimeException e) {
            LOG.debug("cannot find the sequence jumps of partition {}", partitionId, e);
        } finally {
            loading.remove(partitionId);
        }
    }
}
