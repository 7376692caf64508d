package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ManifestCacheTest {
    private static final StoreMetadata STORE =
            new StoreMetadata(/* formatVersion= */ 1, new UUID(1, 2), 1, 1, 1 << 20, Set.of());

    private final ManifestCache cache = new ManifestCache();

    private static byte[] manifestOf(int segments) {
        List<SegmentCopy> copies =
                IntStream.range(0, segments)
                        .mapToObj(n -> new SegmentCopy(0, n, n + ".evts", 100, "00", List.of()))
                        .toList();
        return BackupManifest.of(
                        "2027-01-01T00-00-00.000Z",
                        STORE,
                        "2027-01-01T00:00:00Z",
                        /* isOfOneInstant= */ true,
                        copies,
                        List.of())
                .toJson();
    }

    @Test
    void unchangedFile_isParsedOnce_untilItIsRemoved() throws IOException {
        BackupManifest first = cache.parse(manifestOf(2), "a");

        cache.retainOnly(Set.of("a"));
        assertThat(cache.parse(manifestOf(2), "a")).isSameAs(first);

        cache.retainOnly(Set.of("b"));
        assertThat(cache.parse(manifestOf(2), "a")).isNotSameAs(first).isEqualTo(first);
    }

    @Test
    void replacedOrCorruptFile_isNoticed() throws IOException {
        var _ = cache.parse(manifestOf(2), "a");

        assertThat(cache.parse(manifestOf(3), "a").segments()).hasSize(3);

        byte[] corrupt = manifestOf(3);
        corrupt[corrupt.length / 2] ^= 1;
        assertThatThrownBy(() -> cache.parse(corrupt, "a")).hasMessageContaining("a is corrupt");
    }

    @Test
    void consecutiveManifests_shareTheirSegments() throws IOException {
        SegmentCopy first = cache.parse(manifestOf(1), "a").segments().getFirst();
        var _ = cache.parse(manifestOf(2), "b");

        assertThat(cache.parse(manifestOf(3), "c").segments().getFirst()).isSameAs(first);
    }
}
