package io.sierra.storage.deadline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests deadlines on a replica whose uncommitted entries the next leader replaces. */
@Timeout(value = 10, threadMode = Timeout.ThreadMode.SAME_THREAD)
final class ReplicaDeadlineTest {
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 1);
    private static final int PARTITION = 1;
    private static final long OLD_TERM = 2;
    private static final long OTHER_TERM = 3;
    private static final long NEW_TERM = 4;

    private final MemoryDevice disk = new MemoryDevice();
    private final List<EncodedEntry> entriesOfOther = new ArrayList<>();
    private long millis = 1_750_000_000_000L;
    private long nanos;
    private EventStore other;
    private EventStore store;
    private DeadlineService deadlines;
    private StreamId order;

    @BeforeEach
    void placeAnOrder() throws IOException {
        other = TestStores.openReplica(new MemoryDevice(), OPTIONS);
        other.engine().bucket(0).setAppendListener(entriesOfOther::add);
        open();
        order = streamIn(PARTITION);
        stage(other, OLD_TERM, order, NewEvent.of(order.toString(), "Placed", ""), record(order));
        assertThat(store.engine().bucket(0).replicatedLogs().append(entriesOfOther.getLast()))
                .isTrue();
        commit(PARTITION);
    }

    @AfterEach
    void closeAll() throws IOException {
        close();
        other.close();
    }

    @Test
    void replacedFiredEvent_firesAgain() throws IOException {
        millis += 60_000;
        runUntil(OLD_TERM, () -> deadlines.status().fired() == 1);
        replaceUncommitted();

        runUntil(NEW_TERM, () -> deadlines.status().fired() == 2);
        commit(PARTITION);
        assertThat(names()).containsExactly("Placed", "Expired");
    }

    @Test
    void replacedCancellation_cancelsNothing() throws IOException {
        runUntil(OLD_TERM, () -> deadlines.status().pending() == 1);
        stage(store, OLD_TERM, order, Deadline.cancellation(order, /* eventId= */ null));
        replaceUncommitted();

        assertThat(payLate()).containsExactly("Placed", "Expired", "Paid");
    }

    @Test
    void replacedErasure_thatARestartHadApplied_cancelsNothing() throws IOException {
        StreamId later = streamIn(0);
        stage(store, OLD_TERM, later, NewEvent.of(later.toString(), "Placed", ""), record(later));
        commit(0);
        PartitionKey key = order.defaultPartitionKey();
        NewTombstone tombstone =
                NewTombstone.createErasure(
                        store.engine().reader(), PARTITION, order, key, 2, 0, 0, null, null);
        List<NewEvent> events = List.of(Objects.requireNonNull(tombstone).event());
        assertThat(
                        store.engine()
                                .bucket(0)
                                .stageAppend(
                                        Tombstone.partitionKeyOf(PARTITION),
                                        events,
                                        OLD_TERM,
                                        millis))
                .isInstanceOf(AppendResult.Appended.class);
        close();
        open();
        commit(0);
        // The table of partition 0 is loaded last.
        runUntil(OLD_TERM, () -> deadlines.status().pending() > 0);
        replaceUncommitted();

        runUntil(NEW_TERM, () -> deadlines.status().pending() == 2);
        assertThat(payLate()).containsExactly("Placed", "Expired", "Paid");
    }

    private void open() throws IOException {
        store = TestStores.openReplica(disk, OPTIONS);
        deadlines =
                new DeadlineService(
                        List.of(store.engine().buckets().getFirst().deadlineScheduler()),
                        store.partitioning(),
                        store.engine().reader(),
                        disk,
                        () -> RestoreState.INITIAL,
                        DeadlineOptions.DEFAULT.withClock(() -> Instant.ofEpochMilli(millis)),
                        DeadlineClock.Peers.NONE,
                        store.engine().readCacheBudget());
        nanos = System.nanoTime();
    }

    private void close() throws IOException {
        deadlines.close();
        store.close();
    }

    private StreamId streamIn(int partitionId) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> StreamId.of("order-" + i))
                .filter(id ->
                        store.partitioning().partitionOf(id.defaultPartitionKey()) == partitionId)
                .findFirst()
                .orElseThrow();
    }

    private static NewEvent record(StreamId stream) {
        byte[] none = {};
        return new Deadline(/* isRelative= */ true, 60_000, "Expired".getBytes(UTF_8), none, none)
                .toRecord(stream, /* eventId= */ null);
    }

    private void stage(EventStore target, long term, StreamId stream, NewEvent... events) {
        PartitionKey key = stream.defaultPartitionKey();
        assertThat(target.engine().bucket(0).stageAppend(key, List.of(events), term, millis))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private void commit(int partitionId) throws IOException {
        BucketStore bucket = store.engine().bucket(0);
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
        bucket.commit(partitionId, bucket.lastLogIndex(partitionId));
        bucket.endBatch();
    }

    /** Lets the other node lead for a term, without the uncommitted entries of this one. */
    private void replaceUncommitted() throws IOException {
        stage(other, OTHER_TERM, order, NewEvent.of("unrelated", "Happened", ""));
        assertThat(store.engine().bucket(0).replicatedLogs().append(entriesOfOther.getLast()))
                .isTrue();
        commit(PARTITION);
        store.engine().bucket(0).clearAppendCaches(PARTITION);
    }

    private void runUntil(long term, BooleanSupplier condition) {
        BucketStore.Leader leader =
                new BucketStore.Leader(term, millis, /* newAppendRejection= */ null);
        do {
            assertThat(Thread.currentThread().isInterrupted()).as("timed out").isFalse();
            nanos += 1_000_000;
            var _ =
                    store.engine()
                            .bucket(0)
                            .fireDeadlines(nanos, _ -> leader, TimeSlice.unlimited());
        } while (!condition.getAsBoolean());
    }

    private List<String> payLate() throws IOException {
        millis += 60_000;
        stage(store, NEW_TERM, order, NewEvent.of(order.toString(), "Paid", ""));
        commit(PARTITION);
        return names();
    }

    private List<String> names() throws IOException {
        List<String> names = new ArrayList<>();
        store.scanStream(
                order,
                0,
                Long.MAX_VALUE,
                10,
                event -> names.add(new String(event.storedName(), UTF_8)));
        return names;
    }
}
