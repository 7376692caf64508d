package io.sierra.storage.backup;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.BackupManifest.PartitionEnd;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Makes a backup of events that come from elsewhere, such as from a cluster, whose nodes have logs
 * that differ and may each have some of the partitions. It is the same as the backup of a lone node
 * that has stored these events: a {@link BucketCopy} for each bucket.
 *
 * <p>It asks for the events since the last backup, and for the last one before them, which has to
 * be the same: a store that was restored and then went another way needs another target.
 *
 * <p>Gone frames stand for the events that have expired, see {@link EventGaps}.
 */
public final class EventBackup {
    private final MetaFile store;
    private final Source source;
    private final BackupTarget target;
    private final BackupListener listener;

    /** Features that what was copied needs; the node that was asked may not have them yet. */
    private final Set<String> needed = new TreeSet<>();

    private EventBackup(
            MetaFile store, Source source, BackupTarget target, BackupListener listener) {
        this.store = store;
        this.source = source;
        this.target = target;
        this.listener = listener;
    }

    /** Source of the events. */
    @FunctionalInterface
    public interface Source {
        /**
         * Hands over events of a partition, in their order; only those that have expired are left
         * out.
         *
         * @param first sequence to begin at
         * @param end exclusive
         */
        void read(int partitionId, long first, long end, Receiver receiver) throws IOException;

        /**
         * Tells what has expired from a sequence on, up to an exclusive end at most.
         *
         * @return null if the source knows nothing of expiry
         */
        default @Nullable ExpiredRange gone(int partitionId, long first, long end)
                throws IOException {
            return null;
        }

        /**
         * Hands over the events of {@code $erased} in a partition from a sequence on, in any order.
         */
        default void readOrders(int partitionId, long first, Receiver receiver)
                throws IOException {}
    }

    /** Takes one event after the other. */
    @FunctionalInterface
    public interface Receiver {
        void receive(Event event) throws IOException;
    }

    /**
     * An event as it is stored.
     *
     * @param event has an id and a timestamp
     * @param transactionId the same for events that were appended together, which follow each other
     * @param isErased whether it has lost its metadata and payload; it has the name that it had
     */
    public record Event(
            NewEvent event,
            EventId id,
            PartitionKey partitionKey,
            UUID transactionId,
            long sequence,
            long streamVersion,
            boolean isErased) {
        /** An event that is not erased. */
        public Event(
                NewEvent event,
                EventId id,
                PartitionKey partitionKey,
                UUID transactionId,
                long sequence,
                long streamVersion) {
            this(
                    event,
                    id,
                    partitionKey,
                    transactionId,
                    sequence,
                    streamVersion,
                    /* isErased= */ false);
        }
    }

    /**
     * Makes a backup.
     *
     * @param store settings of a store that is made of the backup; its id is that of the target
     * @param ends of the partitions, by id: exclusive, and between two transactions
     * @param isOfOneInstant whether the ends are of one
     * @throws IOException if the source lacks something, or the target cannot be written; nothing
     *     that was there before is changed
     */
    public static Backup.Result make(
            MetaFile store,
            List<Long> ends,
            boolean isOfOneInstant,
            Source source,
            BackupTarget target,
            BackupListener listener,
            InstantSource clock)
            throws IOException {
        return new EventBackup(store, source, target, listener).make(ends, isOfOneInstant, clock);
    }

    private Backup.Result make(List<Long> ends, boolean isOfOneInstant, InstantSource clock)
            throws IOException {
        Instant start = clock.instant();
        BackupManifest previous = previous();
        if (previous != null) {
            needed.addAll(previous.store().features());
        }
        List<Long> copied = new ArrayList<>(ends);
        List<SegmentCopy> copies = new ArrayList<>();
        List<PartitionEnd> partitions = new ArrayList<>();
        int copiedFiles = 0;
        long copiedBytes = 0;
        for (int bucketId = 0; bucketId < store.bucketCount(); bucketId++) {
            try (BucketCopy bucket =
                    new BucketCopy(
                            target,
                            store,
                            bucketId,
                            copiesOf(previous, bucketId),
                            clock.millis(),
                            listener)) {
                for (int id = bucketId; id < store.partitionCount(); id += store.bucketCount()) {
                    copied.set(id, copy(id, ends.get(id), bucket));
                }
                copies.addAll(bucket.finish());
                copiedFiles += bucket.copiedFiles();
                copiedBytes += bucket.copiedBytes();
            }
        }
        for (int id = 0; id < store.partitionCount(); id++) {
            if (copied.get(id) > 0) {
                partitions.add(new PartitionEnd(id, copied.get(id), copied.get(id) - 1));
            }
        }
        MetaFile meta = store;
        for (String feature : needed) {
            meta = meta.withAlso(feature);
        }
        BackupManifest manifest =
                BackupManifest.of(
                        target.nextId(start),
                        meta,
                        clock.instant().toString(),
                        isOfOneInstant && copied.equals(ends),
                        copies,
                        partitions);
        target.write(manifest);
        return new Backup.Result(manifest, copiedFiles, copiedBytes);
    }

