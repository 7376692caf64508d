package io.sierra.storage.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
final class LowThreadPriorityTest {
    @Test
    void loweringPriority_affectsOnlyTheCallingThread() throws Exception {
        int before = niceness();
        FutureTask<Integer> other =
                new FutureTask<>(() -> {
                    ThreadPriorityLowerer.lowerCurrentThread();
                    return niceness();
                });

        Thread.ofPlatform().start(other);

        assertThat(other.get()).isEqualTo(Math.min(19, before + 5));
        assertThat(niceness()).isEqualTo(before);
    }

    /** Reads field 19 of the thread's stat file. Field 2 is the name, which may contain spaces. */
    private static int niceness() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat"));
        return Integer.parseInt(stat.substring(stat.lastIndexOf(") ") + 2).split(" ", -1)[16]);
    }
}
