package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.SkippedErasuresMarkerFile;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Each new {@link RestoreMarkerPropagator} stands for a restart of its node. */
final class RestoreMarkerPropagatorTest {
    private final MemoryDevice restored = new MemoryDevice();
    private final MemoryDevice second = new MemoryDevice();
    private final MemoryDevice third = new MemoryDevice();

    private static RestoreMarkerPropagator marksOf(Device device) throws IOException {
        return new RestoreMarkerPropagator(device, new RestoreStateFile(device));
    }

    private static void announce(MemoryDevice sender, MemoryDevice receiver) throws IOException {
        marksOf(receiver).adopt(marksOf(sender).names());
    }

    @Test
    void marks_spreadWithoutTheRestoredNode() throws IOException {
        RestoreDrillArchiveGuard.markAsDrill(restored);
        SkippedErasuresMarkerFile.create(restored);

        announce(restored, second);
        announce(third, second);
        announce(second, third);

        assertThat(RestoreDrillArchiveGuard.hasClusterDrillMarker(third)).isTrue();
        assertThat(SkippedErasuresMarkerFile.existsIn(third)).isTrue();
    }

    @Test
    void promotion_winsOverAMemberThatWasDown() throws IOException {
        RestoreDrillArchiveGuard.markAsDrill(restored);
        announce(restored, second);
        restored.delete("drill");

        announce(second, restored);
        announce(restored, third);
        announce(second, third);
        announce(third, second);

        assertThat(RestoreDrillArchiveGuard.hasDrillMarker(restored)).isFalse();
        assertThat(RestoreDrillArchiveGuard.hasDrillMarker(second)).isFalse();
        assertThat(RestoreDrillArchiveGuard.hasDrillMarker(third)).isFalse();
    }

    @Test
    void olderMark_isAnnouncedButNotAdopted() throws IOException {
        AtomicFile.write(restored, "drill", new byte[0]);

        announce(restored, second);

        assertThat(marksOf(restored).names()).contains("restore-drill");
        assertThat(second.list("")).isEmpty();
    }

    @Test
    void clearedNode_neitherStartsNorPromotesADrill() throws IOException {
        RestoreDrillArchiveGuard.markAsDrill(restored);

        marksOf(restored).clear();

        assertThat(marksOf(restored).names()).isEqualTo(marksOf(second).names());
    }
}