    /** The newest backup that is whole, on which this one builds; null if there is none. */
    private @Nullable BackupManifest previous() throws IOException {
        return target.contents().readable().stream()
                .filter(manifest -> manifest.damages().isEmpty())
                .max(Comparator.comparing(BackupManifest::id))
                .orElse(null);
    }

    private static List<SegmentCopy> copiesOf(@Nullable BackupManifest manifest, int bucketId) {
        return manifest == null
                ? List.of()
                : manifest.segments().stream().filter(c -> c.bucketId() == bucketId).toList();
    }

    /** Copies a partition; returns its exclusive end in the backup, which may be a later one. */
    private long copy(int partitionId, long end, BucketCopy bucket) throws IOException {
        long known = bucket.endOf(partitionId);
        if (known > end) {
            throw wentAnotherWay(
                    "partition %d has %d events and the last backup %d"
                            .formatted(partitionId, end, known));
        }
        if (end == 0) {
            return 0;
        }
        Transactions transactions = new Transactions(partitionId, bucket);
        BucketCopy.LastEvent last = bucket.lastEventOf(partitionId);

        EventGaps gaps = new EventGaps(source, partitionId, known, transactions);
        source.read(
                partitionId,
                last == null ? known : last.sequence(),
                end,
                event -> {
                    if (event.sequence() >= known) {
                        gaps.receive(event);
                    } else if (!new BucketCopy.LastEvent(event.sequence(), event.id())
                            .equals(last)) {
                        throw wentAnotherWay(
                                "event %d of partition %d is another one"
                                        .formatted(event.sequence(), partitionId));
                    }
                });
        gaps.handOn(end);
        transactions.flush();
        long orderedEnd = transactions.hasGaps ? noteLaterOrders(partitionId, end, bucket) : end;
        if (!transactions.awaitsOrder || orderedEnd == end) {
            return end;
        }
        // Gone frames without an order behind them would count as damage.
        source.read(partitionId, end, orderedEnd, gaps);
        gaps.handOn(orderedEnd);
        transactions.flush();
        var _ = noteLaterOrders(partitionId, orderedEnd, bucket);
        return orderedEnd;
    }

    /**
     * Notes orders to expire after an end: they may have made gaps before it, and have to take the
     * older events of those streams, too.
     *
     * @return exclusive end of the last one; the given end if there is none
     */
    private long noteLaterOrders(int partitionId, long end, BucketCopy bucket) throws IOException {
        long[] orderedEnd = {end};
        source.readOrders(
                partitionId,
                end,
                order -> {
                    if (Erasure.isOrderToExpire(order.event())) {
                        bucket.noteOrder(partitionId, List.of(order));
                        orderedEnd[0] = Math.max(orderedEnd[0], order.sequence() + 1);
                    }
                });
        return orderedEnd[0];
    }

    private IOException wentAnotherWay(String difference) {
        return new IOException(
                "%s has backups of a store that went another way: %s: name another target"
                        .formatted(target.device().describe(""), difference));
    }

    /** Regroups events that were appended together. */
    private final class Transactions implements EventGaps.Listener {
        private final int partitionId;

        private final BucketCopy bucket;
        private final List<Event> gathered = new ArrayList<>();
        private final Set<StreamId> strayStreams = new HashSet<>();
        private boolean hasGaps;

        /** Whether no order to expire has come since the last gap. */
        private boolean awaitsOrder;

        Transactions(int partitionId, BucketCopy bucket) {
            this.partitionId = partitionId;

            this.bucket = bucket;
        }

        @Override
        public void onEvent(Event event) throws IOException {

            if (!gathered.isEmpty()
                    && !gathered.getFirst().transactionId().equals(event.transactionId())) {
                flush();
            }
            gathered.add(event);
            noteFeaturesOf(event);
        }

        @Override
        public void onGone(long endSequence, List<LostEntries.Versions> lastVersions)
                throws IOException {
            flush();
            bucket.addGone(partitionId, endSequence, lastVersions);
            needed.add(Features.EXPIRED);
            hasGaps = true;
            awaitsOrder = true;
        }

        private void noteFeaturesOf(Event event) {
            StreamId stream = event.event().streamId();
            if (OwnStreams.isOfRules(stream, event.partitionKey())) {
                needed.add(Features.EXPIRED);
            }
            if (stream.isLong()) {
                needed.add(Features.LONG_IDS);
            }
            if (OwnStreams.isStrayKey(stream, event.partitionKey())) {
                strayStreams.add(stream);
            } else if (strayStreams.contains(stream)) {
                needed.add(Features.TAKEOVERS);
            }
            if (Erasure.isOrder(partitionId, event.partitionKey(), event.event())) {
                boolean expires = Erasure.isOrderToExpire(event.event());
                needed.add(expires ? Features.EXPIRED : Features.ERASURES);
                awaitsOrder &= !expires;
            } else if (event.isErased()) {
                needed.add(Features.ERASURES);
            }
        }

        void flush() throws IOException {
            if (!gathered.isEmpty()) {
                bucket.add(partitionId, gathered);
                gathered.clear();
            }
        }
    }
}
