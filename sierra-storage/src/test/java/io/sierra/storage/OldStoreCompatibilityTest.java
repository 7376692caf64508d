package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.OldStoreCompatibilityTestBase;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens stores written by earlier releases. The README beside the archives describes them. */
@IntegrationTest
final class OldStoreCompatibilityTest extends OldStoreCompatibilityTestBase {
    @ParameterizedTest
    @ValueSource(strings = {"e30364e", "11e02d9", "7fcc902", "44fe331c"})
    void oldStore_opensWithAllEventsAndAcceptsAppends(String commit) throws IOException {
        Device disk = unpack(commit, "store/");
        List<OldEvent> old = events(commit);
        int added;
        try (EventStore store = open(disk)) {
            assertThat(eventsOf(store)).isEqualTo(old);
            assertIndexesFind(store, old);
            added = appendMore(store, old);
        }
        try (EventStore store = open(disk)) {
            List<OldEvent> all = eventsOf(store);
            assertThat(all).hasSize(old.size() + added);
            assertThat(all.stream().filter(new HashSet<>(old)::contains)).isEqualTo(old);
            assertIndexesFind(store, all);
        }
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"e30364e", "11e02d9", "7fcc902", "44fe331c"})
    @SystemTest
    void oldStore_hasTheSameEventsAfterCompression(String commit) throws IOException {
        Device disk = unpack(commit, "store/");
        List<OldEvent> old = events(commit);
        try (EventStore store = open(disk)) {
            appendMore(store, old); // the newest segments stay plain
            store.setSegmentCodec(SegmentCodec.ZSTD);
            while (store.engine().compressNextSegment()
                    || store.engine().compressionStatus().compressedSegments() == 0) {
                PollingSupport.pause();
            }
        }

        try (EventStore store = open(disk);
                DeviceFile first =
                        disk.openForReading("buckets/00000/segments/0000000000/data.evts")) {
            assertThat(first.compressedSegment()).isNotNull();
            List<OldEvent> all = eventsOf(store);
            assertThat(all.stream().filter(new HashSet<>(old)::contains)).isEqualTo(old);
            assertIndexesFind(store, all);
        }
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    /** No stream in that store was appended with an explicit partition key. */
    @Test
    void oldStoreWithTags_stillDerivesKeysFromTags() throws IOException {
        PartitionKeyRule rule = StoreMetadata.read(unpack("7fcc902", "store/")).partitionKeyRule();
        assertThat(events("7fcc902"))
                .allMatch(event -> rule.keyOf(StreamId.of(event.streamId())).equals(event.key()));
    }
}
