package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A one-bucket store with a manual clock, whose tombstones have a chosen budget of heap. */
public final class TombstoneFixture implements AutoCloseable {
    public static final long HOUR = 3_600_000;
    public static final long AMPLE_BYTES = 14 << 20;
    public static final long START_MILLIS = 1_700_000_000_000L;
    private static final String BUDGET_PROPERTY = "sierra.tombstoneBytes";
    private static final int SETTLE_LIMIT = 100_000;
    private static final int BATCH = 100;
    private static final AtomicLong SEEDS = new AtomicLong();

    public final EventStore store;
    public final BucketStore bucket;
    private final AtomicLong clock;
    private final ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);

    /** The files and the clock of a store, which outlast a restart. */
    public record Machine(Device device, StoreOptions options, AtomicLong clock) {
        public Machine(Device device, StoreOptions options) {
            this(device, options.withEraseDelayMillis(HOUR), new AtomicLong(START_MILLIS));
        }

        public TombstoneFixture start(long budgetBytes) throws IOException {
            return new TombstoneFixture(this, budgetBytes, CommitRule.ALONE);
        }

        public TombstoneFixture startReplica(long budgetBytes) throws IOException {
            TombstoneFixture replica = new TombstoneFixture(this, budgetBytes, (_, _) -> 0);
            replica.store.engine().addFeature(FormatFeatures.REPLICAS);
            replica.store.engine().addFeature(FormatFeatures.EXPIRED);
            replica.bucket.commit(0, replica.bucket.lastLogIndex(0));
            return replica;
        }
    }

    private TombstoneFixture(Machine machine, long budgetBytes, CommitRule quorum)
            throws IOException {
        this.clock = machine.clock;
        System.setProperty(BUDGET_PROPERTY, String.valueOf(budgetBytes));
        try {
            this.store =
                    TestStores.open(
                            machine.device,
                            machine.options,
                            new SegmentSizeThresholds(
                                    Long.MAX_VALUE,
                                    Long.MAX_VALUE,
                                    Integer.MAX_VALUE,
                                    /* maxParts= */ 1),
                            background,
                            () -> Instant.ofEpochMilli(machine.clock.get()),
                            SEEDS.incrementAndGet(),
                            quorum);
            settle();
        } finally {
            System.clearProperty(BUDGET_PROPERTY);
        }
        this.bucket = store.engine().bucket(0);
    }

    public static StreamId cart(int number) {
        return StreamId.of("cart-" + number);
    }

    /** Appends one event to each of these carts of partition 0, and deletes the cart. */
    public void deleteCarts(int first, int end) throws IOException {
        for (int number = first; number < end; number++) {
            StreamId cart = cart(number);
            PartitionKey key = cart.defaultPartitionKey();
            long sequence = stage(key, TestEventFactory.event(cart.toString(), "secret"));
            Expiry all = new Expiry.Trim(/* isAll= */ true, /* snapshotsEnd= */ 0);
            Tombstone trim = new Tombstone(0, 0, 0, 0, cart, 0, 0, sequence, sequence, all);
            byte[] payload = TombstonePayload.encode(trim, key, /* user= */ null);
            stage(
                    Tombstone.partitionKeyOf(0),
                    NewEvent.of(Tombstone.STREAM.toString(), trim.eventName(), payload));
            if (number % BATCH == 0) {
                commit();
            }
        }
        commit();
    }

    private long stage(PartitionKey key, NewEvent event) {
        AppendResult result = bucket.stageAppend(key, List.of(event), /* term= */ 1, clock.get());
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return ((AppendResult.Appended) result).firstPartitionSequence();
    }

    /** Stores and commits a leader's entries of partition 0. */
    public void receive(List<EncodedEntry> entries) throws IOException {
        for (int i = 0; i < entries.size(); i++) {
            assertThat(bucket.replicatedLogs().append(entries.get(i))).isTrue();
            if (i % BATCH == BATCH - 1) {
                commit();
            }
        }
        commit();
    }

    private void commit() throws IOException {
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds(bucket::commit);
        bucket.endBatch();
        settle();
    }

    public void settle() {
        assertThat(background.settle(SETTLE_LIMIT)).isTrue();
    }

    /** Advances the clock, and runs one round of maintenance and its background work. */
    public void pass(long millis) throws IOException {
        clock.addAndGet(millis);
        bucket.runMaintenance();
        settle();
    }

    /** Like {@link #pass}, but runs only compaction, which stops when it needs other tasks. */
    public void passWithCompactionOnly(long millis) throws IOException {
        clock.addAndGet(millis);
        bucket.runMaintenance();
        for (int step = 0; background.stepRebuilding(); step++) {
            assertThat(step).isLessThan(SETTLE_LIMIT);
        }
    }

    /** Compacts until no tombstone is in effect. */
    public void compactAll() throws IOException {
        for (int round = 0; bucket.hasPendingTombstones(); round++) {
            assertThat(round).as("%s", store.eraseStatus(null)).isLessThan(5_000);
            pass(HOUR);
        }
    }

    public int tombstonesInHeap() {
        return bucket.reader().pendingTombstones().inMemoryCount();
    }

    public int pending() {
        return store.eraseStatus(null).waiting();
    }

    /** Asserts that no event of every {@code step}th cart is visible. */
    public void assertCartsHidden(int end, int step) throws IOException {
        for (int number = 0; number < end; number += step) {
            store.scanStream(
                    cart(number),
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> {
                        throw new AssertionError("visible: " + StoredEvent.of(event));
                    });
        }
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
