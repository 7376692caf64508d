package io.sierra.consumers.groups.delivery;

import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.RetryPositionFinder;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;

/**
 * Reads the events to redeliver from one stream that a consumer group has failed to process,
 * starting at the stream's retry cursor, and adds them to a batch. Use one instance for one read.
 */
final class FailedStreamReader {
    private final RetryPositionFinder finder;
    private final FailedStream stream;
    private final EventFilter filter;
    private final RetryBatchBuilder batch;
    private final long end;
    private final long maxEvents;

    /** The cursor after the chosen and the skipped events. */
    private long next;

    private long version;
    private long chosenEvents;
    private boolean isVersionSafe;
    private boolean hasFound;
    private boolean hasStopped;

    /** True if the stream is known to have no version from the cursor on. */
    private boolean hasEnded;

    /** {@code end} is the position of the partition's reader, which delivers the later events. */
    FailedStreamReader(
            RetryPositionFinder finder,
            EventFilter filter,
            RetryBatchBuilder batch,
            long end,
            long maxEvents) {
        this.finder = finder;
        this.stream = finder.stream();
        this.filter = filter;
        this.batch = batch;
        this.end = end;
        this.maxEvents = isProbe() ? 1 : maxEvents;
        this.next = stream.sequence();
        this.version = stream.version();
    }

    /** Returns true if the event at the cursor has failed, and must succeed before the next one. */
    private boolean isProbe() {
        return !stream.state().isCatchingUp();
    }

    /** Reads the stream. If a read fails, the batch keeps the events before the failure. */
    void read() throws IOException {
        try {
            readWithAnyKey();
            if (!hasStopped) {
                next = end;
                if (!hasFound && isProbe() && stream.sequence() < end) {
                    batch.onExpiredEvent();
                }
            }
        } finally {
            if (!hasFound && (isProbe() || !hasEnded)) {
                reportPossibleGap(stream.sequence(), next);
            }
            reportProgress();
        }
    }

    private void readWithAnyKey() throws IOException {
        PartitionKey implied = finder.defaultPartitionKey();
        if (implied != null) {
            readWith(implied);
            if (hasFound) {
                return;
            }
            long lastVersion = finder.lastVersion(implied);
            if (lastVersion >= 0) {
                hasEnded = lastVersion < stream.version();
                return;
            }
        }
        PartitionKey chosen = finder.searchPartitionKey(end, this::skip, this::pauseAt);
        if (chosen != null) {
            readWith(chosen);
        }
    }

    /**
     * Scans from the stored version first. If the first event found lies beyond the cursor, that
     * version may be too high, so the method searches for a safe version and scans again.
     */
    private void readWith(PartitionKey key) throws IOException {
        isVersionSafe = version == 0;
        scan(key);
        if (!isVersionSafe) {
            version = finder.safeStartVersion(key);
            isVersionSafe = true;
            hasStopped = false;
            scan(key);
        }
    }

    private void scan(PartitionKey key) throws IOException {
        StreamId id = StreamId.of(stream.id());
        long from = version;
        while (!hasStopped && from != ScanRange.NO_MORE) {
            // One further event shows whether the stream has caught up.
            long count = maxEvents - chosenEvents + 1 + Math.abs(version - stream.version());
            ScanRange rest = ScanRange.ascending(from, Long.MAX_VALUE);
            from =
                    finder.reader()
                            .scanStream(id, key, rest, count, finder.watermark(), this::onEvent);
        }
    }

    private boolean onEvent(EventView event) {
        long sequence = event.partitionSequence();
        isVersionSafe |= sequence <= stream.sequence();
        if (!isVersionSafe) {
            hasStopped = true;
            return false;
        }
        if (event.streamVersion() > version) {
            batch.onExpiredEvent();
        }
        if (!hasFound && (isProbe() || event.streamVersion() > stream.version())) {
            reportPossibleGap(stream.sequence(), Math.min(sequence, end));
        } else if (event.streamVersion() > version) {
            reportPossibleGap(next, Math.min(sequence, end));
        }
        hasFound = true;
        version = event.streamVersion();
        if (sequence < end && (sequence < stream.sequence() || !filter.matches(event))) {
            version++;
            return skip(event);
        }
        next = Math.min(sequence, end);
        hasStopped = sequence >= end || chosenEvents >= maxEvents || !tryChoose(event);
        return !hasStopped;
    }

    private boolean tryChoose(EventView event) {
        boolean isSuspect = next < stream.attempts().suspectsEnd();
        StreamRetryProgress progress = progressAt(next + 1, version + 1);
        // A retry with a slow handler is held, and its outcome arrives when the held event is
        // delivered again. That delivery therefore adjusts the retry window, like any other retry.
        boolean adjustsWindow =
                isProbe() || (stream.state() == FailedStream.State.HELD && chosenEvents == 0);
        if (!batch.tryAdd(
                event,
                new RetriedEvent(
                        next, version, progress, adjustsWindow, isSuspect, stream.hasPriority()))) {
            return false;
        }
        next++;
        version++;
        chosenEvents++;
        return true;
    }

    private boolean skip(EventView event) {
        next = Math.max(next, event.partitionSequence() + 1);
        batch.onSkippedEvent();
        hasStopped = batch.isFull();
        return !hasStopped;
    }

    private void pauseAt(long sequence) {
        next = Math.max(next, sequence);
        hasStopped = true;
    }

    private void reportPossibleGap(long first, long gapEnd) {
        if (first < gapEnd) {
            batch.onPossibleGap(
                    new RetryReader.PossibleGap(finder.partitionId(), stream.id(), first, gapEnd));
        }
    }

    private void reportProgress() {
        if (next < end) {
            batch.onRemainingWork();
        }
        if (chosenEvents > 0) {
            batch.extendLastEvent(progressAt(next, version));
        } else if (next > stream.sequence()
                || version > stream.version()
                || (next >= end && !stream.state().isParkedOrDelayed())) {
            batch.addEmptyStream(progressAt(next, version));
        }
    }

    private StreamRetryProgress progressAt(long sequence, long streamVersion) {
        return StreamRetryProgress.of(finder.partitionId(), stream, sequence, streamVersion);
    }
}
