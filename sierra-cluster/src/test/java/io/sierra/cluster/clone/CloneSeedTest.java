package io.sierra.cluster.clone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.cluster.clone.SeedFixture.Storage;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.clone.RestoredSegmentChecksums;
import io.sierra.storage.clone.Seed;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CloneFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which segments a node with a seed keeps when it clones a restored store. */
@SystemTest
final class CloneSeedTest {
    private final CloneCluster cluster = new CloneCluster();

    private SeedFixture backups;
    private String backupId;

    @BeforeEach
    void backUp() throws IOException {
        backups = new SeedFixture(/* bucketCount= */ 2, /* seed= */ 1);
        backupId = backups.growAndBackUp(5);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
        backups.close();
    }

    /** The indexes of segment 4 depend on the open segment, which has no checksum. */
    @ParameterizedTest
    @CsvSource({"PLAIN, PLAIN", "COMPRESSED, PLAIN", "PLAIN, COMPRESSED", "COLD, COLD"})
    void currentSeed_fetchesOnlyTheLastTwoSegments(Storage ofSeed, Storage ofDonor)
            throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, ofDonor));
        CloneNode receiver = add(backups.seed(ofSeed));

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).containsExactly(4, 5, 4, 5);
        assertThat(SeedFixture.linkedFilesOf(receiver.disk))
                .hasSize(ofSeed == Storage.COLD ? 8 : 0);
    }

    @Test
    void staleSeed_alsoFetchesTheNewerSegments() throws IOException {
        MemoryDevice seed = backups.seed(Storage.PLAIN);
        CloneNode donor = addDonor(backups.restore(backups.growAndBackUp(2), Storage.PLAIN));
        CloneNode receiver = add(seed);

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).containsExactly(4, 5, 6, 7, 4, 5, 6, 7);
    }

    @Test
    void seedAheadOfTheDonor_dropsTheLaterSegments() throws IOException {
        var _ = backups.growAndBackUp(3);
        CloneNode donor = addDonor(backups.restore(backupId, Storage.PLAIN));
        CloneNode receiver = add(backups.seed(Storage.COLD));

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).containsExactly(4, 5, 4, 5);
    }

    @Test
    void seedOfAnotherStore_isDeleted() throws IOException {
        try (SeedFixture other = new SeedFixture(/* bucketCount= */ 1, /* seed= */ 2)) {
            CloneNode donor = addDonor(other.restore(other.growAndBackUp(3), Storage.PLAIN));
            CloneNode receiver = add(backups.seed(Storage.COLD));

            finish(receiver, donor);

            assertThat(fetchedSegments(receiver)).containsExactly(0, 1, 2, 3);
            assertThat(SeedFixture.coldFilesOf(receiver.disk)).isEmpty();
        }
    }

    @Test
    void donorThatHasGrownAndMergedItsIndexes_stillVouches() throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, Storage.PLAIN));
        donor.data.fill(5, CloneCluster.PAYLOAD_BYTES);
        assertThat(donor.disk.list(SegmentId.bucketDirectory(0) + "/runs")).isNotEmpty();
        CloneNode receiver = add(backups.seed(Storage.PLAIN));

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).doesNotContain(0, 1, 2, 3);
    }

    @Test
    void seededNode_isTheDonorOfTheNextSeed() throws IOException {
        CloneNode restored = addDonor(backups.restore(backupId, Storage.PLAIN));
        CloneNode second = add(backups.seed(Storage.COLD));
        finish(second, restored);
        restored.isReachable = false;
        CloneNode third = add(backups.seed(Storage.PLAIN));

        finish(third, second);

        assertThat(fetchedSegments(third)).containsExactly(3, 4, 5, 3, 4, 5);
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, PLAIN", "COLD, PLAIN", "COLD, COLD"})
    void erasureBeforeTheRestore_removesTheTextFromTheSeed(Storage ofSeed, Storage ofDonor)
            throws IOException {
        MemoryDevice seed = backups.seed(ofSeed);
        backups.original.eraseSecret();
        var _ = backups.growAndBackUp(0);
        CloneNode donor = addDonor(backups.restore(backupId, ofDonor));
        CloneNode receiver = add(seed);
        assertThat(filesWithSecret(receiver)).isNotEmpty();

        finish(receiver, donor);

        assertThat(filesWithSecret(receiver)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "COLD"})
    void erasureAfterTheRestore_removesTheTextFromTheSeed(Storage storage) throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, storage));
        donor.data.eraseSecret();
        donor.data.maintain();
        CloneNode receiver = add(backups.seed(storage));

        finish(receiver, donor);

        assertThat(filesWithSecret(receiver)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "COLD"})
    void pendingErasure_reachesTheKeptSegments(Storage storage) throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, Storage.PLAIN));
        donor.data.eraseSecret();
        CloneNode receiver = add(backups.seed(storage));
        finish(receiver, donor);
        assertThat(filesWithSecret(receiver)).isNotEmpty();

        receiver.data.maintain();

        assertThat(filesWithSecret(receiver)).isEmpty();
    }

    @Test
    void erasureDuringTheClone_removesTheSegmentsThatHadMatched() throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, Storage.PLAIN));
        CloneNode receiver = add(backups.seed(Storage.COLD));
        cluster.download(receiver);
        donor.data.eraseSecret();
        donor.data.maintain();
        receiver.restart();

        finish(receiver, donor);

        assertThat(filesWithSecret(receiver)).isEmpty();
    }

    @Test
    void incompleteSegmentsOfTheSeed_areFetched() throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, Storage.PLAIN));
        MemoryDevice standby = backups.standby(Storage.PLAIN);
        BucketDirectorySwap.deleteTree(standby, new SegmentId(0, 1, 0).directory());
        standby.delete(new SegmentId(1, 2, 0).dataFile());
        new Seed(standby).createFromStandby();
        CloneNode receiver = add(SeedFixture.copyOf(standby));
        cluster.download(receiver);
        receiver.restart();

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).containsExactly(1, 4, 5, 2, 4, 5, 5, 5);
    }

    @Test
    void donorWithoutChecksums_sendsAllSegments() throws IOException {
        MemoryDevice restored = backups.restore(backupId, Storage.PLAIN);
        restored.delete(RestoredSegmentChecksums.PATH);
        CloneNode donor = addDonor(restored);
        CloneNode receiver = add(backups.seed(Storage.COLD));

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).hasSize(12);
        assertThat(SeedFixture.coldFilesOf(receiver.disk)).isEmpty();
    }

    @Test
    void listing_carriesTheChecksumsOfRestoredSegments() throws IOException {
        addDonor(backups.restore(backupId, Storage.PLAIN));
        cluster.download(cluster.addReceiver());
        CloneReply.Listing listing = cluster.listings.getFirst();
        MessageReader in = new MessageReader(CloneMessages.encode(1, listing));
        var _ = in.readTypeCode();
        var _ = in.readLong();

        assertThat(listing.checksums()).containsOnlyKeys(0, 1, 2, 3, 4);
        assertThat(CloneMessages.decodeReply(in)).isEqualTo(listing);
    }

    @Test
    void fallback_deletesTheSeedAndItsColdFiles() throws IOException {
        addDonor(backups.restore(backupId, Storage.PLAIN));
        CloneNode receiver = add(backups.seed(Storage.COLD));
        assertThat(SeedFixture.coldFilesOf(receiver.disk)).isNotEmpty();
        receiver.share = CloneClusterView.Share.SOME;

        cluster.runUntil(receiver::hasEnded);

        receiver.assertHasFallenBack();
        assertThat(filesWithSecret(receiver)).isEmpty();
    }

    @Test
    void seed_waitsWhileNoPartitionHasALeader() throws IOException {
        CloneNode donor = addDonor(backups.restore(backupId, Storage.PLAIN));
        CloneNode receiver = add(backups.seed(Storage.PLAIN));
        donor.isReachable = false;
        cluster.hasLeader = false;
        cluster.pass(650_000);
        donor.isReachable = true;
        cluster.hasLeader = true;

        finish(receiver, donor);

        assertThat(fetchedSegments(receiver)).containsExactly(4, 5, 4, 5);
    }

    @Test
    void copyOfAStandby_leavesTheColdFilesToTheirOwner() throws IOException {
        MemoryDevice standby = backups.standby(Storage.COLD);
        MemoryDevice copy = standby.copyOfFiles().withMountsOf(standby);

        assertThatIOException()
                .isThrownBy(new Seed(copy)::createFromStandby)
                .withMessageContaining("another data directory");
        assertThat(SeedFixture.coldFilesOf(standby))
                .containsExactlyInAnyOrderElementsOf(SeedFixture.linkedFilesOf(standby));
    }

    private CloneNode addDonor(MemoryDevice restored) throws IOException {
        CloneNode donor = add(restored);
        donor.data.maintain();
        return donor;
    }

    private CloneNode add(MemoryDevice disk) throws IOException {
        return cluster.add(disk, /* bucketCount= */ 1);
    }

    private void finish(CloneNode receiver, CloneNode donor) throws IOException {
        cluster.finish(receiver);
        receiver.assertIsCloneOf(donor);
        assertThat(SeedFixture.coldFilesOf(receiver.disk))
                .containsExactlyInAnyOrderElementsOf(SeedFixture.linkedFilesOf(receiver.disk));
    }

    /** Returns the numbers of the requested segments, one bucket after another. */
    private static List<Integer> fetchedSegments(CloneNode receiver) {
        return receiver.fetched.stream()
                .map(SegmentId::findSegmentNumberIn)
                .filter(number -> number >= 0)
                .toList();
    }

    private static List<String> filesWithSecret(CloneNode node) throws IOException {
        List<String> files =
                new ArrayList<>(DiskContentSearcher.in(node.disk, CloneFixture.SECRET));
        files.addAll(
                DiskContentSearcher.in(SeedFixture.coldStorageOf(node.disk), CloneFixture.SECRET));
        return files;
    }
}
