package io.sierra.cluster.writers.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.archive.internal.RestoreDrillGuard;
import io.sierra.storage.backup.internal.AsItWasMark;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Each new {@link RestoreMarks} stands for a restart of its node. */
final class RestoreMarksTest {
    private final MemoryDevice restored = new MemoryDevice();
    private final MemoryDevice second = new MemoryDevice();
    private final MemoryDevice third = new MemoryDevice();

    private static void announce(MemoryDevice sender, MemoryDevice receiver) throws IOException {
        new RestoreMarks(receiver).adopt(new RestoreMarks(sender).names());
    }

    @Test
    void marks_spreadWithoutTheRestoredNode() throws IOException {
        RestoreDrillGuard.mark(restored);
        AsItWasMark.create(restored);

        announce(restored, second);
        announce(third, second);
        announce(second, third);

        assertThat(RestoreDrillGuard.isMarkedForCluster(third)).isTrue();
        assertThat(AsItWasMark.isIn(third)).isTrue();
    }

    @Test
    void promotion_winsOverAMemberThatWasDown() throws IOException {
        RestoreDrillGuard.mark(restored);
        announce(restored, second);
        restored.delete("drill");

        announce(second, restored);
        announce(restored, third);
        announce(second, third);
        announce(third, second);

        assertThat(RestoreDrillGuard.isMarked(restored)).isFalse();
        assertThat(RestoreDrillGuard.isMarked(second)).isFalse();
        assertThat(RestoreDrillGuard.isMarked(third)).isFalse();
    }

    @Test
    void olderMark_isAnnouncedButNotAdopted() throws IOException {
        AtomicFile.write(restored, "drill", new byte[0]);

        announce(restored, second);

        assertThat(new RestoreMarks(restored).names()).contains("restore-drill");
        assertThat(second.list("")).isEmpty();
    }

    @Test
    void clearedNode_neitherStartsNorPromotesADrill() throws IOException {
        RestoreDrillGuard.mark(restored);

        new RestoreMarks(restored).clear();

        assertThat(new RestoreMarks(restored).names()).isEqualTo(new RestoreMarks(second).names());
    }
}
