package io.sierra.storage.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.LongStreamIdFeatureTestBase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests that the long-id feature is enabled before a store holds its first long stream id. */
final class LongStreamIdFeatureTest extends LongStreamIdFeatureTestBase {
    private static boolean isTold(Device device) throws IOException {
        return StoreMetadata.read(device).features().contains(FormatFeatures.LONG_IDS);
    }

    @Test
    void crash_neverLeavesALongStreamIdWithoutItsFeatureFlag() throws IOException {
        assertThat(SHORT.lengthBytes()).isEqualTo(64);
        assertThat(LONG.lengthBytes()).isEqualTo(255);
        assertThat(isTold(disk)).isFalse();
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            device.faults().crashAfter(operations);
            boolean acknowledged = false;
            try (EventStore store = open(device)) {
                acknowledged = store.append(eventOf(LONG)) instanceof AppendResult.Appended;
            } catch (IOException _) {
                // the injected crash
            }
            finished = device.faults().count() < operations;
            MemoryDevice left = copy.crash(new Random(operations));
            boolean isTold = isTold(left);
            try (EventStore store = open(left)) {
                long version = store.streamVersion(LONG);
                assertThat(version).isGreaterThanOrEqualTo(acknowledged ? 0 : -1);
                assertThat(isTold || version < 0).as("after %d operations", operations).isTrue();
                assertThat(store.streamVersion(SHORT)).isZero();
            }
        }
    }

    @Test
    void firstLongId_isRejectedUntilMetaJsonCanBeWritten() throws IOException {
        try (EventStore store = open(disk)) {
            store.engine()
                    .setFeatureEnabler(_ -> {
                        throw new IOException("no room");
                    });
            assertThat(store.append(eventOf(LONG)))
                    .isEqualTo(
                            new AppendResult.Refused(new Failure.AllocationFailed(0, "no room")));
            assertThat(store.append(eventOf(SHORT))).isInstanceOf(AppendResult.Appended.class);
            store.engine().addFeature(FormatFeatures.LONG_IDS);
            assertThat(store.append(eventOf(LONG))).isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    void replicatedLongId_enablesTheFeatureOnTheFollower() throws IOException {
        MemoryDevice other = new MemoryDevice();
        try (EventStore leader = open(disk);
                EventStore follower = open(other)) {
            List<EncodedEntry> entries = new ArrayList<>();
            entries.addAll(leader.engine().bucket(0).replicatedLogs().read(0, 1, 1 << 20));
            leader.engine().bucket(0).setAppendListener(entries::add);
            leader.append(eventOf(LONG));
            BucketStore bucket = follower.engine().bucket(0);
            assertThat(bucket.replicatedLogs().append(entries.getFirst())).isTrue();
            assertThat(isTold(other)).isFalse();
            assertThat(bucket.replicatedLogs().append(entries.getLast())).isTrue();
            assertThat(isTold(other)).isTrue();
        }
    }
}
