package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/**
 * Ends an export that would lack the middle of a stream, because a trim has overtaken the scan. An
 * export with tombstones needs no guard: the import drops the events that the trim removed.
 */
final class ConcurrentTrimGuard implements AutoCloseable {
    /** Keeps the table of versions below an eighth of the heap. */
    private static final long MAX_STREAMS = HeapBudgetPlan.CURRENT.heapBytes() / 8 / 64;

    private final ReconnectingClient link;
    private final VersionGapFinder gaps;

    ConcurrentTrimGuard(ReconnectingClient link) {
        this.link = link;
        this.gaps = new VersionGapFinder(MAX_STREAMS, this::requireUntrimmed);
    }

    void check(List<RespValue.Dictionary> exported) throws IOException {
        for (RespValue.Dictionary event : exported) {
            gaps.add(
                    event.bytes("stream_id"),
                    event.bytes("partition_key"),
                    event.number("stream_version"));
        }
    }

    /** Completes the check. Call after the last event. */
    void finish() throws IOException {
        gaps.finish();
    }

    /** A gap is also left by an accepted loss, or by an erased event that the export excludes. */
    private void requireUntrimmed(byte[] streamId, byte[] partitionKey, long version)
            throws IOException {
        String id = new String(streamId, UTF_8);
        StreamRef stream = new StreamRef(id, UUID.fromString(new String(partitionKey, UTF_8)));
        if (StreamRef.hasApplicationEvents(id)
                && stream.firstPage(version, version, link).isEmpty()) {
            throw new CommandFailedException(
                    "stream '%s' was trimmed during the export, which would lack the events after version %d: repeat the export"
                            .formatted(id, version));
        }
    }

    @Override
    public void close() throws IOException {
        gaps.close();
    }
}
