package io.sierra.storage.erase;

import static io.sierra.storage.testing.TombstoneFixture.AMPLE_BYTES;
import static io.sierra.storage.testing.TombstoneFixture.HOUR;
import static io.sierra.storage.testing.TombstoneFixture.START_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TombstoneFixture;
import io.sierra.storage.testing.TombstoneFixture.Machine;
import io.sierra.storage.write.SegmentPreallocator;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a reader with a start receives of trimmed events, and for how long. */
@IntegrationTest
final class DeliverableTrimTest {
    private static final StreamId CART = StreamId.of("cart-1");
    private static final String ERASED = Tombstone.ERASED_NAME + ":";
    private static final long MINUTE = 60_000;
    private static final String CHECKPOINT = "buckets/00000/erased.json";

    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice replicaDisk = new MemoryDevice();
    private final Machine machine = new Machine(disk, TestOptions.smallSegments(1, 1));
    private TombstoneFixture node = machine.start(AMPLE_BYTES);

    DeliverableTrimTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        node.close();
    }

    private void restart(long budgetBytes) throws IOException {
        node.close();
        node = machine.start(budgetBytes);
    }

    private void append(String stream, String name, String payload) {
        node.store.append(NewEvent.of(stream, name, payload));
    }

    private void fillCart() {
        append("cart-1", "Added", "apple");
        append("cart-1", "Added", "pear");
        append("cart-1", "CheckedOut", "secret");
    }

    private static EventReader readerOf(TombstoneFixture store) {
        return store.store.engine().reader();
    }

    private static ScanRange since(long startMillis) {
        return ScanRange.ascending(0, Long.MAX_VALUE).since(startMillis);
    }

    private List<String> delivered(long startMillis) throws IOException {
        return delivered(node, since(startMillis));
    }

    private static List<String> delivered(TombstoneFixture store, ScanRange range)
            throws IOException {
        List<String> events = new ArrayList<>();
        var _ = store.store.scanPartition(0, range, Long.MAX_VALUE, into(events));
        return events;
    }

    /** Collects the name and the payload of each event other than a tombstone. */
    private static EventVisitor into(List<String> events) {
        return event -> {
            if (!EventFieldCopier.streamIdOf(event).equals(Tombstone.STREAM)) {
                events.add(
                        new String(EventFieldCopier.nameOf(event), UTF_8)
                                + ":"
                                + new String(EventFieldCopier.payloadOf(event), UTF_8));
            }
            return true;
        };
    }

    private List<String> inStream(ScanRange range) throws IOException {
        List<String> events = new ArrayList<>();
        EventReader reader = readerOf(node);
        var _ =
                reader.scanStream(
                        CART,
                        CART.defaultPartitionKey(),
                        range,
                        Long.MAX_VALUE,
                        reader.watermark(0),
                        into(events));
        return events;
    }

    @Test
    void trim_hidesItsEventsOnlyFromReadersThatStartLater() throws IOException {
        fillCart();
        node.store.trim(CART, 1);
        node.pass(MINUTE);
        node.store.trimAll(CART);
        restart(AMPLE_BYTES);

        assertThat(delivered(START_MILLIS))
                .containsExactly("Added:apple", "Added:pear", "CheckedOut:secret");
        assertThat(delivered(START_MILLIS + 1)).containsExactly("Added:pear", "CheckedOut:secret");
        assertThat(delivered(START_MILLIS + MINUTE + 1)).isEmpty();
        for (int i = 0; i < 3; i++) { // repeated reads must not fill the cache
            assertThat(inStream(since(START_MILLIS + 1))).isEqualTo(delivered(START_MILLIS + 1));
            assertThat(inStream(since(ScanRange.NO_START))).isEmpty();
        }
    }

    @Test
    void policy_deliversNoSnapshotsOrReceipts() throws IOException {
        List.of("cart-1", "cart-1~", "request:1").forEach(stream -> append(stream, "In", stream));
        NewEvent policy = ExpiryTombstoneFactory.createPrefixExpiry(0, "", List.of(), 0, 3);

        node.store.append(Tombstone.partitionKeyOf(0), List.of(DeliveryMark.addTo(policy)));

        assertThat(delivered(0)).containsExactly("In:cart-1");
    }

    @Test
    void trim_recordsTheLastSequenceOfEachOriginalName() throws IOException {
        fillCart();
        node.store.erase(CART, 2, 2);
        node.store.trimAll(CART);
        List<byte[]> payloads = new ArrayList<>();

        var _ =
                node.store.scanPartition(
                        0,
                        since(0),
                        Long.MAX_VALUE,
                        event -> payloads.add(EventFieldCopier.payloadOf(event)));

        assertThat(TrimTombstoneMetadata.parse(payloads.getLast()).lastSequenceByName())
                .isEqualTo(Map.of("Added", 1L, "CheckedOut", 2L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void erasure_coversTrimmedEvents_inEitherOrder(boolean isTrimFirst) throws IOException {
        fillCart();
        if (isTrimFirst) {
            node.store.trimAll(CART);
        }
        assertThat(node.store.erase(CART, 1, Long.MAX_VALUE)).isEqualTo(isTrimFirst ? 0 : 2);
        node.store.trimAll(CART);
        append("cart-1", "Added", "plum");
        List<String> expected = List.of("Added:apple", ERASED, ERASED, "Added:plum");

        assertThat(delivered(0)).isEqualTo(expected);
        restart(AMPLE_BYTES);
        assertThat(delivered(0)).isEqualTo(expected);
    }

    @Test
    void erasureThatIsMissingFromTheLog_coversTrimmedEvents() throws IOException {
        fillCart();
        node.store.trimAll(CART);
        NewTombstone erasure =
                NewTombstone.createErasureIncludingTrimmed(
                        readerOf(node),
                        /* partitionId= */ 0,
                        CART,
                        CART.defaultPartitionKey(),
                        readerOf(node).watermark(0),
                        /* firstVersion= */ 0,
                        /* lastVersion= */ Long.MAX_VALUE,
                        /* id= */ null,
                        /* user= */ null);

        node.bucket.applyTombstoneEarly(
                /* partitionId= */ 0,
                /* number= */ 1,
                TimeUnit.MILLISECONDS.toNanos(START_MILLIS),
                Objects.requireNonNull(erasure).event().payload());

        assertThat(delivered(0)).containsExactly(ERASED, ERASED, ERASED);
    }

    @Test
    void erasureInANewGeneration_coversTheDeletedOne() throws IOException {
        fillCart();
        node.store.trimAll(CART);
        append("cart-1", "Added", "plum");

        assertThat(node.store.erase(CART, 0, Long.MAX_VALUE)).isOne();

        assertThat(delivered(0)).containsExactly(ERASED, ERASED, ERASED, ERASED);
    }

    @Test
    void tombstonesBeyondTheHeap_deliverAndEraseAlike() throws IOException {
        node.deleteCarts(10, 20);
        fillCart();
        node.store.trimAll(CART);
        node.store.erase(CART, 2, 2);

        restart(/* budgetBytes= */ 1);

        assertThat(node.tombstonesInHeap()).isLessThan(10);
        assertThat(delivered(START_MILLIS)).containsExactly("Added:apple", "Added:pear", ERASED);
        assertThat(delivered(START_MILLIS + 1)).isEmpty();
    }

    @Test
    void compactionOfOtherTombstones_keepsTheEvents_andTheIndexFindsThem() throws IOException {
        append("cart-2", "Added", "old");
        fillCart();
        node.store.trimAll(StreamId.of("cart-2"));
        node.store.erase(CART, 0, 0);
        node.pass(HOUR - MINUTE);
        node.store.trimAll(CART);
        node.store.erase(CART, 2, 2);

        for (int i = 0; i < 5; i++) {
            node.pass(MINUTE);
        }

        assertThat(node.pending()).isOne();
        assertThat(DiskContentSearcher.in(disk, "secret")).isEmpty();
        assertThat(delivered(0)).containsExactly(ERASED, "Added:pear", ERASED);
        EventSelection added =
                new EventSelection(0, Long.MAX_VALUE, List.of("Added".getBytes(UTF_8)));
        assertThat(delivered(node, since(0).selecting(added))).containsExactly("Added:pear");
        assertThat(readerOf(node).trimHorizonMillis(0)).isEqualTo(machine.clock().get() - HOUR);
    }

    @Test
    void ordinaryCompaction_leavesACheckpointThatThePreviousReleaseReads() throws IOException {
        fillCart();
        node.store.trimAll(CART);

        node.compactAll();

        assertThat(delivered(0)).isEmpty();
        assertThat(new String(ChecksummedFile.read(disk, CHECKPOINT), UTF_8))
                .doesNotContain("removed_trims");
    }

    private void compactOnAFullDisk() throws IOException {
        disk.setUsableBytes(SegmentPreallocator.RESERVED_BYTES);
        for (int i = 0; i < 5; i++) {
            node.pass(MINUTE);
        }
        assertThat(node.pending()).isZero();
        disk.setUsableBytes(1L << 40);
    }

    @Test
    void fullDisk_raisesTheHorizon_alsoAfterARestart() throws IOException {
        fillCart();
        node.store.trimAll(CART);

        compactOnAFullDisk();

        assertThat(delivered(0)).isEmpty();
        assertThat(readerOf(node).trimHorizonMillis(0)).isEqualTo(START_MILLIS);
        restart(AMPLE_BYTES);
        assertThat(readerOf(node).trimHorizonMillis(0)).isEqualTo(START_MILLIS);
    }

    @Test
    void clockThatWasYearsAhead_doesNotKeepTheHorizonThere() throws IOException {
        node.pass(100_000 * HOUR);
        fillCart();
        node.store.trimAll(CART);
        node.compactAll();

        machine.clock().set(START_MILLIS);

        assertThat(readerOf(node).trimHorizonMillis(0)).isLessThanOrEqualTo(START_MILLIS);
    }

    @Test
    void laggingReplica_receivesTrimmedEvents_butNoErasedContents() throws IOException {
        fillCart();
        node.store.trimAll(CART);
        node.store.erase(CART, 2, 2);

        try (TombstoneFixture replica = catchUp()) {
            assertThat(delivered(replica, since(0)))
                    .containsExactly("Added:apple", "Added:pear", ERASED);
            assertThat(DiskContentSearcher.in(replicaDisk, "secret")).isEmpty();
        }
    }

    @Test
    void replicaOfANodeWhoseDiskWasFull_adoptsItsHorizon() throws IOException {
        fillCart();
        node.store.trimAll(CART);
        compactOnAFullDisk();
        restart(AMPLE_BYTES);

        try (TombstoneFixture replica = catchUp()) {
            assertThat(delivered(replica, since(0))).isEmpty();
            assertThat(readerOf(replica).trimHorizonMillis(0)).isEqualTo(START_MILLIS);
        }
    }

    /** Returns a new replica that has received the node's log. */
    private TombstoneFixture catchUp() throws IOException {
        TombstoneFixture replica =
                new Machine(replicaDisk, TestOptions.smallSegments(1, 1)).startReplica(AMPLE_BYTES);
        replica.store.engine().addFeature(FormatFeatures.ERASURES);
        for (long index = 1; index <= node.bucket.lastLogIndex(0); ) {
            EncodedEntry entry =
                    node.bucket.replicatedLogs().read(0, index, /* maxBytes= */ 0).getFirst();
            replica.receive(List.of(node.bucket.replicatedLogs().stripDeletedEvents(entry)));
            index = entry.lastLogIndex() + 1;
        }
        return replica;
    }
}
