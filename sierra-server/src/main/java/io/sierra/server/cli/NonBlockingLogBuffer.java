package io.sierra.server.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * Passes log entries to a stream that may block, such as a pipe whose reader has stalled. Each
 * write is one entry, and never waits: a full buffer drops its oldest entries. Thread-safe.
 */
final class NonBlockingLogBuffer extends OutputStream {
    private final BlockingQueue<byte[]> entries = new LinkedBlockingQueue<>();

    /** Includes the entry that is being written. */
    private final AtomicLong bufferedBytes = new AtomicLong();

    private final AtomicLong dropped = new AtomicLong();
    private final int capacityBytes;

    /** Starts the writing thread, which calls {@code onDropped} once the buffer has space again. */
    NonBlockingLogBuffer(OutputStream target, int capacityBytes, LongConsumer onDropped) {
        this.capacityBytes = capacityBytes;
        Thread.ofPlatform().daemon().name("sierra-log").start(() -> copyTo(target, onDropped));
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        bufferedBytes.addAndGet(length);
        byte[] oldest;
        while (bufferedBytes.get() > capacityBytes && (oldest = entries.poll()) != null) {
            dropped.incrementAndGet();
            bufferedBytes.addAndGet(-oldest.length);
        }
        entries.add(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    private void copyTo(OutputStream target, LongConsumer onDropped) {
        try {
            while (true) {
                byte[] entry = entries.take();
                try {
                    target.write(entry);
                    if (dropped.get() > 0
                            && bufferedBytes.get() - entry.length < capacityBytes / 2) {
                        onDropped.accept(dropped.getAndSet(0));
                    }
                } catch (IOException _) {
                    dropped.incrementAndGet(); // for example, the disk of a log file is full
                }
                bufferedBytes.addAndGet(-entry.length);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    void awaitWritten(Duration timeout) {
        long endNanos = System.nanoTime() + timeout.toNanos();
        while (bufferedBytes.get() > 0 && System.nanoTime() - endNanos < 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }
}
