package io.sierra.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.CompressionFixture;
import io.sierra.storage.testing.DeletionFixture;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the store in a class loader that lacks the optional zstd dependency. */
final class MissingZstdLibraryTest {
    @Test
    void store_needsTheLibraryOnlyIfItUsesCompression(@TempDir Path directory) throws Exception {
        try (CompressionFixture fixture = new CompressionFixture(FileDevice.open(directory))) {
            fixture.append("order", "x".repeat(10_000));
            fixture.seal();
            assertThat(fixture.compress().compressedSegments()).isOne();
        }
        URL[] classes =
                Stream.of(EventStore.class, getClass())
                        .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                        .toArray(URL[]::new);
        ClassLoader others =
                new ClassLoader(getClass().getClassLoader()) {
                    @Override
                    protected Class<?> loadClass(String name, boolean resolve)
                            throws ClassNotFoundException {
                        if (name.startsWith("com.github.luben.")
                                || name.startsWith("io.sierra.storage.")) {
                            throw new ClassNotFoundException(name);
                        }
                        return super.loadClass(name, resolve);
                    }
                };
        try (URLClassLoader loader = new URLClassLoader(classes, others)) {
            Method run =
                    loader.loadClass(getClass().getName())
                            .getDeclaredMethod("runWithoutLibrary", Path.class);
            run.setAccessible(true);
            run.invoke(null, directory);
        }
    }

    static void runWithoutLibrary(Path compressedStore) throws IOException {
        String message = "needs the library com.github.luben:zstd-jni";
        try (DeletionFixture plain = new DeletionFixture(new MemoryDevice())) {
            plain.fill(5);
            plain.trim(DeletionFixture.KEPT, 3);
            plain.compactAll();
            assertThat(plain.versions(DeletionFixture.KEPT)).containsExactly(3L, 4L);
            plain.store.setSegmentCodec(SegmentCodec.NONE);
            assertThatThrownBy(() -> plain.store.setSegmentCodec(SegmentCodec.ZSTD))
                    .hasMessageContaining(message);
        }
        assertThatThrownBy(() -> EventStore.open(compressedStore, CompressionFixture.OPTIONS))
                .hasMessageContaining(message);
        assertThatThrownBy(() -> CheckFindingRecorder.ofVerify(FileDevice.open(compressedStore)))
                .hasMessageContaining(message);
    }
}
