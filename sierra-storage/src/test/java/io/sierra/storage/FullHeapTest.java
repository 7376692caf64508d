package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs an embedded store in a child JVM whose heap is actually exhausted. */
@SystemTest
final class FullHeapTest {
    @Test
    void fullHeapBetweenAppends_doesNotFailTheBucket(@TempDir Path directory) throws Exception {
        Process program =
                new ProcessBuilder(
                                ChildJvm.JAVA,
                                ChildJvm.QUICK_START,
                                "-Xmx32m",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                HeapFillingMain.class.getName(),
                                directory.toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            assertThat(program.inputReader().lines()).contains("stored: true");
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    /** Appends, keeps the heap full during the store's idle work, and appends again. */
    static final class HeapFillingMain {
        private static final long FULL_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

        @SuppressWarnings("unused")
        private static @Nullable Object hog;

        private HeapFillingMain() {}

        public static void main(String[] arguments) throws IOException {
            try (EventStore store =
                    EventStore.open(Path.of(arguments[0]), StoreOptions.defaults())) {
                store.append(TestEventFactory.event("order-1", "first"));
                LockSupport.parkNanos(1); // loads its classes while memory is available
                fill();
                LockSupport.parkNanos(FULL_NANOS);
                hog = null;
                AppendResult result = store.append(TestEventFactory.event("order-1", "second"));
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
                    // Smaller arrays may still fit.
                }
            }
        }
    }
}
