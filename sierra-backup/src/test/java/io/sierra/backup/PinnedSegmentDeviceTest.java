package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.testing.CompressionFixture;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class PinnedSegmentDeviceTest {
    @Test
    void compressedSegment_keepsItsFormatInTheView() throws IOException {
        try (StoreFiles store = StoreFiles.open(CompressionFixture.compressedStore());
                StoreFiles view = PinnedSegmentDevice.of(store, _ -> true);
                DeviceFile file = view.device().openForReading(store.segmentId(0, 0).dataFile())) {
            assertThat(file.isPacked()).isTrue();
            assertThat(file.physicalFile().size()).isLessThan(file.size());
            assertThat(file.compressedSegment()).isNotNull();
        }
    }
}
