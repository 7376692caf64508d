package io.sierra.storage.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compaction moves the events within a large transaction whose directory is cached. */
final class LargeTransactionDeletionTest {
    private static final int STREAMS = 400;

    private final MemoryDevice disk = new MemoryDevice();

    private static String stream(int number) {
        return "cart-%03d".formatted(number % STREAMS);
    }

    private List<StoredEvent> appendAndRead(DeletionFixture fixture) throws IOException {
        fixture.append(
                IntStream.range(0, 3 * STREAMS).mapToObj(i -> stream(i)).toArray(String[]::new));
        FrameScanner frames = new FrameScanner(disk);
        assertThat(frames.of(frames.segments(0).getFirst()))
                .anyMatch(frame -> frame.end() - frame.start() > 64 << 10);
        return fixture.events();
    }

    @Test
    void erasure_changesOnlyTheErasedEvent() throws IOException {
        try (DeletionFixture fixture = new DeletionFixture(disk)) {
            List<StoredEvent> original = appendAndRead(fixture);

            fixture.erase(stream(0), 0);
            List<StoredEvent> erased = fixture.events();
            fixture.compactAll();

            assertThat(erased.getFirst().payload()).isEmpty();
            assertThat(erased.stream().skip(1)).isEqualTo(original.subList(1, original.size()));
            assertThat(fixture.events()).isEqualTo(erased);
            assertThat(fixture.versions(stream(STREAMS - 1))).containsExactly(0L, 1L, 2L);
        }
    }

    @Test
    void trimOfMostStreams_keepsTheOthersReadable() throws IOException {
        try (DeletionFixture fixture = new DeletionFixture(disk)) {
            List<StoredEvent> kept =
                    appendAndRead(fixture).stream()
                            .filter(event -> event.streamId().startsWith("cart-3"))
                            .toList();

            for (String prefix : List.of("cart-0", "cart-1", "cart-2")) {
                fixture.expire(prefix);
            }
            fixture.compactAll();

            assertThat(fixture.events()).isEqualTo(kept);
            assertThat(fixture.versions(stream(0))).isEmpty();
            assertThat(fixture.versions(stream(STREAMS - 1))).containsExactly(0L, 1L, 2L);
        }
    }

    @Test
    void secondTrimOfAStream_isCompactedAfterARestart() throws IOException {
        try (DeletionFixture fixture = new DeletionFixture(disk)) {
            appendAndRead(fixture);
            fixture.trim(stream(7), 1);
            fixture.compactAll();
            fixture.trim(stream(7), 2);
        }
        try (DeletionFixture fixture = new DeletionFixture(disk)) {
            fixture.compactAll();

            assertThat(fixture.versions(stream(7))).containsExactly(2L);
            assertThat(DiskContentSearcher.count(disk, TestStore.dataFile(0), "of " + stream(7)))
                    .isEqualTo(1);
        }
    }
}
