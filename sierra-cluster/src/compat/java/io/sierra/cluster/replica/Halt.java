package io.sierra.cluster.replica;

import java.util.List;
import java.util.function.Consumer;

/**
 * @deprecated Use {@link WriterPause}.
 */
@Deprecated
public final class Halt {
    final WriterPause pause;

    /** See {@link WriterPause.Led}. */
    public record Led(int partitionId, long end) {}

    public Halt(long deadlineNanos, Consumer<List<Led>> onPaused, Runnable onVerified) {
        pause =
                new WriterPause(
                        deadlineNanos,
                        led ->
                                onPaused.accept(
                                        led.stream()
                                                .map(it -> new Led(it.partitionId(), it.end()))
                                                .toList()),
                        onVerified);
    }

    public void end() {
        pause.end();
    }
}
