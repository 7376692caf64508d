package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;

/** Two copies of one store: a plain one, and one whose first segment is compressed. */
public abstract class SegmentCompressionTestBase {
    protected static final MemoryDevice PLAIN = new MemoryDevice();
    protected static final List<String> PAYLOADS = new ArrayList<>();
    protected static MemoryDevice compressed = PLAIN;

    @BeforeAll
    protected static void createStores() throws IOException {
        try (CompressionFixture fixture = new CompressionFixture(PLAIN)) {
            fixture.fill();
            PAYLOADS.addAll(fixture.payloads());
        }
        compressed = PLAIN.copy();
        try (CompressionFixture fixture = new CompressionFixture(compressed)) {
            assertThat(fixture.compress().compressedSegments()).isOne();
        }
    }
}
