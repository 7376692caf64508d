package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** Replay of a segment that reports its progress and can be cancelled. */
final class CancellableReplay {
    private final LongConsumer readBytes;
    private final BooleanSupplier cancelled;
    private long readEnd;

    private CancellableReplay(long startOffset, LongConsumer readBytes, BooleanSupplier cancelled) {
        this.readEnd = startOffset;
        this.readBytes = readBytes;
        this.cancelled = cancelled;
    }

    private static final class CancelledException extends RuntimeException {
        private static final long serialVersionUID = 1;

        CancelledException() {
            super(null, null, false, false);
        }
    }

    /**
     * Shows the events of a part of a segment to {@code sink}.
     *
     * @param readBytes takes the number of bytes read since its last call
     * @return end of the part's frames
     * @throws IOException if it cannot be read, or was cancelled
     */
    static long run(
            SegmentEvents frames,
            int segment,
            Part part,
            EventSink sink,
            LongConsumer readBytes,
            BooleanSupplier cancelled)
            throws IOException {
        CancellableReplay watched = new CancellableReplay(part.startOffset(), readBytes, cancelled);
        try {
            watched.requireGoingOn();
            EventSink watching =
                    item -> {
                        watched.requireGoingOn();
                        watched.readTo(item.frameFileOffset());
                        sink.accept(item);
                    };
            long length =
                    part.isWhole()
                            ? frames.replay(segment, watching)
                            : frames.replay(segment, part, watching);
            watched.readTo(length);
            return length;
        } catch (CancelledException e) {
            throw new IOException("segment " + segment + " was not read to its end", e);
        }
    }

    private void requireGoingOn() {
        if (cancelled.getAsBoolean()) {
            throw new CancelledException();
        }
    }

    private void readTo(long end) {
        if (end > readEnd) {
            readBytes.accept(end - readEnd);
            readEnd = end;
        }
    }
}
