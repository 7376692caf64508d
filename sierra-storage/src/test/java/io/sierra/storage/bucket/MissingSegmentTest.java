package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.MissingSegmentTestBase;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests missing sealed segments. Segment n holds entries of partition n and of partition 4. */
final class MissingSegmentTest extends MissingSegmentTestBase {
    @ParameterizedTest(name = "segment {0}")
    @ValueSource(ints = {0, 1, 2})
    void missingSegment_takesOnlyItsPartitionsOffline(int missing) throws IOException {
        disk.disk().delete(TestStore.dataFile(missing));

        assertOutOfServiceAfterEachStart(missing);
        assertThat(disk.findings())
                .anySatisfy(text ->
                        assertThat(text)
                                .contains(
                                        "partitions [" + missing + "]",
                                        TestStore.dataFile(missing) + " is missing",
                                        "sequences 0 to 0"));
    }

    @ParameterizedTest(name = "segment {0}")
    @ValueSource(ints = {0, 1, 2})
    void missingSegmentAndIndexes_takeOnlyItsPartitionsOffline(int missing) throws IOException {
        disk.disk().delete(TestStore.dataFile(missing));
        for (int segment = 0; segment < 3; segment++) {
            deleteIndexes(segment);
        }

        assertOutOfServiceAfterEachStart(missing);
    }

    @ParameterizedTest(name = "segment {0}")
    @ValueSource(ints = {0, 1, 2})
    void missingSegmentDirectory_takesOnlyItsPartitionsOffline(int missing) throws IOException {
        deleteDirectory(missing);

        assertOutOfServiceAfterEachStart(missing);
    }

    /** The file length alone reveals the truncation, without reading indexes or frames. */
    @ParameterizedTest(name = "segment {0}")
    @ValueSource(ints = {0, 1, 2})
    void truncatedSealedSegment_isDetectedAtStartup(int cut) throws IOException {
        try (DeviceFile file = disk.disk().open(TestStore.dataFile(cut))) {
            file.setSize(disk.entry(cut, 2).start() + 40);
            file.sync();
        }

        disk.start();
        disk.assertOffline(FILLER);
        for (int partition = 0; partition < 4; partition++) {
            assertThat(disk.payloads(partition)).startsWith("in " + partition);
        }
    }

    @Test
    void consecutiveMissingDirectories_takeAllTheirPartitionsOffline() throws IOException {
        deleteDirectory(0);
        deleteDirectory(1);

        disk.start();
        disk.assertOffline(0);
        disk.assertOffline(1);
        disk.assertOffline(FILLER);
        assertThat(disk.payloads(2)).containsExactly("in 2");
    }

    /** Startup cannot tell how many segments are missing before the empty directory. */
    @Test
    void missingDirectoriesBeforeAnEmptyDirectory_failStartup() throws IOException {
        disk.disk().createDirectories("buckets/00000/segments/0000000005");
        deleteIndexes(3);

        assertThatThrownBy(disk::start)
                .hasMessageContaining(
                        "segments/0000000005 is empty, and earlier segment directories are missing")
                .hasMessageContaining("sierradb repair");
    }

    @Test
    void unrelatedFileInTheSegmentsDirectory_failsStartup() throws IOException {
        disk.disk().createDirectories("buckets/00000/segments/old");

        assertThatThrownBy(disk::start)
                .hasMessageContaining(
                        "segments/old is not a segment: move it out of the data directory");
    }

    @Test
    void consecutiveMissingSegments_takeAllTheirPartitionsOffline() throws IOException {
        disk.disk().delete(TestStore.dataFile(0));
        disk.disk().delete(TestStore.dataFile(1));

        disk.start();
        disk.assertOffline(0);
        disk.assertOffline(1);
        disk.assertOffline(FILLER);
        assertThat(disk.payloads(2)).containsExactly("in 2");
        assertThat(disk.payloads(3)).containsExactly("in 3");
    }

    /** Later entries or the next checkpoint give the positions after the missing segment. */
    @Test
    void missingSegment_withCorruptSuccessor_keepsOtherPartitionsOnline() throws IOException {
        disk.disk().delete(TestStore.dataFile(1));
        disk.flip(2, 80);

        assertOutOfServiceAfterEachStart(1);
    }

    /** Nothing records the partitions' positions after the missing segment. */
    @Test
    void missingSegment_withNoValidLaterCheckpoint_takesAllOffline() throws IOException {
        disk.disk().delete(TestStore.dataFile(1));
        disk.flip(2, 80);
        disk.flip(3, 80);

        disk.start();
        for (int partition = 0; partition < 5; partition++) {
            disk.assertOffline(partition);
        }
    }

    @Test
    void lossThatCannotBeRecorded_isDetectedAgainAtNextStartup() throws IOException {
        disk.disk().delete(TestStore.dataFile(1));
        disk.startWithFault(Operation.CREATE, "damage");
        disk.assertOffline(1);
        disk.kill();
        assertOutOfServiceAfterEachStart(1);
        disk.losePower();
        assertOutOfServiceAfterEachStart(1);
    }

    /** The index that was built while the file was missing does not cover the file. */
    @Test
    void restoredSegmentFile_isIndexedAgain() throws IOException {
        byte[] bytes = disk.bytesOf(1);
        disk.disk().delete(TestStore.dataFile(1));
        deleteIndexes(1);
        disk.start();
        disk.awaitIndexes();
        disk.shutDown();
        disk.disk().delete("buckets/00000/damage.json");
        disk.create(1, bytes);

        disk.start();
        assertThat(disk.payloads(1)).containsExactly("in 1");
    }

    private void assertOutOfServiceAfterEachStart(int missing) throws IOException {
        for (int start = 0; start < 2; start++) {
            disk.start();
            disk.awaitIndexes();
            for (int partition = 0; partition < 4; partition++) {
                if (partition != missing) {
                    assertThat(disk.payloads(partition)).startsWith("in " + partition);
                    disk.append(partition, "more");
                }
            }
            disk.assertOffline(missing);
            disk.assertOffline(FILLER);
            disk.kill();
        }
        disk.start();
    }

    private void deleteIndexes(int segment) throws IOException {
        String directory = TestStore.dataFile(segment).replace("/data.evts", "");
        for (String name : disk.disk().list(directory)) {
            if (!name.equals("data.evts")) {
                disk.disk().delete(directory + "/" + name);
            }
        }
    }
}
