package io.sierra.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code StoreEngine.reportCorruption}, by which the scrub takes a partition offline. */
final class CorruptionReportTest {
    private TestStore disk;

    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(2);
        disk.append(0, "a");
        disk.append(1, "b");
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    @Test
    void reportCorruption_takesEffectImmediatelyAndSurvivesPowerLoss() throws IOException {
        disk.store().engine().reportCorruption(0, "lost in the dark");
        assertOnlyPartitionZeroIsOutOfService();

        disk.losePower();
        disk.start();
        assertOnlyPartitionZeroIsOutOfService();
        assertThat(disk.findings()).singleElement().asString().contains("lost in the dark");
    }

    /** The caller learns that the report is not durable, and the next report persists it. */
    @Test
    void reportCorruption_throwsIfItCannotBePersisted() throws IOException {
        disk.shutDown();
        disk.startWithFault(Operation.CREATE, "damage");
        assertThatThrownBy(() -> disk.store().engine().reportCorruption(0, "lost"))
                .isInstanceOf(IOException.class);
        assertOnlyPartitionZeroIsOutOfService();

        disk.faults().heal();
        disk.store().engine().reportCorruption(0, "lost");
        disk.losePower();
        disk.start();
        assertOnlyPartitionZeroIsOutOfService();
    }

    private void assertOnlyPartitionZeroIsOutOfService() throws IOException {
        disk.assertOffline(0);
        assertThat(disk.payloads(1)).containsExactly("b");
    }
}
