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
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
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
 *
 * <p>An order after the end may hide events before it for the sake of newer ones: the position of a
 * group, a snapshot, the last version of a stream. The backup would have neither. So it goes on to
 * a later cut then, in all partitions: a position must not be ahead of the events. After {@value
 * #MAX_CUTS} cuts only the affected partitions are extended, and the backup fails if one never
 * catches up.
 */
public final class EventBackup {
    /** Limit for a store in which events expire as soon as they are stored. */
    private static final int MAX_CUTS = 5;

    /** Limit for the rounds in which a single partition follows its tombstones. */
    private static final int MAX_ROUNDS = 200;

    private final MetaFile store;
    private final Source source;
    private final BackupTarget target;
    private final BackupListener listener;

    /** Features that what was copied needs; the node that was asked may not have them yet. */
    private final Set<String> needed = new TreeSet<>();

    /**
     * A partition in which tombstones after the copied range may have removed events of that range.
     *
     * @param tombstonesEnd exclusive end of the last such tombstone
     * @param isIncomplete whether the backup needs the log up to there
     */
    private record Overtaken(int partitionId, long tombstonesEnd, boolean isIncomplete) {}

    /**
     * A later end of a backup.
     *
     * @param features that the store has by then
     * @param ends exclusive, by partition
     */
    public record Cut(Set<String> features, List<Long> ends, boolean isOfOneInstant) {}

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

        /** The ends after all events that are acknowledged by now; null if it cannot tell. */
        default @Nullable Cut cutAgain() throws IOException {
            return null;
        }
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
        Cut copied;
        List<BucketCopy> buckets = new ArrayList<>();
        List<SegmentCopy> copies = new ArrayList<>();
        List<PartitionEnd> partitions = new ArrayList<>();
        int copiedFiles = 0;
        long copiedBytes = 0;
        try (Closeable _ = () -> close(buckets)) {
            for (int id = 0; id < store.bucketCount(); id++) {
                buckets.add(
                        new BucketCopy(
                                target,
                                store,
                                id,
                                copiesOf(previous, id),
                                clock.millis(),
                                listener));
            }
            copied = copyAll(new Cut(store.features(), ends, isOfOneInstant), buckets);
            for (BucketCopy bucket : buckets) {
                copies.addAll(bucket.finish());
                copiedFiles += bucket.copiedFiles();
                copiedBytes += bucket.copiedBytes();
            }
        }
        for (int id = 0; id < store.partitionCount(); id++) {
            long end = copied.ends().get(id);
            if (end > 0) {
                partitions.add(new PartitionEnd(id, end, end - 1));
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
                        copied.isOfOneInstant(),
                        copies,
                        partitions);
        target.write(manifest);
        return new Backup.Result(manifest, copiedFiles, copiedBytes);
    }

    private static void close(List<BucketCopy> buckets) throws IOException {
        for (BucketCopy bucket : buckets) {
            bucket.close();
        }
    }

    /** Copies all partitions; returns their ends in the backup, which may be later ones. */
    private Cut copyAll(Cut first, List<BucketCopy> buckets) throws IOException {
        Cut cut = first;
        for (int cuts = 1; ; cuts++) {
            List<Overtaken> overtaken = new ArrayList<>();
            for (int id = 0; id < store.partitionCount(); id++) {
                BucketCopy bucket = buckets.get(id % buckets.size());
                copy(id, cut.ends().get(id), bucket, cuts == 1 ? bucket.lastEventOf(id) : null)
                        .ifPresent(overtaken::add);
            }
            Cut later = overtaken.isEmpty() || cuts == MAX_CUTS ? null : source.cutAgain();
            if (later == null) {
                return catchUp(cut, overtaken, buckets);
            }
            needed.addAll(later.features());
            cut = later;
        }
    }

    /** Extends each incomplete partition beyond the cut, until no later tombstone affects it. */
    private Cut catchUp(Cut cut, List<Overtaken> overtaken, List<BucketCopy> buckets)
            throws IOException {
        List<Long> ends = new ArrayList<>(cut.ends());
        for (Overtaken partition : overtaken) {
            int id = partition.partitionId;
            Optional<Overtaken> next = Optional.of(partition);
            for (int round = 0; next.isPresent() && next.get().isIncomplete; round++) {
                if (round == MAX_ROUNDS) {
                    throw new IOException(
                            ("events of partition %d are trimmed faster than the backup can read"
                                            + " them: try again, or back up the files with --dir")
                                    .formatted(id));
                }
                // A new cut right before the read leaves a trim the least time to overtake it.
                Cut now = source.cutAgain();
                if (now != null) {
                    needed.addAll(now.features());
                }
                ends.set(id, now == null ? next.get().tombstonesEnd : now.ends().get(id));
                next = copy(id, ends.get(id), buckets.get(id % buckets.size()), /* last= */ null);
            }
        }
        return new Cut(cut.features(), ends, cut.isOfOneInstant() && ends.equals(cut.ends()));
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

    /**
     * Copies a partition up to an exclusive end.
     *
     * @param last event that has to be the same in the source; null if there is none to compare
     */
    private Optional<Overtaken> copy(
            int partitionId, long end, BucketCopy bucket, BucketCopy.@Nullable LastEvent last)
            throws IOException {
        long known = bucket.endOf(partitionId);
        if (known > end) {
            throw wentAnotherWay(
                    "partition %d has %d events, but the last backup has %d"
                            .formatted(partitionId, end, known));
        }
        if (end == 0) {
            return Optional.empty();
        }
        Transactions transactions = new Transactions(partitionId, bucket);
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
                                "event %d of partition %d differs from the last backup"
                                        .formatted(event.sequence(), partitionId));
                    }
                });
        gaps.handOn(end);
        transactions.flush();
        return transactions.gaps.isEmpty()
                ? Optional.empty()
                : noteLaterTombstones(transactions, end);
    }

    /**
     * Notes the tombstones after an end, up to the last one that may have made a gap before it.
     * They have to remove the older events of their streams from the backup, too.
     */
    private Optional<Overtaken> noteLaterTombstones(Transactions copied, long end)
            throws IOException {
        int id = copied.partitionId;
        List<Event> later = new ArrayList<>();
        source.readOrders(id, end, later::add);
        later.sort(Comparator.comparingLong(Event::sequence).reversed());
        long tombstonesEnd = end;
        // Gone frames without a tombstone after them count as corruption.
        boolean isIncomplete = copied.awaitsOrder;
        for (Event event : later) {
            Erasure tombstone = Erasure.parse(id, 0, 0, 0, event.event().payload());
            if (tombstone != null
                    && tombstone.expiry() != null
                    && (tombstonesEnd > end || copied.gaps.mayResultFrom(tombstone))) {
                copied.bucket.noteOrder(id, List.of(event));
                tombstonesEnd = Math.max(tombstonesEnd, event.sequence() + 1);
                // Unlike expiry by age, a trim relies on newer events.
                isIncomplete |= tombstone.expiry() instanceof Expiry.Trim;
            }
        }
        return tombstonesEnd > end
                ? Optional.of(new Overtaken(id, tombstonesEnd, isIncomplete))
                : Optional.empty();
    }

    private IOException wentAnotherWay(String difference) {
        return new IOException(
                "the store has diverged from the backups in %s, for example after a restore: %s: use a new target"
                        .formatted(target.device().describe(""), difference));
    }

    /** Regroups events that were appended together. */
    private final class Transactions implements EventGaps.Listener {
        private final int partitionId;

        private final BucketCopy bucket;
        private final List<Event> gathered = new ArrayList<>();
        private final Set<StreamId> strayStreams = new HashSet<>();
        private final SequenceGaps gaps = new SequenceGaps();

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
            gaps.add(bucket.endOf(partitionId), endSequence);
            bucket.addGone(partitionId, endSequence, lastVersions);
            needed.add(Features.EXPIRED);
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
