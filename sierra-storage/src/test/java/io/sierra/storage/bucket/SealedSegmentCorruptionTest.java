package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the loss of an entry of partition 0 in a sealed segment whose index is also missing. */
final class SealedSegmentCorruptionTest {
    private static final String SEGMENT = "buckets/00000/segments/0000000000";
    private static final String NOTES = "buckets/00000/damage.json";
    private static final int LENGTH_OFFSET = 12;

    private TestStore disk;
    private Frame lost;

    @BeforeEach
    void loseAnEntry() throws IOException {
        disk = new TestStore(3);
        disk.append(1, "b0");
        disk.append(0, "a0");
        disk.append(1, "b1");
        while (disk.bucket().status().segments() < 2) {
            disk.append(2, "x".repeat(20_000));
        }
        disk.append(0, "a1");
        disk.awaitIndexes();
        lost = disk.entry(0, 1);
        disk.shutDown();
        deleteIndexes();
        disk.flip(0, lost.start() + LENGTH_OFFSET);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private void deleteIndexes() throws IOException {
        for (String name : disk.disk().list(SEGMENT)) {
            if (!name.equals("data.evts")) {
                disk.disk().delete(SEGMENT + "/" + name);
            }
        }
    }

    @Test
    void loss_isDetectedWhenTheIndexIsRebuilt() throws IOException {
        disk.start();

        assertOnlyPartitionZeroIsOutOfService();
        assertThat(disk.findings())
                .singleElement()
                .asString()
                .contains("partitions [0]", "0000000000/data.evts", "offset " + lost.start());
    }

    /** The preceding corrupt frame has a readable header that names another partition. */
    @Test
    void lossDirectlyAfterACorruptBody_isAlsoDetected() throws IOException {
        Frame before = disk.entry(0, 0);
        assertThat(before.end()).isEqualTo(lost.start());
        disk.flip(0, before.end() - 20);
        disk.start();

        disk.assertOffline(0);
        disk.assertOffline(1);
        assertThat(disk.payloads(2)).isNotEmpty();
    }

    @Test
    void badSector_isTreatedAsALoss() throws IOException {
        long inLongPayload = (lost.end() + 8_192) & -4_096;
        disk.startWithBadSectors(0, inLongPayload, inLongPayload + 512);

        disk.assertOffline(0);
        disk.assertOffline(2);
        assertThat(disk.bucket().corruptionOf(2))
                .contains("0000000000/data.evts: cannot read at " + inLongPayload);
        assertThat(disk.payloads(1)).containsExactly("b0", "b1");
    }

    /** The rebuilt index has no trace of the lost entry. */
    @Test
    void loss_isRememberedAcrossRestarts() throws IOException {
        disk.start();
        disk.awaitIndexes();
        for (int restart = 0; restart < 2; restart++) {
            disk.restart();
            assertThat(disk.bucket().status().index().rebuilds()).isZero();
            assertOnlyPartitionZeroIsOutOfService();
            assertThat(disk.findings()).anyMatch(text -> text.contains("offset " + lost.start()));
        }
        disk.losePower();
        disk.start();
        assertOnlyPartitionZeroIsOutOfService();
    }

    /** A client-supplied id can be stored in a partition other than the one that its hash names. */
    @Test
    void lookupOfAPossiblyLostEvent_failsInsteadOfReturningNotFound() throws IOException {
        disk.start();
        EventId lostOne = new EventId(1, 1L << 46);
        assertThat(disk.store().partitioning().partitionNamedBy(lostOne)).isNotZero();

        assertThatThrownBy(() -> disk.store().get(lostOne, _ -> true))
                .isInstanceOfSatisfying(
                        PartitionFailedException.class,
                        failed -> assertThat(failed.partitionId()).isZero());
        assertThatThrownBy(() -> disk.store().engine().reader().get(lostOne, _ -> true))
                .isInstanceOf(PartitionFailedException.class);
    }

    @Test
    void loss_isRememberedAfterASegmentRoll() throws IOException {
        disk.start();
        while (disk.bucket().status().segments() < 3) {
            disk.append(1, "x".repeat(20_000));
        }
        disk.awaitIndexes();
        disk.restart();

        disk.assertOffline(0);
        assertThat(disk.payloads(1)).startsWith("b0", "b1");
    }

    /** The old index predates the loss and is valid, so the next startup would not scan again. */
    @Test
    void unrecordedLoss_isDetectedAgainDespiteAnOldIndex() throws IOException {
        disk.flip(0, lost.start() + LENGTH_OFFSET); // restored
        disk.start();
        disk.awaitIndexes();
        disk.flip(0, lost.start() + LENGTH_OFFSET);
        disk.faults().failAt(Operation.CREATE, "damage");
        assertThatIOException().isThrownBy(() -> disk.bucket().rebuildIndex(0, 0));
        disk.kill();

        disk.start();
        assertOnlyPartitionZeroIsOutOfService();
    }

    @Test
    void lossThatCannotBeRecorded_preventsTheIndexFromBeingWritten() throws IOException {
        disk.startWithFault(Operation.CREATE, "damage");
        assertOnlyPartitionZeroIsOutOfService();
        assertThat(disk.bucket().status().index().pendingSeals()).isEqualTo(1);
        disk.kill();
        assertThat(disk.disk().exists(NOTES)).isFalse();
        assertThat(disk.disk().list(SEGMENT)).containsExactly("data.evts");

        disk.startWithFault(Operation.CREATE, "damage");
        disk.faults().heal();
        disk.awaitIndexes();
        disk.restart();
        assertOnlyPartitionZeroIsOutOfService();
    }

    /** A subscriber of the stream may not have been told about the loss yet. */
    @Test
    void streamWithALostVersion_isNotReadAcrossTheGap() throws IOException {
        disk.start();
        assertThatThrownBy(() ->
                        disk.store()
                                .engine()
                                .reader()
                                .scanStream(
                                        StreamId.of("stream-0"),
                                        TestStore.key(0),
                                        0,
                                        Long.MAX_VALUE,
                                        10,
                                        Long.MAX_VALUE,
                                        _ -> {
                                            throw new AssertionError("this is behind the hole");
                                        }))
                .isInstanceOf(PartitionFailedException.class);
    }

    /** An unparsable {@code damage.json} may have listed any partition of the bucket. */
    @Test
    void unparsableCorruptionRecord_takesAllPartitionsOffline() throws IOException {
        disk.start();
        disk.awaitIndexes();
        for (String contents : new String[] {"", "null", "{}", "{\"format_version\": 2}", "\0"}) {
            disk.kill();
            overwriteNotes(contents);
            disk.start();
            for (int partition = 0; partition < 3; partition++) {
                disk.assertOffline(partition);
            }
            assertThat(disk.findings()).singleElement().asString().contains(NOTES);
        }
    }

    /** The read error may be transient, and no other record of the corruption exists. */
    @Test
    void unreadableCorruptionRecord_isNotOverwritten() throws IOException {
        disk.start();
        disk.awaitIndexes();
        disk.shutDown();
        assertThatIOException()
                .isThrownBy(() -> disk.startWithFault(Operation.READ, "damage"))
                .withMessageContainingAll(NOTES, "cannot be read");
        disk.start();
        assertOnlyPartitionZeroIsOutOfService();
    }

    private void overwriteNotes(String contents) throws IOException {
        disk.disk().delete(NOTES);
        try (DeviceFile file = disk.disk().create(NOTES)) {
            file.write(ByteBuffer.wrap(contents.getBytes(StandardCharsets.UTF_8)), 0);
            file.sync();
        }
    }

    private void assertOnlyPartitionZeroIsOutOfService() throws IOException {
        disk.assertOffline(0);
        assertThat(disk.payloads(1)).as("proved by the next checkpoint").startsWith("b0", "b1");
        assertThat(disk.payloads(2)).isNotEmpty();
        disk.append(1, "more");
    }
}
