package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MappedPageGuardTest {
    private static final int PAGE = MappedPageGuard.PAGE_BYTES;

    @TempDir Path directory;

    /** Checksumming an unreadable page would crash the JVM, so no page may be missed. */
    @Test
    void requireReadable_unalignedSlice_checksItsLastPage() throws IOException {
        try (FileChannel file =
                        FileChannel.open(
                                directory.resolve("data.evts"),
                                StandardOpenOption.CREATE_NEW,
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE);
                Arena arena = Arena.ofShared()) {
            file.write(ByteBuffer.allocate(3 * PAGE));
            MemorySegment part =
                    file.map(MapMode.READ_ONLY, 0, 3 * PAGE, arena).asSlice(PAGE - 100);
            file.truncate(2 * PAGE);
            assertThatThrownBy(
                            () -> MappedPageGuard.requireReadable(part, 0, PAGE + 900, new byte[1]))
                    .isInstanceOf(InternalError.class);
        }
    }
}
