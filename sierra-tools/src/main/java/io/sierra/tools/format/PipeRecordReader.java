package io.sierra.tools.format;

import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a pipe on a separate thread, so that the caller learns of a pause even in
 * the middle of a record. The thread reads one bounded batch at a time.
 */
public final class PipeRecordReader implements AutoCloseable {
    private static final int BATCH_RECORDS = 2_000;
    private static final int BATCH_BYTES = 1 << 20;
    private static final Optional<RecordReadResult> PAUSE =
            Optional.of(new RecordReadResult.Pause());

    private final RecordReader records;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().daemon().name("sierra-pipe-records").factory());

    /** An empty element follows the last result of a batch, even if the batch has failed. */
    private final BlockingQueue<Optional<RecordReadResult>> results = new LinkedBlockingQueue<>();

    private @Nullable Future<?> batch;
    private boolean isPaused = true;
    private long lingerEndNanos;

    public PipeRecordReader(RecordReader records) {
        this.records = records;
    }

    /** Returns the next result. A read error is thrown after all records that precede the error. */
    public RecordReadResult next() throws IOException {
        while (true) {
            if (batch == null) {
                batch = thread.submit(this::readBatch);
                // The queue is empty at the start of a batch, which is not a pause.
                lingerEndNanos = System.nanoTime() + InterruptiblePipeInput.LINGER_NANOS;
            }
            Optional<RecordReadResult> result = take();
            if (result.isPresent()) {
                return result.get();
            }
            awaitIdle();
            batch = null;
        }
    }

    private Optional<RecordReadResult> take() throws IOException {
        try {
            if (isPaused) {
                Optional<RecordReadResult> result = results.take();
                isPaused = false;
                lingerEndNanos = System.nanoTime() + InterruptiblePipeInput.LINGER_NANOS;
                return result;
            }
            Optional<RecordReadResult> result =
                    Objects.requireNonNullElse(
                            results.poll(lingerEndNanos - System.nanoTime(), TimeUnit.NANOSECONDS),
                            PAUSE);
            isPaused = result.equals(PAUSE);
            return result;
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    /**
     * Waits until the current batch is read, which may take until the pipe ends. The caller may
     * then use the underlying stream until it calls {@link #next} again.
     */
    public void awaitIdle() throws IOException {
        try {
            if (batch != null) {
                batch.get();
            }
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw cause;
                case RuntimeException cause -> throw cause;
                case null, default -> throw new IOException(e);
            }
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private @Nullable Void readBatch() throws IOException {
        try {
            long bytes = 0;
            for (int count = 0; count < BATCH_RECORDS && bytes < BATCH_BYTES; count++) {
                RecordReadResult result = readRecord();
                bytes +=
                        result instanceof RecordReadResult.Line line
                                ? line.text().lengthBytes()
                                : 0;
                results.add(Optional.of(result));
                if (result instanceof RecordReadResult.End) {
                    break;
                }
            }
            return null;
        } finally {
            results.add(Optional.empty());
        }
    }

    private RecordReadResult readRecord() throws IOException {
        try {
            ChunkedBuffer text = records.next();
            return text == null
                    ? new RecordReadResult.End()
                    : new RecordReadResult.Line(records.lineNumber(), text);
        } catch (BadLineException e) {
            return new RecordReadResult.BadLine(
                    records.lineNumber(), String.valueOf(e.getMessage()));
        }
    }

    private static IOException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IOException("interrupted", cause);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
