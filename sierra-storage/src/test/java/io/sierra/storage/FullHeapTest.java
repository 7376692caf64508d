package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store in a process of its own, whose heap is really full. */
@IntegrationTest
final class FullHeapTest {
    @Test
    void heapThatIsFullBetweenAppends_costsNoBucket(@TempDir Path directory) throws Exception {
        Process program =
                new ProcessBuilder(
                                ProcessHandle.current().info().command().orElseThrow(),
                                "-Xmx32m",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Program.class.getName(),
                                directory.toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            assertThat(program.inputReader().lines()).contains("stored: true");
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    /** Appends, keeps the heap full while the store has things to do when idle, appends again. */
    static final class Program {
        private static final long FULL_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

        @SuppressWarnings("unused")
        private static @Nullable Object hog;

        private Program() {}

        public static void main(String[] arguments) throws IOException {
            try (EventStore store =
                    EventStore.open(Path.of(arguments[0]), StoreOptions.defaults())) {
                store.append(NewEvents.event("order-1", "first"));
                LockSupport.parkNanos(1); // loads what it needs while there is room
                fill();
                LockSupport.parkNanos(FULL_NANOS);
                hog = null;
                AppendResult result = store.append(NewEvents.event("order-1", "second"));
                System.out.println("stored: " + (result instanceof AppendResult.Appended));
            }
        }

        private static void fill() {
            for (int length = 100_000; length > 0; length /= 10) {
                try {
                    while (true) {
                        @Nullable Object[] next = new Object[length];
                        next[0] = hog;
                        hog = next;
                    }
                } catch (OutOfMemoryError _) {
                    // Shorter ones may fit.
                }
            }
        }
    }
}
