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

    public Halt(long deadlineNanos, Consumer<List<Led>> onStanding, Runnable onSure) {
        pause =
                new WriterPause(
                        deadlineNanos,
                        led ->
                                onStanding.accept(
                                        led.stream()
                                                .map(it -> new Led(it.partitionId(), it.end()))
                                                .toList()),
                        onSure);
    }

    public void end() {
        pause.end();
    }
}
