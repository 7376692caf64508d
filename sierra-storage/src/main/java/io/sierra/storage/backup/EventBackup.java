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
         * Hands over events of a partition, in their order and none left out.
         *
         * @param first sequence to begin at
         * @param end exclusive
         */
        void read(int partitionId, long first, long end, Receiver receiver) throws IOException;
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
                    copy(id, ends.get(id), bucket);
                }
                copies.addAll(bucket.finish());
                copiedFiles += bucket.copiedFiles();
                copiedBytes += bucket.copiedBytes();
            }
        }
        for (int id = 0; id < store.partitionCount(); id++) {
            if (ends.get(id) > 0) {
                partitions.add(new PartitionEnd(id, ends.get(id), ends.get(id) - 1));
            }
        }
        MetaFile copied = store;
        for (String feature : needed) {
            copied = copied.withAlso(feature);
        }
        BackupManifest manifest =
                BackupManifest.of(
                        target.nextId(start),
                        copied,
                        clock.instant().toString(),
                        isOfOneInstant,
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

    private void copy(int partitionId, long end, BucketCopy bucket) throws IOException {
        long known = bucket.endOf(partitionId);
        if (known > end) {
            throw wentAnotherWay(
                    "partition %d has %d events and the last backup %d"
                            .formatted(partitionId, end, known));
        }
        if (end == 0) {
            return;
        }
        long first = Math.max(0, known - 1);
        Transactions transactions = new Transactions(partitionId, known, first, bucket);
        source.read(partitionId, first, end, transactions);
        transactions.finish(end);
    }

    private IOException wentAnotherWay(String difference) {
        return new IOException(
                "%s has backups of a store that went another way: %s: name another target"
                        .formatted(target.device().describe(""), difference));
    }

    /** Regroups events that were appended together. */
    private final class Transactions implements Receiver {
        private final int partitionId;
        private final long known;
        private final BucketCopy bucket;
        private final List<Event> gathered = new ArrayList<>();
        private final Set<StreamId> strayStreams = new HashSet<>();
        private long next;

        Transactions(int partitionId, long known, long first, BucketCopy bucket) {
            this.partitionId = partitionId;
            this.known = known;
            this.next = first;
            this.bucket = bucket;
        }

        @Override
        public void receive(Event event) throws IOException {
            requireNext(event.sequence());
            next++;
            if (event.sequence() < known) {
                if (!event.id().equals(bucket.lastEventOf(partitionId))) {
                    throw wentAnotherWay(
                            "event %d of partition %d is another one"
                                    .formatted(event.sequence(), partitionId));
                }
                return;
            }
            if (!gathered.isEmpty()
                    && !gathered.getFirst().transactionId().equals(event.transactionId())) {
                flush();
            }
            gathered.add(event);
            noteFeaturesOf(event);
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
            if (event.isErased()
                    || Erasure.isOrder(partitionId, event.partitionKey(), event.event())) {
                needed.add(Features.ERASURES);
            }
        }

        private void requireNext(long sequence) throws IOException {
            if (sequence != next) {
                throw new IOException(
                        "partition %d has no event %d: a store in which a loss was accepted can only"
                                        .formatted(partitionId, next)
                                + " be backed up where its files are, with --dir");
            }
        }

        void finish(long end) throws IOException {
            requireNext(end);
            if (!gathered.isEmpty()) {
                flush();
            }
        }

        private void flush() throws IOException {
            bucket.add(partitionId, gathered);
            gathered.clear();
        }
    }
}
