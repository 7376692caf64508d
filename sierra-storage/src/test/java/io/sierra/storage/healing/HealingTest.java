package io.sierra.storage.healing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.bucket.BucketReindexer;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.erase.DeliveryMark;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.healing.HealingStatus.Problem;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.HealingCluster;
import io.sierra.storage.testing.HealingNode;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the cases of healing that {@link HealingSweepTest} does not reach. */
@IntegrationTest
final class HealingTest {
    private final HealingCluster cluster = new HealingCluster();
    private final HealingNode leader = cluster.leader;
    private final HealingNode node = cluster.follower;
    private final HealingNode third = cluster.third;
    private final Random random = new Random(RandomTestSeeds.from(1, 1).findFirst().orElseThrow());

    HealingTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private void appendThree() throws IOException {
        for (String payload : List.of("first", "second", "third")) {
            cluster.append(1, payload);
            cluster.append(2, "other");
        }
        cluster.persistCommits();
    }

    private void assertHeals() throws IOException {
        assertThat(node.healFrom(leader, third)).isEmpty();
        node.assertEquals(leader);
        node.restart();
        node.assertEquals(leader);
    }

    private static void assertProblem(List<Problem> problems, Remedy remedy, String detail) {
        assertThat(problems)
                .isNotEmpty()
                .allSatisfy(problem -> {
                    assertThat(problem.remedy()).as(problem.detail()).isEqualTo(remedy);
                    assertThat(problem.detail()).contains(detail);
                });
    }

    @Test
    void readOfAFlippedByte_startsHealing() throws IOException {
        appendThree();
        node.flip(0, node.offsetOf(0, "second"));
        assertThatThrownBy(node::contents).isInstanceOf(CorruptSegmentException.class);

        assertThat(node.healFrom(leader)).isEmpty();

        assertThat(node.store.engine().healingStatus().healedSegments()).isOne();
        node.assertEquals(leader);
    }

    @Test
    void transientFault_changesNothing() throws IOException {
        appendThree();
        int offset = node.offsetOf(0, "second");
        node.corrupt(0, "second");
        node.step(leader);
        node.step(leader);
        assertThat(node.store.engine().healingStatus().problems()).hasSize(1);
        node.flip(0, offset);

        assertThat(node.healFrom(leader)).isEmpty();

        assertThat(node.bucket().segmentCount()).isOne();
        assertThat(node.store.engine().healingStatus().healedSegments()).isZero();
    }

    @Test
    void withoutDonor_onlyTheAffectedPartitionWaits_andKeepsItsLogAcrossRollsAndRestarts()
            throws IOException {
        appendThree();
        node.seal();
        cluster.stage(1, TestStore.key(1), List.of(TestStore.event(1, "acknowledged")));
        node.sync();
        node.corrupt(0, "second");
        leader.isReachable = false;

        assertProblem(node.healFrom(leader), Remedy.WAITING, "not reachable");
        node.restart();
        node.seal();
        node.restart();
        assertThat(node.offlinePartitions()).containsExactly(1);

        assertThat(node.healFrom(leader, third)).isEmpty();
        assertThat(node.logs().promisedTerm(1)).isEqualTo(leader.logs().promisedTerm(1));
        assertThat(TestStore.payloads(node.store, 1)).doesNotContain("acknowledged");
        cluster.commit(1);
        node.assertEquals(leader);
    }

    @Test
    void threeReplicasWithDifferentCorruption_healEachOther() throws IOException {
        appendThree();
        List<Object> expected = leader.contents();
        List<HealingNode> nodes = List.of(leader, node, third);
        List<String> payloads = List.of("first", "second", "third");
        for (int i = 0; i < 3; i++) {
            nodes.get(i).corrupt(0, payloads.get(i));
            nodes.get(i).corrupt(0, payloads.get((i + 1) % 3));
            assertThat(nodes.get(i).healFrom()).isNotEmpty();
            nodes.get(i).restart();
        }

        assertThat(node.healFrom(leader, third)).isEmpty();
        assertThat(leader.healFrom(third, node)).isEmpty();
        assertThat(third.healFrom(leader, node)).isEmpty();

        assertThat(leader.contents()).isEqualTo(expected);
        node.assertEquals(leader);
        third.assertEquals(leader);
    }

