package io.sierra.cluster.clone;

import static io.sierra.cluster.clone.CloneCluster.segmentName;
import static io.sierra.cluster.clone.CloneCluster.segmentPath;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.SegmentCodec;
import io.sierra.storage.clone.BucketFileView;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.CloneFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CloneTransferTest {
    private final CloneCluster cluster = new CloneCluster();
    private final CloneNode donor;
    private final CloneNode receiver;

    CloneTransferTest() throws IOException {
        donor = cluster.addDonor(/* sealedSegments= */ 4);
        receiver = cluster.addReceiver();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restartOfEitherSide_keepsTheVerifiedFiles(boolean isDonor) throws IOException {
        cluster.runUntilRequested(receiver, 2);

        (isDonor ? donor : receiver).restart();
        assertThat(receiver.service.mayHoldDonorFiles()).isTrue();
        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        assertThat(receiver.fetched).containsOnlyOnce(segmentName(0), segmentName(1));
    }

    @Test
    void restartedReceiver_waitsForItsPreviousDonor() throws IOException {
        cluster.addDonor(1);
        cluster.runUntilRequested(receiver, 2);
        donor.isReachable = false;
        receiver.restart();
        cluster.pass(20_000);

        donor.isReachable = true;
        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        assertThat(receiver.fetched).containsOnlyOnce(segmentName(0));
    }

    @Test
    void pinnedFiles_outliveCompactionAndMerges() throws IOException {
        donor.data.eraseSecret();
        List<String> listed = donor.data.payloads();
        cluster.shareFeatures(receiver);
        cluster.runUntilRequested(receiver, 1);

        donor.data.fill(3, CloneCluster.PAYLOAD_BYTES);
        assertThat(DiskContentSearcher.count(donor.disk, segmentPath(2), CloneFixture.SECRET))
                .isZero();
        cluster.finish(receiver);

        assertThat(cluster.listings).hasSize(1);
        assertThat(receiver.data.payloads()).isEqualTo(listed).doesNotContain(CloneFixture.SECRET);
        assertSecretIsCompacted();
    }

    @Test
    void donorWhoseDiskFillsUp_releasesItsPins() throws IOException {
        cluster.runUntilRequested(receiver, 1);
        donor.device.faults().setUsableBytes(0);
        cluster.runUntilRequested(receiver, 2);
        donor.device.faults().heal();

        donor.data.fill(3, CloneCluster.PAYLOAD_BYTES);
        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        assertThat(cluster.listings).hasSize(2);
    }

    /** An erased.json that is newer than a segment would leave the secret readable. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void compactionBeforeAnyRead_neverRevealsErasedEvents(boolean canPin) throws IOException {
        donor.data.eraseSecret();
        donor.data.maintain(); // creates the erased.json that the next compaction replaces
        donor.data.fill(2, CloneCluster.PAYLOAD_BYTES);
        donor.data.eraseSecret();
        MemoryDevice uncompacted = donor.disk.copy();
        cluster.shareFeatures(receiver);
        MemoryDevice blank = receiver.disk.copy();
        donor.restartOn(uncompacted.copy());
        cluster.download(receiver);
        assertThat(receiver.fetched).contains("erased.json");

        for (String name : List.copyOf(receiver.fetched)) {
            donor.restartOn(uncompacted.copy());
            receiver.restartOn(blank.copy());
            receiver.fetched.clear();
            if (!canPin) {
                donor.device.faults().setUsableBytes(0);
            }
            cluster.runUntil(() -> receiver.fetched.contains(name));
            donor.device.faults().heal();
            compact(donor);
            cluster.finish(receiver);

            receiver.assertIsCloneOf(donor);
            assertSecretIsCompacted();
        }
    }

    @Test
    void mergeOfUnpinnedIndexes_takesAnotherListing_andKeepsTheSegments() throws IOException {
        donor.device.faults().setUsableBytes(0);
        cluster.runUntilRequested(receiver, 1);
        donor.device.faults().heal();

        donor.data.fill(3, CloneCluster.PAYLOAD_BYTES);
        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        assertThat(cluster.listings).hasSize(2);
        assertThat(receiver.fetched).containsOnlyOnce(segmentName(0), segmentName(3));
    }

    @Test
    @SystemTest
    void compactionOfMoreFilesThanCanBePinned_takesAnotherListing() throws IOException {
        donor.data.fill(BucketFileView.MAX_PINNED_FILES / 2, /* payloadBytes= */ 1);
        cluster.runUntilRequested(receiver, 1);
        assertThat(cluster.listings.getFirst().files())
                .hasSizeGreaterThan(BucketFileView.MAX_PINNED_FILES);

        donor.data.eraseSecret();
        compact(donor);
        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        assertThat(cluster.listings).hasSize(2);
        assertThat(DiskContentSearcher.in(receiver.disk, CloneFixture.SECRET)).isEmpty();
    }

    @Test
    void coldSegments_arriveAsContents_evenAfterAnOutage() throws IOException {
        MemoryDevice cold = new MemoryDevice();
        donor.disk.mount("/cold", cold);
        donor.data.archiveTo("/cold");
        assertThat(donor.disk.linkTarget(segmentPath(0))).isPresent();
        donor.disk.mount("/cold", null);
        cluster.pass(5_000);

        donor.disk.mount("/cold", cold);
        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        assertThat(receiver.disk.linkTarget(segmentPath(0))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compressedSegments_waitForTheFeature_andStayCompressed(boolean isCold) throws IOException {
        donor.data.store().setSegmentCodec(SegmentCodec.ZSTD);
        donor.data.fill(3, /* payloadBytes= */ 20_000);
        for (int steps = 0; donor.data.store().engine().compressNextSegment(); steps++) {
            assertThat(steps).isLessThan(20);
        }
        if (isCold) {
            donor.disk.mount("/cold", new MemoryDevice());
            donor.data.archiveTo("/cold");
            assertThat(donor.disk.linkTarget(segmentPath(4))).isPresent();
        }
        cluster.pass(5_000);
        assertThat(receiver.fetched).isEmpty();

        cluster.finish(receiver);

        receiver.assertIsCloneOf(donor);
        try (DeviceFile segment = receiver.disk.openForReading(segmentPath(4))) {
            assertThat(segment.compressedSegment()).isNotNull();
        }
    }

    @Test
    void twoReceivers_shareTheRateLimit() throws IOException {
        donor.bytesPerSecond = 10_000;
        donor.restart();
        CloneNode second = cluster.addReceiver();

        cluster.runUntil(() -> receiver.isComplete() && second.isComplete());

        assertThat(cluster.replyBytes * 1_000 / cluster.nowMillis()).isBetween(8_000L, 12_000L);
    }

    private void assertSecretIsCompacted() throws IOException {
        assertThat(receiver.data.payloads()).doesNotContain(CloneFixture.SECRET);
        compact(receiver);
    }

    private static void compact(CloneNode node) throws IOException {
        for (int rounds = 0; node.data.store().eraseStatus(null).waiting() > 0; rounds++) {
            assertThat(rounds).isLessThan(100);
            node.data.maintain();
        }
        assertThat(DiskContentSearcher.in(node.disk, CloneFixture.SECRET)).isEmpty();
    }
}
