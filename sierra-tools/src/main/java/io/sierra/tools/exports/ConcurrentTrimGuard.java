package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.List;
import org.agrona.collections.Long2LongHashMap;

/**
 * Ends an export that would lack the middle of a stream, because a trim has overtaken the scan. An
 * export with tombstones needs no guard: the import drops the events that the trim removed.
 */
final class ConcurrentTrimGuard {
    private static final long ABSENT = -1;
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /** Keeps the table below an eighth of the heap. Beyond that, older streams are forgotten. */
    private static final long MAX_STREAMS = HeapBudgetPlan.CURRENT.heapBytes() / 8 / 64;

    private final ReconnectingClient link;

    /** By stream hash, the last exported version. */
    private final Long2LongHashMap versions = new Long2LongHashMap(ABSENT);

    ConcurrentTrimGuard(ReconnectingClient link) {
        this.link = link;
    }

    void check(List<RespValue.Dictionary> exported) throws IOException {
        if (versions.size() > MAX_STREAMS) {
            versions.clear();
        }
        for (RespValue.Dictionary event : exported) {
            long hash =
                    hash(hash(FNV_OFFSET, event.bytes("stream_id")), event.bytes("partition_key"));
            long version = event.number("stream_version");
            long previous = versions.put(hash, version);
            if (previous != ABSENT && version > previous + 1) {
                requireUntrimmed(event, previous);
            }
        }
    }

    /** A gap is also left by an accepted loss, or by an erased event that the export excludes. */
    private void requireUntrimmed(RespValue.Dictionary event, long version) throws IOException {
        String id = event.text("stream_id");
        StreamRef stream = new StreamRef(id, ExportPlan.keyIn(event).toUuid());
        if (StreamRef.hasApplicationEvents(id)
                && stream.firstPage(version, version, link).isEmpty()) {
            throw new CommandFailedException(
                    "stream '%s' was trimmed during the export, which would lack the events after version %d: repeat the export"
                            .formatted(id, version));
        }
    }

    /** Continues an FNV-1a hash, which is much cheaper than {@link StreamRef#hash}. */
    private static long hash(long start, byte[] bytes) {
        long hash = start;
        for (byte next : bytes) {
            hash = (hash ^ next) * FNV_PRIME;
        }
        return hash;
    }
}