    @Test
    void eventThatIsCorruptEverywhere_isNamed_andOtherSegmentsStillHeal() throws IOException {
        appendThree();
        node.seal();
        cluster.append(2, "later");
        for (HealingNode each : List.of(leader, node, third)) {
            each.corrupt(0, "second");
        }
        node.corrupt(1, "later");
        byte[] before = node.storedBytes(0);

        assertProblem(
                node.healFrom(leader, third), Remedy.REPAIR, "partition 1, sequence 1 (1 event)");

        assertThat(node.storedBytes(0)).isEqualTo(before);
        assertThat(node.offlinePartitions()).containsExactly(1);
    }

    @Test
    void hiddenReplacement_isFetched_butNotFromADivergedDonor() throws IOException {
        HealingCluster.appendUncommitted(node, 1, "wrong");
        HealingCluster.appendUncommitted(third, 1, "wrong");
        cluster.followers.remove(third);
        cluster.append(1, "right");
        cluster.persistCommits();
        node.corrupt(0, "right");

        assertProblem(node.healFrom(third), Remedy.REPAIR, "no other replica");
        assertThat(node.healFrom(third, leader)).isEmpty();

        assertThat(TestStore.payloads(node.store, 1)).containsExactly("right");
        node.assertEquals(leader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void donorWithoutTheTombstones_bringsNoDeletedContentBack(boolean isCompacted)
            throws IOException {
        cluster.fill(30, random);
        cluster.followers.remove(third);
        cluster.eraseAndTrim();
        if (isCompacted) {
            node.compact();
        }
        node.close();
        node.disk.delete(TestStore.dataFile(0));
        node.start();

        assertThat(node.healFrom(third)).isEmpty();

        assertThat(
                        DiskContentSearcher.count(
                                node.disk, TestStore.dataFile(0), HealingCluster.SECRET))
                .isZero();
        node.assertEquals(leader);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1", "2", "0 1", "1 2", "0 2", "0 1 2"})
    @SystemTest
    void missingSegments_areFetched(String numbers) throws IOException {
        cluster.fill(70, random);
        cluster.eraseAndTrim();
        node.close();
        for (String number : numbers.split(" ", -1)) {
            node.disk.delete(TestStore.dataFile(Integer.parseInt(number)));
        }
        node.start();

        assertHeals();
    }

    @Test
    void missingSegmentWithPendingTombstones_isFetched() throws IOException {
        cluster.fill(30, random);
        cluster.eraseAndTrim();
        node.seal();
        node.close();
        node.disk.delete(TestStore.dataFile(1));
        node.start();

        assertHeals();
    }

    @ParameterizedTest
    @CsvSource({
        "plain, 0",
        "plain, 70",
        "plain, 3000",
        "packed, 1000",
        "compressed, 1000",
        "cold, 3000"
    })
    @SystemTest
    void truncatedSegment_isCompleted(String layout, int length) throws IOException {
        cluster.fill(70, random);
        switch (layout) {
            case "packed" -> {
                cluster.eraseAndTrim();
                node.compact();
            }
            case "compressed" -> node.compress();
            case "cold" -> node.moveToColdStorage();
            default -> {}
        }
        node.close();
        try (DeviceFile file = node.openStored(1)) {
            file.setSize(length);
        }
        node.start();
        assertThatThrownBy(node::contents).isInstanceOf(IOException.class);

        assertHeals();
    }

    @Test
    void outageOfColdStorage_isNotCorruption_butAMissingFileIs() throws IOException {
        cluster.fill(70, random);
        node.moveToColdStorage();
        node.restart();
        node.disk.mount(HealingNode.MOUNT, null);
        assertThatThrownBy(node::contents).isInstanceOf(StorageUnavailableException.class);
        assertThat(node.healFrom(leader)).isEmpty();
        assertThat(node.store.engine().healingStatus().healedSegments()).isZero();

        node.archive.delete(node.coldPathOf(1).orElseThrow());
        node.restart();
        assertThatThrownBy(node::contents).isInstanceOf(StorageUnavailableException.class);

        assertHeals();
        node.moveToColdStorage();
        assertThat(node.coldPathOf(1)).isPresent();
    }

    /** The scrub skips cold storage, and no read meets a frame without events. */
    @ParameterizedTest
    @EnumSource(names = {"TERM_START", "CHECKPOINT", "REPLICAS"})
    void coldFrameWithoutEvents_healsAfterAReindex(FrameKind kind) throws IOException {
        cluster.fill(45, random);
        FrameScanner scanner = new FrameScanner(node.disk);
        FrameScanner.Frame frame =
                scanner.of(scanner.segments(0).get(1)).stream()
                        .filter(each -> each.kind() == kind)
                        .findFirst()
                        .orElseThrow();
        node.moveToColdStorage();
        node.close();
        node.flip(1, Math.toIntExact(frame.start()));

        reindexAndStart(1);

        assertHeals();
    }

    private void reindexAndStart(int segment) throws IOException {
        StoreFiles files = StoreFiles.of(node.disk, StoreMetadata.read(node.disk));
        try (BucketReindexer reindex =
                new BucketReindexer(
                        node.disk, files.metadata().storeId(), 0, files.partitionIds(0))) {
            reindex.rebuild(segment);
            StoreHealer.scheduleHealingAtStartup(files, 0, reindex.corruptSegments());
        }
        node.start();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "{}", "{\"segments\":{\"0\":[9]},\"rewrites\":[]}"})
    void reindex_replacesACorruptRecordOfHealing_andKeepsItsSegmentsUnfinished(String contents)
            throws IOException {
        appendThree();
        node.corrupt(0, "second");
        assertThat(node.healFrom()).isNotEmpty();
        cluster.append(1, "later");
        node.seal();
        node.moveToColdStorage();
        node.close();
        node.flip(1, SegmentHeader.LENGTH_BYTES);
        AtomicFile.write(
                node.disk, "buckets/00000/healing.json", contents.getBytes(StandardCharsets.UTF_8));

        reindexAndStart(1);

        assertHeals();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4_096})
    void unreadableSector_isSkipped(int offset) throws IOException {
        cluster.fill(70, random);
        node.device.faults().makeUnreadable(TestStore.dataFile(1), offset, offset + 512L);
        node.store.engine().healer().scheduleCheck(0, 1);
        byte[] before = node.storedBytes(1);

        for (int i = 0; i < 10 && Arrays.equals(before, node.storedBytes(1)); i++) {
            node.step(leader);
        }
        node.device.faults().heal(); // the new file has other sectors

        assertThat(node.offlinePartitions()).hasSizeGreaterThan(1);
        assertHeals();
    }

    /**
     * This is also the state in which release 0.8.0 leaves a store: offline, without healing.json.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void indexesThatWereBuiltAfterTheCorruption_areRebuilt(boolean wasTransient)
            throws IOException {
        cluster.fill(70, random);
        node.close();
        int[] offsets = {
            node.offsetOf(0, "order 1"), node.offsetOf(1, "order 3"), node.offsetOf(2, "order 5")
        };
        for (int segment = 0; segment < offsets.length; segment++) {
            node.flip(segment, offsets[segment]);
        }
        assertThat(TestStore.reindex(node.disk)).isNotEmpty();
        node.start();
        node.settle();
        for (int segment = 0; wasTransient && segment < offsets.length; segment++) {
            node.flip(segment, offsets[segment]);
        }

        assertHeals();
    }

    @Test
    void catalogueThatSkippedTheCorruptFrame_isRebuilt() throws IOException {
        cluster.fill(70, random);
        node.close();
        Catalogue.delete(node.disk, 0);
        node.flip(1, node.offsetOf(1, "order 3"));
        node.start();
        node.settle();

        assertHeals();
    }

    @ParameterizedTest
    @CsvSource({"second, 0", "second, -100", "third, 0", "EVTS, 20"})
    void openSegmentAtStartup_isPatched_ifEntriesFillTheRange(String text, int distance)
            throws IOException {
        appendThree();
        node.close();
        node.flip(0, node.offsetOf(0, text) + distance);
        node.start();
        assertThat(node.offlinePartitions()).contains(1);

        assertHeals();
    }

    @Test
    void openSegmentAtStartup_keepsTheAppendsThatArriveDuringHealing() throws IOException {
        appendThree();
        node.corrupt(0, "second");
        node.restart();

        for (int i = 0; i < 6; i++) {
            node.step(leader);
            cluster.append(2, "meanwhile");
        }
        cluster.persistCommits();

        assertHeals();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostPromise_isHealedOnlyFromMemory(boolean restarts) throws IOException {
        int offset = (int) node.bucket().status().openSegmentBytes();
        assertThat(node.logs().promiseTerm(0, 1_000_000)).isTrue();
        appendThree();
        node.flip(0, offset + 20);
        if (restarts) {
            node.restart();
            assertProblem(
                    node.healFrom(leader, third), Remedy.REPLACE_NODE, "may have held a vote");
            assertThat(node.offlinePartitions()).containsExactly(0, 1, 2);
        } else {
            node.store.engine().healer().scheduleCheck(0, 0);
            assertHeals();
            assertThat(node.logs().promisedTerm(0)).isEqualTo(1_000_000);
        }
    }

    @Test
    void missingBucket_isNamedAsTheProblem() throws IOException {
        appendThree();
        node.close();
        BucketDirectorySwap.deleteTree(node.disk, "buckets/00000");
        node.start();
        node.store.engine().healer().scheduleCheck(0, 0);

        assertProblem(
                node.healFrom(leader),
                Remedy.REPLACE_NODE,
                "the bucket memory:/buckets/00000 is missing or empty");
    }

    @Test
    void checkpointThatMarksAPartitionOffline_isLeftToTheOperator() throws IOException {
        appendThree();
        node.corrupt(0, "second");
        node.restart();
        node.seal();
        node.restart();

        assertProblem(node.healFrom(leader, third), Remedy.REPLACE_NODE, "the end of");
        assertThat(node.offlinePartitions()).containsExactly(1);
    }

    @ParameterizedTest
    @CsvSource({"3, false", "10, true"})
    void failingDisk_stopsHealing_alsoAfterARestart(int limit, boolean spreads) throws IOException {
        for (int i = 0; i <= limit; i++) {
            cluster.append(1, "event");
            node.seal();
        }
        for (int i = 0; i < limit; i++) {
            node.corrupt(spreads ? i : 0, "event");
            assertThat(node.healFrom(leader)).isEmpty();
        }
        node.restart();
        node.corrupt(0, "event");

        assertProblem(node.healFrom(leader), Remedy.REPLACE_DISK, "within a day");
        assertThat(node.offlinePartitions()).containsExactly(1);

        node.hasQuorum = false;
        node.store.engine().healer().retryNow();
        assertHeals();
    }

    @ParameterizedTest(name = "links are deleted: {0}")
    @ValueSource(booleans = {false, true})
    @SystemTest
    void lostColdFiles_doNotCountAsAFailingDisk(boolean deletesLinks) throws IOException {
        int segments = 12;
        for (int i = 0; i < segments; i++) {
            cluster.append(1, "event");
            node.seal();
        }
        cluster.persistCommits();
        node.moveToColdStorage();
        node.close();
        for (int i = 0; i < segments; i++) {
            node.archive.delete(node.coldPathOf(i).orElseThrow());
            if (deletesLinks) {
                node.disk.delete(TestStore.dataFile(i));
            }
        }
        node.start();
        IntStream.range(0, segments).forEach(i -> node.store.engine().healer().scheduleCheck(0, i));
        assertHeals();

        node.corrupt(0, "event");
        assertHeals();
    }

    @Test
    void archiver_movesASegmentThatHasHealed() throws IOException {
        appendThree();
        node.seal();
        node.corrupt(0, "second");
        Archiver archiver = node.newArchiver(() -> {});
        archiver.archiveDueSegments();
        assertThat(archiver.status().problem()).contains("a corrupt segment cannot be moved");

        assertThat(node.healFrom(leader)).isEmpty();
        archiver.archiveDueSegments();

        assertThat(archiver.status().problem()).isEmpty();
        assertThat(node.coldPathOf(0)).isPresent();
    }

    @Test
    void archiver_reportsNoFailure_ifHealingReopensTheBucketDuringAPass() throws IOException {
        appendThree();
        node.seal();
        cluster.append(1, "later");
        node.seal();
        node.corrupt(1, "later");
        AtomicBoolean isDue = new AtomicBoolean();
        Archiver archiver =
                node.newArchiver(() -> {
                    if (isDue.getAndSet(false)) {
                        assertThatCode(() -> node.healFrom(leader)).doesNotThrowAnyException();
                    }
                });
        isDue.set(true);

        archiver.archiveDueSegments();

        assertThat(archiver.status().problem()).isEmpty();
        assertThat(node.coldPathOf(1)).isPresent();
    }

    @Test
    void survey_findsTheLastIntactEntry_afterCorruption() throws IOException {
        appendThree();
        node.zero(0, node.offsetOf(0, "second"), 1);
        node.restart();

        Position end = new IntactEventFinder(node.store.engine().buckets()).endOfIntactEntries(1);

        assertThat(node.store.engine().reader().watermark(1)).isLessThan(3);
        assertThat(Objects.requireNonNull(end).nextSequence()).isEqualTo(3);
    }

    @Test
    void survey_findsTheLastIntactEntry_beforeAMissingOpenSegment() throws IOException {
        appendThree();
        node.seal();
        cluster.append(1, "later");
        node.close();
        node.disk.delete(TestStore.dataFile(1));
        node.start();

        Position end = new IntactEventFinder(node.store.engine().buckets()).endOfIntactEntries(1);

        assertThat(Objects.requireNonNull(end).nextSequence()).isEqualTo(3);
    }

    @Test
    void corruptUncommittedEntry_isLeftToTheOperator_unlessItCommits() throws IOException {
        cluster.stage(1, TestStore.key(1), List.of(TestStore.event(1, "pending")));
        node.sync();
        node.corrupt(0, "pending");

        assertProblem(node.healFrom(leader), Remedy.REPLACE_NODE, "uncommitted");

        cluster.commit(1);
        cluster.persistCommits();
        assertHeals();
    }

    @Test
    void openSegmentThatAwaitsADonor_isNotSealedForCompaction() throws IOException {
        cluster.fill(10, random);
        cluster.eraseAndTrim();
        appendThree();
        node.corrupt(0, "second");
        node.restart();
        leader.isReachable = false;
        assertProblem(node.healFrom(leader), Remedy.WAITING, "not reachable");

        node.compact();

        assertHeals();
    }

    @Test
    void healing_restoresTheEventsOfADeliverableTrim() throws IOException {
        appendThree();
        EventReader reader = node.store.engine().reader();
        NewEvent policy =
                ExpiryTombstoneFactory.createPrefixExpiry(1, "", List.of(), 0, reader.watermark(1));
        cluster.stage(1, Tombstone.partitionKeyOf(1), List.of(DeliveryMark.addTo(policy)));
        cluster.commit(1);
        cluster.persistCommits();
        node.corrupt(0, "second");

        assertHeals();

        List<String> payloads = new ArrayList<>();
        var _ =
                node.store.scanPartition(
                        1,
                        ScanRange.ascending(0, 2).since(0),
                        3,
                        event ->
                                payloads.add(
                                        new String(
                                                EventFieldCopier.payloadOf(event),
                                                StandardCharsets.UTF_8)));
        assertThat(payloads).containsExactly("first", "second", "third");
    }

    @Test
    void donorWithAnAcceptedLoss_suppliesTheSegmentThatHadTheTombstones() throws IOException {
        cluster.fill(10, random);
        cluster.eraseAndTrim();
        leader.compact();
        HistoryIdFile.LOSS.create(leader.disk);
        leader.restart();
        node.compact();
        node.close();
        node.disk.delete(TestStore.dataFile(0));
        node.start();

        assertThat(node.healFrom(leader)).isEmpty();
        node.assertEquals(leader);
    }

    @Test
    void segmentThatCannotHeal_doesNotKeepReopeningTheBucket() throws IOException {
        appendThree();
        node.seal();
        cluster.append(1, "later");
        node.seal();
        leader.corrupt(0, "second");
        node.corrupt(0, "second");
        node.corrupt(1, "later");
        assertProblem(node.healFrom(leader), Remedy.REPAIR, "no other replica");
        BucketStore before = node.bucket();

        assertProblem(node.healFrom(leader), Remedy.REPAIR, "no other replica");

        assertThat(node.bucket()).isSameAs(before);
    }

    @Test
    void diskThatFillsDuringTheCopy_doesNotCountAsFailing() throws IOException {
        appendThree();
        node.seal();
        node.corrupt(0, "second");
        int[] failures = {0};
        node.device
                .faults()
                .runBefore(
                        DiskFaultInjector.Operation.WRITE,
                        1_000,
                        () -> {
                            if (failures[0] < 4
                                    && node.disk.exists("buckets/00000/healing-0.evts")) {
                                failures[0]++;
                                node.disk.setUsableBytes(0);
                            }
                        });
        for (int i = 0; i < 10; i++) {
            node.step(leader);
            node.disk.setUsableBytes(1L << 30);
        }

        assertThat(failures[0]).isEqualTo(4);
        assertHeals();
    }

    @Test
    void tombstoneFromAnotherReplicasLog_survivesTheReopening() throws IOException {
        appendThree();
        NewTombstone order =
                Objects.requireNonNull(
                        NewTombstone.createErasure(
                                leader.store.engine().reader(),
                                2,
                                StreamId.of("größe2"),
                                TestStore.key(2),
                                /* watermark= */ 3,
                                0,
                                Long.MAX_VALUE,
                                /* id= */ null,
                                /* user= */ null));
        node.bucket()
                .applyTombstoneEarly(
                        2,
                        0,
                        TimeUnit.MILLISECONDS.toNanos(node.nowMillis),
                        order.event().payload());
        node.corrupt(0, "second");

        assertThat(node.healFrom(leader)).isEmpty();

        assertThat(TestStore.payloads(node.store, 2)).hasSize(3).doesNotContain("other");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "{}",
                "unreadable",
                "{\"segments\":{\"0\":[9]},\"rewrites\":[]}"
            })
    void corruptRecordOfHealing_isReplaced(String contents) throws IOException {
        appendThree();
        node.corrupt(0, "second");
        assertThat(node.healFrom()).isNotEmpty();
        String path = "buckets/00000/healing.json";
        AtomicFile.write(node.disk, path, contents.getBytes(StandardCharsets.UTF_8));
        node.restart();
        if (contents.equals("unreadable")) {
            node.device.faults().makeUnreadable(path, 0, 512);
        }

        assertHeals();
    }

    @Test
    void localSegmentWithACopyInUnavailableColdStorage_heals() throws IOException {
        appendThree();
        node.seal();
        node.bucket()
                .archiver()
                .configure(
                        () -> node.device.openExternalDirectory(HealingNode.MOUNT),
                        ArchiveGracePeriod.DEFAULT);
        node.bucket().archiver().startMove(0, () -> false);
        assertThat(node.bucket().archiver().hasPendingMove(0)).isTrue();
        node.disk.mount(HealingNode.MOUNT, null);
        node.corrupt(0, "second");

        assertHeals();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compaction_reportsCorruption_andFinishesAfterHealing(boolean isMissing)
            throws IOException {
        cluster.fill(30, random);
        cluster.eraseAndTrim();
        if (isMissing) {
            node.disk.delete(TestStore.dataFile(0));
        } else {
            node.flip(0, node.offsetOf(0, HealingCluster.SECRET));
        }
        node.compact();

        assertHeals();
        node.compact();

        assertThat(node.store.eraseStatus(null).waiting()).isZero();
        assertThat(DiskContentSearcher.in(node.disk, HealingCluster.SECRET)).isEmpty();
    }

    @Test
    void nearlyFullDisk_delaysHealing() throws IOException {
        appendThree();
        node.seal();
        node.corrupt(0, "second");
        node.disk.setUsableBytes(BulkWritePolicy.RESERVED_BYTES);

        assertProblem(node.healFrom(leader), Remedy.WAITING, "free space");

        node.disk.setUsableBytes(1L << 30);
        assertHeals();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5, 6})
    void failedSync_isNeverUndoneByHealing(int stepsBefore) throws IOException {
        appendThree();
        node.seal();
        node.corrupt(0, "second");
        for (int i = 0; i < stepsBefore; i++) {
            node.step(leader);
        }
        node.device.faults().failOnce(DiskFaultInjector.Operation.SYNC, 1);
        assertThatThrownBy(() -> HealingCluster.appendUncommitted(node, 2, "lost"))
                .isInstanceOf(IOException.class);

        assertProblem(node.healFrom(leader), Remedy.WAITING, "needs a restart");
        assertThat(node.bucket().failure()).isNotNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"sealed", "cold", "open"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @SystemTest
    void powerLossAtEveryFileOperation_onlyDelaysHealing(String kind) throws IOException {
        cluster.fill(45, random);
        appendThree();
        if (kind.equals("cold")) {
            node.moveToColdStorage();
        }
        node.close();
        if (kind.equals("open")) {
            node.flip(2, node.offsetOf(2, "second"));
        } else {
            node.zero(1, 0, 2_048);
        }
        int[] crashPoints;
        try (HealingNode trial = startSuspectingCopy()) {
            long before = trial.device.faults().count();
            assertThat(trial.healFrom(leader)).isEmpty();
            crashPoints =
                    IntStream.of(trial.device.faults().crashPoints())
                            .map(point -> point - (int) before)
                            .filter(point -> point >= 0)
                            .toArray();
        }
        for (int point : TestScale.sample(crashPoints, 25)) {
            try (HealingNode copy = startSuspectingCopy()) {
                copy.device.faults().crashAfter(point);
                try {
                    var _ = copy.healFrom(leader);
                } catch (IOException e) {
                    assertThat(copy.device.faults().isRunning()).as(e.toString()).isFalse();
                }
                copy.losePower(random);
                copy.store.engine().healer().scheduleCheck(0, 1);

                assertThat(copy.healFrom(leader)).as("crash point %d", point).isEmpty();
                copy.assertEquals(leader);
            }
        }
    }

    private HealingNode startSuspectingCopy() throws IOException {
        HealingNode copy = node.copy();
        copy.start();
        copy.store.engine().healer().scheduleCheck(0, 1);
        return copy;
    }
}
