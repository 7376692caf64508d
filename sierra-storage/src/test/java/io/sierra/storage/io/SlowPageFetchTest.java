package io.sierra.storage.io;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Uses a sparse file, none of whose pages is in memory before it is read. */
final class SlowPageFetchTest {
    private static final long MEGABYTE = 1 << 20;

    @TempDir Path directory;

    @Test
    @EnabledOnOs(OS.LINUX)
    void fetch_loadsRequestedPagesClampedToTheSlice() throws IOException {
        try (Arena arena = Arena.ofConfined();
                FileChannel file =
                        FileChannel.open(directory.resolve("größe"), CREATE_NEW, READ, WRITE)) {
            file.write(ByteBuffer.allocate(1), 256 * MEGABYTE);
            MemorySegment mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), arena);
            MemorySegment part = mapped.asSlice(64 * MEGABYTE + 24, 32 * MEGABYTE);
            PagePreloader pages = new PagePreloader(mapped);
            assertThat(part.asSlice(0, 1).isLoaded()).isFalse();

            pages.fetch(part, 0, 100);
            assertThat(part.asSlice(0, 100).isLoaded()).isTrue();
            assertThat(part.isLoaded()).isFalse();

            pages.fetch(part, 50, 1024 * MEGABYTE);
            assertThat(part.isLoaded()).isTrue();
            assertThat(mapped.asSlice(192 * MEGABYTE, 1).isLoaded()).isFalse();
        }
    }
}
