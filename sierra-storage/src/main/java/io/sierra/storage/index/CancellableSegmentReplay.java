package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** A replay of a segment's events that reports progress and can be cancelled. */
final class CancellableSegmentReplay {
    private final LongConsumer readBytes;
    private final BooleanSupplier cancelled;
    private long readEnd;

    private CancellableSegmentReplay(
            long startOffset, LongConsumer readBytes, BooleanSupplier cancelled) {
        this.readEnd = startOffset;
        this.readBytes = readBytes;
        this.cancelled = cancelled;
    }

    private static final class CancelledException extends RuntimeException {
        CancelledException() {
            super(null, null, false, false);
        }
    }

    /**
     * Replays a part's events into {@code sink}, and returns the offset at which its frames end.
     *
     * @throws IOException if the segment cannot be read, or the replay was cancelled
     */
    static long run(
            SegmentEventSource frames,
            int segment,
            SegmentPart part,
            IndexInputSink sink,
            LongConsumer readBytes,
            BooleanSupplier cancelled)
            throws IOException {
        CancellableSegmentReplay progress =
                new CancellableSegmentReplay(part.startOffset(), readBytes, cancelled);
        try {
            progress.throwIfCancelled();
            IndexInputSink reportingSink =
                    item -> {
                        progress.throwIfCancelled();
                        progress.reportProgress(item.frameFileOffset());
                        sink.accept(item);
                    };
            long length =
                    part.isWhole()
                            ? frames.replay(segment, reportingSink)
                            : frames.replay(segment, part, reportingSink);
            progress.reportProgress(length);
            return length;
        } catch (CancelledException e) {
            throw new IOException("reading segment " + segment + " was canceled", e);
        }
    }

    private void throwIfCancelled() {
        if (cancelled.getAsBoolean()) {
            throw new CancelledException();
        }
    }

    private void reportProgress(long end) {
        if (end > readEnd) {
            readBytes.accept(end - readEnd);
            readEnd = end;
        }
    }
}
