package io.sierra.storage.testing;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An optional log of the steps of a simulation. */
public final class SimulationTrace {
    private final @Nullable Consumer<String> listener;

    private SimulationTrace(@Nullable Consumer<String> listener) {
        this.listener = listener;
    }

    /** Returns a trace that discards its steps. */
    public static SimulationTrace off() {
        return new SimulationTrace(null);
    }

    /** Returns a trace that passes its steps to a listener. */
    public static SimulationTrace to(Consumer<String> listener) {
        return new SimulationTrace(listener);
    }

    /** Records a step. The message is formatted only if there is a listener. */
    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    public void note(String format, @Nullable Object... arguments) {
        if (listener != null) {
            listener.accept(format.formatted(arguments));
        }
    }
}
