package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexCheck.Problem;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Verifies index files while their bucket is in use. */
final class IndexCheckTest {
    private static final String EVENTS =
            IndexPaths.directory(IndexFixture.BUCKET, 0, 1) + "/index.eidx";

    private final MemoryDevice device = new MemoryDevice();

    @Test
    void concurrentlyDeletedIndex_isReportedAsMissingNotCorrupt() throws IOException {
        IndexModel model = new IndexModel(new Random(1), 20);
        try (IndexFixture fixture = IndexFixture.open(device, model, 2)) {
            fixture.addSegments(2, 5_000);
            IndexCheck check = new IndexCheck(device, IndexFixture.BUCKET);
            assertThat(check.verifyChecksums(new SegmentRange(0, 1), _ -> {})).isEmpty();

            assertThat(check.verifyChecksums(new SegmentRange(0, 1), _ -> deleteAndTruncate()))
                    .containsExactly(new Problem(EVENTS, 0, "is missing", true));
        }
    }

    @Test
    void open_reportsMissingFile() throws IOException {
        try (IndexFixture fixture =
                IndexFixture.open(device, new IndexModel(new Random(1), 20), 2)) {
            fixture.addSegments(2, 100);
            IndexCheck check = new IndexCheck(device, IndexFixture.BUCKET);
            assertThat(problemsOfFirstRun(check)).isEmpty();

            device.delete(EVENTS);

            assertThat(problemsOfFirstRun(check))
                    .containsExactly(new Problem(EVENTS, 0, "is missing", true));
        }
    }

    private static List<Problem> problemsOfFirstRun(IndexCheck check) throws IOException {
        List<Problem> problems = new ArrayList<>();
        try (MergedIndexView sources = new MergedIndexView(check)) {
            var _ = check.openAndVerify(new SegmentRange(0, 1), sources, problems, _ -> {});
        }
        return problems;
    }

    /** Deletes and truncates the index file, simulating a merge that replaces its run. */
    private void deleteAndTruncate() {
        try (DeviceFile file = device.open(EVENTS)) {
            device.delete(EVENTS);
            file.setSize(file.size() - 1_000);
        } catch (NoSuchFileException _) {
            return; // already deleted
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
