package io.sierra.tools.format;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a pipe on a separate thread, so that a signal can end a blocked read. Delays the exit while
 * the import stores the lines that it has read.
 */
public final class InterruptiblePipeInput extends InputStream {
    private static final int CHUNK_BYTES = 1 << 16;

    /** How long received bytes wait for more bytes. */
    static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** How long an unavailable server can delay the exit after a signal. */
    private static final int EXIT_TIMEOUT_SECONDS = 20;

    private final InputStream source;
    private final ExecutorService reader =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().daemon().name("sierra-pipe").factory());
    private final Thread exitHook = new Thread(this::delayExit, "sierra-pipe-exit");
    private final CountDownLatch released = new CountDownLatch(1);
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES).flip();

    private @Nullable Future<Integer> pendingRead;
    private boolean hasEnded;
    private boolean isPaused = true;
    private long lingerEndNanos = System.nanoTime();

    public InterruptiblePipeInput(InputStream source) {
        this.source = source;
        Runtime.getRuntime().addShutdownHook(exitHook);
    }

    @Override
    public int read() throws IOException {
        return awaitBytes() ? Byte.toUnsignedInt(chunk.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!awaitBytes()) {
            return -1;
        }
        int count = Math.min(length, chunk.remaining());
        chunk.get(target, offset, count);
        return count;
    }

    /** Waits briefly, so that 0 means a pause or the end. */
    @Override
    public int available() throws IOException {
        if (!chunk.hasRemaining()) {
            poll(lingerEndNanos - System.nanoTime());
        }
        return chunk.remaining();
    }

    /** Returns false at the end. A signal is no end, because the last line may be incomplete. */
    private boolean awaitBytes() throws IOException {
        if (available() == 0 && !hasEnded) {
            isPaused = true;
        }
        while (!chunk.hasRemaining() && !hasEnded) {
            poll(LINGER_NANOS);
            if (isStopping() && !chunk.hasRemaining()) {
                throw new ImportStoppedException();
            }
        }
        return chunk.hasRemaining();
    }

    private void poll(long timeoutNanos) throws IOException {
        if (pendingRead == null) {
            if (hasEnded || isStopping()) {
                return;
            }
            pendingRead = reader.submit(() -> source.read(chunk.array()));
        }
        try {
            int count = pendingRead.get(timeoutNanos, TimeUnit.NANOSECONDS);
            pendingRead = null;
            hasEnded = count < 0 && !isStopping(); // the signal may also have ended the producer
            chunk.clear().limit(Math.max(0, count));
            if (isPaused) {
                isPaused = false;
                lingerEndNanos = System.nanoTime() + LINGER_NANOS;
            }
        } catch (TimeoutException _) {
            // The read remains pending.
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Returns true if the producer has closed the pipe. */
    public boolean hasEnded() {
        return hasEnded;
    }

    private boolean isStopping() {
        return exitHook.getState() != Thread.State.NEW;
    }

    /** Reports the signal on this thread, because the process waits for no other thread. */
    private void delayExit() {
        try {
            var _ = released.await(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        System.err.println(
                "sierradb: a signal has stopped the import; any waiting, incomplete or unread lines"
                        + " were not stored. To store them, repeat the import with the same input");
    }

    /** Lets a signal end the process immediately. The signal is still reported. */
    public void allowExit() {
        released.countDown();
    }

    /** Closes the pipe, and stops handling signals. */
    public void release() throws IOException {
        allowExit();
        reader.shutdown();
        try {
            Runtime.getRuntime().removeShutdownHook(exitHook);
        } catch (IllegalStateException _) {
            // The process is already exiting.
        }
        source.close();
    }
}
