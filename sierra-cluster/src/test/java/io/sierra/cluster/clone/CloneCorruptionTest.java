package io.sierra.cluster.clone;

import static io.sierra.cluster.clone.CloneCluster.segmentName;
import static io.sierra.cluster.clone.CloneCluster.segmentPath;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.HealingContext;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.healing.HealingEntryDonor;
import io.sierra.storage.healing.HealingOptions;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.CloneFixture;
import io.sierra.storage.write.CommitRule;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CloneCorruptionTest {
    private final CloneCluster cluster = new CloneCluster();
    private final CloneNode donor;
    private final CloneNode receiver;

    enum Defect {
        FLIPPED_BYTE,
        ZEROED_TAIL,
        MISSING_FILE
    }

    CloneCorruptionTest() throws IOException {
        donor = cluster.addDonor(/* sealedSegments= */ 4);
        receiver = cluster.addReceiver();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void corruptSegment_ofTheOnlyDonor_isNeverInstalled(Defect defect) throws IOException {
        corrupt(defect);

        cluster.runUntil(receiver::hasEnded);

        receiver.assertHasFallenBack();
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void corruptSegment_makesAnotherDonorServe(Defect defect) throws IOException {
        CloneNode other = cluster.addDonor(2);
        corrupt(defect);

        cluster.finish(receiver);

        receiver.assertIsCloneOf(other);
    }

    @ParameterizedTest
    @EnumSource
    void corruptSegment_isReportedToTheHealer_andClonedOnceHealed(Defect defect)
            throws IOException {
        try (CloneFixture replica =
                new CloneFixture(donor.disk.copy(), 1, /* seed= */ 1, CommitRule.ALONE)) {
            donor.quorum = (_, _) -> 0; // only a replica heals
            donor.restart();
            corrupt(defect);
            HealingContext healing = healingFrom(replica.store().engine());

            for (int rounds = 0;
                    donor.data.store().engine().healingStatus().healedSegments() == 0;
                    rounds++) {
                assertThat(rounds)
                        .as("%s", donor.data.store().engine().healingStatus())
                        .isLessThan(100);
                assertThat(receiver.hasEnded()).isFalse();
                cluster.pass(100);
                var _ = donor.data.store().engine().healer().step(healing);
                donor.data.maintain();
            }
            cluster.finish(receiver);

            assertThat(CheckFindingRecorder.ofVerify(receiver.disk.copy()).findings).isEmpty();
            assertThat(receiver.data.payloads()).isEqualTo(replica.payloads());
            assertThat(receiver.fetched).containsOnlyOnce(segmentName(0));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"stream.sidx", "index.eidx", "partition.pidx"})
    void corruptIndex_isDropped_andRebuilt(String name) throws IOException {
        List<String> payloads = donor.data.payloads();
        cluster.runUntilRequested(receiver, 0);
        String path =
                cluster.listings.getFirst().files().stream()
                        .filter(file -> file.name().endsWith(name))
                        .findFirst()
                        .orElseThrow()
                        .pathIn(0);
        donor.disk.flipBits(path, donor.disk.storedLengthOf(path) / 2, 1);

        cluster.download(receiver);
        receiver.install();
        assertThat(receiver.disk.exists(path)).isFalse();
        receiver.restart();
        receiver.data.maintain();

        assertThat(receiver.disk.exists(path)).isTrue();
        assertThat(receiver.data.payloads()).isEqualTo(payloads);
        assertThat(CheckFindingRecorder.ofVerify(receiver.disk.copy()).findings).isEmpty();
    }

    private void corrupt(Defect defect) throws IOException {
        String path = segmentPath(1);
        long lastEntry = donor.data.lastEntryOffsetOf(1);
        switch (defect) {
            case FLIPPED_BYTE ->
                    donor.disk.flipBits(path, lastEntry + CloneCluster.PAYLOAD_BYTES / 2, 1);
            case MISSING_FILE -> donor.disk.delete(path);
            case ZEROED_TAIL -> {
                // From a frame boundary on, so that every remaining frame is valid.
                try (DeviceFile file = donor.disk.open(path)) {
                    file.write(ByteBuffer.allocate((int) (file.size() - lastEntry)), lastEntry);
                }
            }
        }
    }

    private HealingContext healingFrom(StoreEngine replica) {
        HealingDonors donors =
                new HealingDonors() {
                    @Override
                    public List<Integer> nodesFor(int partitionId) {
                        return List.of(2);
                    }

                    @Override
                    public HealingDonors.Reply fetch(int node, HealingDonors.Request request)
                            throws IOException {
                        return new HealingEntryDonor(replica.buckets()).handleFetch(request);
                    }
                };
        HealingOptions options =
                new HealingOptions(
                        /* recheckMillis= */ 200,
                        /* maxRetryMillis= */ 200,
                        /* maxRewrites= */ 10,
                        /* maxRewritesOfSegment= */ 10);
        return new HealingContext(options, donors, cluster::nowMillis, _ -> {}, () -> false);
    }
}
