package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexCheck.Problem;
import io.sierra.storage.index.IndexCheck.Run;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Index files looked at beside a bucket that is in use. */
final class IndexCheckTest {
    private static final String EVENTS =
            IndexPaths.directory(IndexFixture.BUCKET, 0, 1) + "/index.eidx";

    private final MemoryDevice device = new MemoryDevice();

    @Test
    void verifyChecksums_ofARunThatIsDeletedMeanwhile_findsNoDamage() throws IOException {
        IndexModel model = new IndexModel(new Random(1), 20);
        try (IndexFixture world = IndexFixture.open(device, model, 2)) {
            world.addSegments(2, 5_000);
            IndexCheck check = new IndexCheck(device, IndexFixture.BUCKET);
            assertThat(check.verifyChecksums(new Run(0, 1), _ -> {})).isEmpty();

            assertThat(check.verifyChecksums(new Run(0, 1), _ -> deleteAndCut()))
                    .containsExactly(new Problem(EVENTS, 0, "is missing", true));
        }
    }

    @Test
    @SuppressWarnings("deprecation") // what programs for earlier releases call
    void compareRun_namesAFileThatIsMissing() throws IOException {
        try (IndexFixture world = IndexFixture.open(device, new IndexModel(new Random(1), 20), 2)) {
            world.addSegments(2, 100);
            IndexCheck check = new IndexCheck(device, IndexFixture.BUCKET);
            assertThat(check.compareRun(new Run(0, 1), _ -> {})).isEmpty();

            device.delete(EVENTS);

            assertThat(check.compareRun(new Run(0, 1), _ -> {}))
                    .containsExactly(new Problem(EVENTS, 0, "is missing", true));
        }
    }

    /** Deletes the file as a merge does with a replaced run. */
    private void deleteAndCut() {
        try (DeviceFile file = device.open(EVENTS)) {
            device.delete(EVENTS);
            file.setSize(file.size() - 1_000);
        } catch (NoSuchFileException _) {
            return; // done already
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
