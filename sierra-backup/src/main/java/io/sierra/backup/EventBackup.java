package io.sierra.backup;

import io.sierra.backup.BackupManifest.PartitionEnd;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.LaggingPartitionErasureFile;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEventRange;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates a backup by reading events from a server over the network, up to a <i>cut</i>: a
 * consistent end position of all partitions. This suits a cluster, whose nodes have different files
 * and may each hold only some partitions. The result equals the backup of a standalone server with
 * the same events, and is written by one {@link BucketBackupWriter} per bucket.
 *
 * <p>The backup is incremental. It also rereads the last event of the previous backup, which must
 * match: a store that has diverged after a restore needs a new target. GONE frames stand in for
 * expired events; see {@link SequenceGapFiller}.
 *
 * <p>A tombstone after the cut may remove earlier events because newer ones replace them, such as a
 * group's checkpoint, a snapshot or a stream's last version. The backup would then have neither, so
 * it advances to a later cut. It does so in all partitions, because a checkpoint must not be ahead
 * of the events. After {@value #MAX_CUTS} cuts only the affected partitions are extended, and the
 * backup fails if one never catches up.
 */
public final class EventBackup {
    /** Maximum number of snapshots per backup, in case events expire as fast as they arrive. */
    private static final int MAX_CUTS = 5;

    /** Bounds how often a single partition is extended to catch up with its tombstones. */
    private static final int MAX_ROUNDS = 200;

    private final StoreMetadata store;
    private final Source source;
    private final BackupTarget target;
    private final BackupListener listener;
    private final InstantSource clock;
    private long cutMillis;

    /** Keeps the erasures of lagging partitions for a backup without deltas. */
    private BackupEventSink laterErasures = BackupEventSink.DISCARD;

    /** The partitions that could not be read up to the cut, with the reasons. */
    private final Map<Integer, String> lagging = new TreeMap<>();

    /** Store features that the copied data requires; the queried node may not list them yet. */
    private final Set<String> requiredFeatures = new TreeSet<>();

    /**
     * A partition in which tombstones after the copied range may have removed events of that range.
     *
     * @param tombstonesEnd the sequence after the last such tombstone
     * @param isIncomplete true if the backup must be extended to {@code tombstonesEnd}
     */
    private record OvertakenPartition(int partitionId, long tombstonesEnd, boolean isIncomplete) {}

    /** A consistent snapshot position: the store's features and each partition's exclusive end. */
    public record Cut(Set<String> features, List<Long> ends, boolean isOfOneInstant) {}

    public EventBackup(
            StoreMetadata store,
            Source source,
            BackupTarget target,
            BackupListener listener,
            InstantSource clock) {
        this.clock = clock;
        this.store = store;
        this.source = source;
        this.target = target;
        this.listener = listener;
    }

    /** Supplies the events to back up. */
    @FunctionalInterface
    public interface Source {
        /** Supplies unexpired events from {@code first} to {@code end} (exclusive), in order. */
        void read(int partitionId, long first, long end, Receiver receiver) throws IOException;

        /**
         * Returns the expired range that starts at {@code first} and ends at {@code end} at most.
         *
         * @return null if the source does not support expiry
         */
        default @Nullable ExpiredRange expiredRange(int partitionId, long first, long end)
                throws IOException {
            return null;
        }

        /** Returns the accepted loss or the jump that includes a sequence, or null. */
        default @Nullable LostEventRange lostRange(int partitionId, long sequence)
                throws IOException {
            return null;
        }

        /** Returns the part of a continuous backup from which the store was restored, if known. */
        default Optional<RestoreOrigin.Chain> restoreOrigin() {
            return Optional.empty();
        }

        /** Returns the ids of the store and its ancestors; empty for a release before 0.12.0. */
        default Optional<StoreLineage> lineage() {
            return Optional.empty();
        }

        /**
         * Returns the time before which a deadline must have been set to be held, or 0 after the
         * release. Empty if unknown, or if the store was not restored. The last cut has all appends
         * that precede this state.
         */
        default OptionalLong deadlineHoldMillis() {
            return OptionalLong.empty();
        }

        /** Identifies the last accepted loss, as of the last cut. */
        default Optional<UUID> lastAcceptedLossId() {
            return Optional.empty();
        }

        /** Passes a partition's tombstones from sequence {@code first} on, in any order. */
        default void readTombstones(int partitionId, long first, Receiver receiver)
                throws IOException {}

        /** Returns a new snapshot of all events acknowledged so far, or null if unsupported. */
        default @Nullable Cut takeNewCut() throws IOException {
            return null;
        }

        /** Returns the current time by the server's clock, if known. */
        default OptionalLong serverTimeMillis() {
            return OptionalLong.empty();
        }
    }

    /** Receives events one at a time. */
    @FunctionalInterface
    public interface Receiver {
        void receive(Event event) throws IOException;

        /** Receives an event whose stored time has the given fraction of a millisecond. */
        default void receive(Event event, int fractionNanos) throws IOException {
            receive(event);
        }
    }

    /**
     * A stored event with its position.
     *
     * @param event the event's contents, including id and timestamp
     * @param transactionId shared by the consecutive events of one transaction
     * @param isErased true if metadata and payload were erased; {@code event} has the original name
     */
    public record Event(
            NewEvent event,
            EventId id,
            PartitionKey partitionKey,
            UUID transactionId,
            long sequence,
            long streamVersion,
            boolean isErased) {}

    /**
     * Creates a backup, in which unreadable partitions may end early.
     *
     * @param store the settings for a store restored from the backup, with the target's store id;
     *     only the first backup sets the bucket count
     * @param first the cut to copy up to, whose ends are at transaction boundaries
     * @throws IOException if the store has diverged or the target cannot be written; existing
     *     backups are unchanged
     */
    public static Backup.Result create(
            StoreMetadata store,
            Cut first,
            Source source,
            BackupTarget target,
            BackupListener listener,
            InstantSource clock)
            throws IOException {
        if (!target.baseIds().isEmpty()) {
            throw new IOException(
                    target.device().describe("")
                            + " holds a continuous backup: run the backup again with 'sierradb"
                            + " backup --address'");
        }
        BackupManifest previous = newestIntactBackup(target);
        StoreMetadata layout = metadataWithLayoutOf(previous, store, store.storeId());
        EventBackup copier = new EventBackup(layout, source, target, listener, clock);
        try {
            return copier.writeBackup(previous, /* rereads= */ false, first);
        } catch (LostEventsInBackupException e) {
            listener.onWarning(String.valueOf(e.getMessage()));
            copier.lagging.clear();
            return copier.writeBackup(previous, /* rereads= */ true, first);
        }
    }

    private Backup.Result writeBackup(@Nullable BackupManifest previous, boolean rereads, Cut first)
            throws IOException {
        Instant start = clock.instant();
        Optional<UUID> loss = source.lastAcceptedLossId();
        DeltaRecordCodec erasures = new DeltaRecordCodec();
        laterErasures = erasures;
        try (BackupWriter writer = new BackupWriter(target, store, clock.millis(), listener)) {
            Cut cut = copyIncrementally(previous, rereads, first, writer);
            String id = target.nextId(start);
            Backup.Result result =
                    writer.finish(
                            id,
                            requiredStoreMetadata(),
                            clock,
                            cut.isOfOneInstant(),
                            laggingPartitions());
            if (rereads || UndoneErasureTracker.needsRecheck(target)) {
                UndoneErasureTracker.recordAndReport(
                        target, result.manifest(), store.storeId(), laggingPartitions(), listener);
            }
            target.markLagging(id, laggingPartitions());
            LaggingPartitionErasureFile.write(target.device(), id, erasures.drain());
            new BackupLineage(target).record(id, source.lineage());
            target.writeManifest(result.manifest());
            target.markFirstBackupAfterLoss(loss, id);
            return result;
        }
    }

    /** Nodes differ in their layout. Segments only grow, because any transaction must fit. */
    public static StoreMetadata metadataWithLayoutOf(
            @Nullable BackupManifest previous, StoreMetadata store, UUID storeId) {
        StoreMetadata target = previous == null ? store : previous.store();
        return new StoreMetadata(
                store.formatVersion(),
                storeId,
                store.partitionCount(),
                target.bucketCount(),
                Math.max(target.segmentSizeBytes(), store.segmentSizeBytes()),
                store.listedFeatures());
    }

    /**
     * Opens the writer's buckets with the intact files of a backup, and copies all other events.
     *
     * @param rereads true to reuse no file
     */
    public Cut copyIncrementally(
            @Nullable BackupManifest previous, boolean rereads, Cut first, BackupWriter writer)
            throws IOException {
        if (previous != null) {
            if (!rereads) {
                target.requireBackupAfterLoss(source.lastAcceptedLossId(), previous.id());
            }
            requiredFeatures.addAll(previous.store().features());
            for (PartitionEnd end : previous.partitions()) {
                requireNotShorter(
                        end.partitionId(), first.ends().get(end.partitionId()), end.events());
                requireOutsideJumps(
                        end.partitionId(), first.ends().get(end.partitionId()), end.events());
            }
        }
        for (int id = 0; id < store.bucketCount(); id++) {
            List<SegmentCopy> earlier = previous == null ? List.of() : previous.segmentsOf(id);
            if (previous == null || (!rereads && isReusable(previous, id))) {
                var _ = writer.addBucket(earlier);
            } else {
                writer.addBucket(List.of()).salvageLastEvents(earlier);
            }
        }
        return copyAll(first, writer, /* skipsUnchanged= */ false);
    }

    /** Throws if the source has diverged from a backup. Copies nothing. */
    public void requireNotDiverged(BackupEventSink.Appender backup) throws IOException {
        List<Long> ends = Objects.requireNonNull(takeNewCut()).ends();
        for (int id = 0; id < ends.size(); id++) {
            requireNotShorter(id, ends.get(id), backup.endSequenceOf(id));
            requireOutsideJumps(id, ends.get(id), backup.endSequenceOf(id));
            var _ = copy(id, backup.endSequenceOf(id), backup, backup.lastEventOf(id));
        }
    }

    /** Throws if a restore has discarded the last events of a backup. */
    private void requireOutsideJumps(int partitionId, long end, long previousEnd)
            throws IOException {
        if (end < SequenceJump.MIN_LENGTH || previousEnd >= end) {
            return;
        }
        try {
            LostEventRange range = source.lostRange(partitionId, previousEnd);
            if (range != null && range.isSequenceJump() && range.firstSequence() < previousEnd) {
                throw discardedEventsError(partitionId, range);
            }
        } catch (UnreadablePartitionException _) {
            // The copy of the partition finds the jump when it can read the partition.
        }
    }

    private IOException discardedEventsError(int partitionId, LostEventRange jump) {
        return target.divergedError(
                "partition %d was restored without the events from sequence %d on, which the last backup has"
                        .formatted(partitionId, jump.firstSequence()));
    }

    /** Returns the store's settings with the features that the copied data requires. */
    public StoreMetadata requiredStoreMetadata() {
        StoreMetadata meta = store;
        for (String feature : requiredFeatures) {
            meta = meta.withAddedFeature(feature);
        }
        return meta;
    }

    public @Nullable Cut takeNewCut() throws IOException {
        Cut cut = source.takeNewCut();
        cutMillis = clock.millis() + 1;
        if (cut != null) {
            requiredFeatures.addAll(cut.features());
        }
        return cut;
    }

    public Set<Integer> laggingPartitions() {
        return lagging.keySet();
    }

    /** Returns the time just after the last {@link #takeNewCut}, rounded up. */
    public long lastCutTimeMillis() {
        return cutMillis;
    }

    /**
     * Copies all partitions; returns the final snapshot, which may follow {@code first}.
     *
     * @param skipsUnchanged true to compare last events only in partitions that have new events
     */
    public Cut copyAll(Cut first, BackupEventSink.Appender sink, boolean skipsUnchanged)
            throws IOException {
        Cut cut = first;
        for (int cuts = 1; ; cuts++) {
            List<OvertakenPartition> overtaken = new ArrayList<>();
            for (int id = 0; id < store.partitionCount(); id++) {
                long end = cut.ends().get(id);
                boolean compares = cuts == 1 && !(skipsUnchanged && end == sink.endSequenceOf(id));
                copy(id, end, sink, compares ? sink.lastEventOf(id) : null)
                        .ifPresent(overtaken::add);
            }
            Cut later = overtaken.isEmpty() || cuts == MAX_CUTS ? null : takeNewCut();
            if (later == null) {
                Cut last = catchUp(cut, overtaken, sink);
                for (int id : lagging.keySet()) {
                    if (cut.ends().get(id) >= 0) {
                        recordLaterErasures(id, sink);
                    }
                }
                lagging.forEach((id, reason) ->
                        listener.onIncomplete(
                                "partition %d lags: its events from sequence %d on are not backed up: %s"
                                        .formatted(id, sink.endSequenceOf(id), reason)));
                return last;
            }

            cut = later;
        }
    }

    /** Records the erasures that follow the unreadable event of a lagging partition. */
    private void recordLaterErasures(int partitionId, BackupEventSink.Appender sink)
            throws IOException {
        try {
            source.readTombstones(
                    partitionId,
                    sink.erasureEndSequenceOf(partitionId),
                    tombstone -> {
                        if (!Tombstone.isExpiry(tombstone.event())) {
                            requiredFeatures.add(FormatFeatures.ERASURES);
                            sink.recordTombstone(partitionId, tombstone);
                            laterErasures.recordTombstone(partitionId, tombstone);
                        }
                    });
        } catch (UnreadablePartitionException _) {
            // The erasures follow when the partition catches up.
        }
    }

    /** Applies to the lagging partitions the erasures in the deltas after a reused base. */
    public void applyErasuresAfter(BackupManifest base, BackupWriter writer) throws IOException {
        BackupEventSink erasures =
                new BackupEventSink() {
                    @Override
                    public void addTransaction(int id, List<Event> transaction, long[] nanos)
                            throws IOException {
                        recordTombstone(id, transaction.getFirst());
                    }

                    @Override
                    public void recordTombstone(int id, Event event) throws IOException {
                        if (lagging.containsKey(id)
                                && Tombstone.isTombstone(id, event.partitionKey(), event.event())
                                && !Tombstone.isExpiry(event.event())) {
                            requiredFeatures.add(FormatFeatures.ERASURES);
                            writer.recordTombstone(id, event);
                        }
                    }
                };
        // The erasures of corrupt deltas follow when the partition catches up.
        new RecoveryPoints(target).replayUnmergedDeltas(base.id(), List.of(), erasures, _ -> {});
    }

    /** Extends each incomplete partition past the snapshot, until no tombstone affects it. */
    private Cut catchUp(Cut cut, List<OvertakenPartition> overtaken, BackupEventSink.Appender sink)
            throws IOException {
        List<Long> ends = new ArrayList<>(cut.ends());
        for (OvertakenPartition partition : overtaken) {
            int id = partition.partitionId;
            Optional<OvertakenPartition> next = Optional.of(partition);
            for (int round = 0; next.isPresent() && next.get().isIncomplete; round++) {
                if (round == MAX_ROUNDS) {
                    throw new IOException(
                            ("events of partition %d are trimmed faster than the backup can read"
                                            + " them: try again, or back up the files with --dir")
                                    .formatted(id));
                }
                // A snapshot right before the read leaves a trim the least time to overtake it.
                Cut now = takeNewCut();
                ends.set(id, now == null ? next.get().tombstonesEnd : now.ends().get(id));
                next = copy(id, ends.get(id), sink, /* last= */ null);
            }
        }
        return new Cut(
                cut.features(),
                ends,
                cut.isOfOneInstant() && ends.equals(cut.ends()) && lagging.isEmpty());
    }

    /** Returns the newest intact backup, on which this one builds, or null if there is none. */
    public static @Nullable BackupManifest newestIntactBackup(BackupTarget target)
            throws IOException {
        return target.readContents().readable().stream()
                .filter(manifest -> manifest.corruptions().isEmpty())
                .max(Comparator.comparing(BackupManifest::id))
                .orElse(null);
    }

    /** Returns false if the bucket must be read again from its first event. */
    private boolean isReusable(BackupManifest previous, int bucketId) throws IOException {
        SegmentReuseChecker reusable = new SegmentReuseChecker(target, listener);
        for (SegmentCopy copy : previous.segmentsOf(bucketId)) {
            if (!reusable.isReusable(copy)) {
                return false;
            }
        }
        if (MisplacedPartitionFinder.find(target, previous, bucketId).isEmpty()) {
            return true;
        }
        listener.onFileNotReused(
                "bucket %d of backup %s has partitions of other buckets"
                        .formatted(bucketId, previous.id()));
        return false;
    }

    /** Copies a partition up to {@code end}, checking that the source matches {@code last}. */
    private Optional<OvertakenPartition> copy(
            int partitionId,
            long end,
            BackupEventSink.Appender sink,
            BackupEventSink.@Nullable LastEvent last)
            throws IOException {
        long previousEnd = sink.endSequenceOf(partitionId);
        requireNotShorter(partitionId, end, previousEnd);
        if (end == 0 || lagging.containsKey(partitionId)) {
            return Optional.empty();
        }
        TransactionAssembler assembler = new TransactionAssembler(partitionId, sink);
        SequenceGapFiller gaps = new SequenceGapFiller(source, partitionId, previousEnd, assembler);
        try {
            return read(end, last, assembler, gaps);
        } catch (UnreadablePartitionException e) {
            keepReadable(assembler, gaps);
            if (last != null && sink.endSequenceOf(partitionId) == previousEnd) {
                // Perhaps only the event to compare is unreadable, as in a cold storage outage.
                return copy(partitionId, end, sink, /* last= */ null);
            }
            lagging.putIfAbsent(partitionId, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** Writes the transactions that were read completely before a failure. */
    private void keepReadable(TransactionAssembler assembler, SequenceGapFiller gaps)
            throws IOException {
        try {
            gaps.flushReceived();
        } catch (UnreadablePartitionException _) {
            // The events before the unexplained gap remain.
        }
        assembler.flush();
        if (!assembler.gaps.isEmpty()) {
            try { // otherwise a stream would have a hole between its older and newer events
                var _ =
                        recordLaterTombstones(
                                assembler, assembler.sink.endSequenceOf(assembler.partitionId));
            } catch (UnreadablePartitionException _) {
                // The tombstones follow when the partition catches up.
            }
        }
    }

    private Optional<OvertakenPartition> read(
            long end,
            BackupEventSink.@Nullable LastEvent last,
            TransactionAssembler assembler,
            SequenceGapFiller gaps)
            throws IOException {
        int partitionId = assembler.partitionId;
        long previousEnd = assembler.sink.endSequenceOf(partitionId);
        source.read(
                partitionId,
                last == null ? previousEnd : Math.min(previousEnd, last.sequence()),
                end,
                new Receiver() {
                    @Override
                    public void receive(Event event) throws IOException {
                        receive(event, /* fractionNanos= */ 0);
                    }

                    @Override
                    public void receive(Event event, int fractionNanos) throws IOException {
                        boolean isNew = event.sequence() >= previousEnd;
                        if ((last != null && last.sequence() == event.sequence())
                                ? !last.id().equals(event.id())
                                : !isNew) {
                            throw target.divergedError(
                                    "event %d of partition %d differs from the last backup"
                                            .formatted(event.sequence(), partitionId));
                        }
                        if (isNew) {
                            assembler.fractions.put(event.sequence(), fractionNanos);
                            gaps.receive(event);
                        }
                    }
                });
        gaps.flushUpTo(end);
        assembler.flush();
        return assembler.gaps.isEmpty() ? Optional.empty() : recordLaterTombstones(assembler, end);
    }

    /**
     * Records the tombstones after {@code end}, up to the last one that may have caused a gap in
     * the copied range. They must remove their streams' older events from the backup too.
     */
    private Optional<OvertakenPartition> recordLaterTombstones(
            TransactionAssembler copied, long end) throws IOException {
        int id = copied.partitionId;
        List<Event> later = new ArrayList<>();
        source.readTombstones(id, end, later::add);
        later.sort(Comparator.comparingLong(Event::sequence).reversed());
        long tombstonesEnd = end;
        // GONE frames that no tombstone follows count as corruption.
        boolean isIncomplete = copied.awaitsTombstone;
        for (Event event : later) {
            Tombstone tombstone = Tombstone.parse(id, 0, 0, 0, event.event().payload());
            if (tombstone != null
                    && tombstone.expiry() != null
                    && (tombstonesEnd > end || copied.gaps.mayResultFrom(tombstone))) {
                copied.sink.recordTombstone(id, event);
                tombstonesEnd = Math.max(tombstonesEnd, event.sequence() + 1);
                // Unlike expiry by age, a trim relies on newer events.
                isIncomplete |= tombstone.expiry() instanceof Expiry.Trim;
            }
        }
        return tombstonesEnd > end
                ? Optional.of(new OvertakenPartition(id, tombstonesEnd, isIncomplete))
                : Optional.empty();
    }

    private void requireNotShorter(int partitionId, long end, long previousEnd) throws IOException {
        if (previousEnd <= end || lagging.containsKey(partitionId)) {
            return;
        }
        if (end >= 0) {
            throw target.divergedError(
                    "partition %d ends before sequence %d, but the last backup ends before %d"
                            .formatted(partitionId, end, previousEnd));
        }
        lagging.putIfAbsent(
                partitionId,
                end == -1
                        ? "the partition is loading or has no leader"
                        : "the partition is offline: see the server's log");
    }

    /** Groups a partition's events into transactions and writes them to the sink. */
    private final class TransactionAssembler implements SequenceGapFiller.Listener {
        private final int partitionId;

        private final BackupEventSink.Appender sink;
        private final List<Event> currentTransaction = new ArrayList<>();
        private final Set<StreamId> strayStreams = new HashSet<>();
        private final SequenceGapSet gaps = new SequenceGapSet();

        /** The fractions of a millisecond of the events that are not written yet, by sequence. */
        private final Map<Long, Integer> fractions = new HashMap<>();

        /** True if no expiry tombstone has followed the last gap yet. */
        private boolean awaitsTombstone;

        TransactionAssembler(int partitionId, BackupEventSink.Appender sink) {
            this.partitionId = partitionId;

            this.sink = sink;
        }

        @Override
        public void onEvent(Event event) throws IOException {

            if (!currentTransaction.isEmpty()
                    && !currentTransaction
                            .getFirst()
                            .transactionId()
                            .equals(event.transactionId())) {
                flush();
            }
            currentTransaction.add(event);
            recordFeaturesOf(event);
        }

        @Override
        public void onExpiredRange(long endSequence, List<LostEntries.Versions> lastVersions)
                throws IOException {
            flush();
            gaps.add(sink.endSequenceOf(partitionId), endSequence);
            sink.addExpiredRange(partitionId, endSequence, lastVersions);
            requiredFeatures.add(FormatFeatures.EXPIRED);
            awaitsTombstone = true;
        }

        @Override
        public void onLostRange(long endSequence, List<LostEntries.Versions> versions)
                throws IOException {
            flush();
            sink.addLostRange(partitionId, endSequence, versions);
        }

        @Override
        public IOException divergedError(LostEventRange jump) {
            return discardedEventsError(partitionId, jump);
        }

        private void recordFeaturesOf(Event event) {
            StreamId stream = event.event().streamId();
            if (SystemStreams.isOfRules(stream, event.partitionKey())) {
                requiredFeatures.add(FormatFeatures.EXPIRED);
            }
            if (stream.isLong()) {
                requiredFeatures.add(FormatFeatures.LONG_IDS);
            }
            if (SystemStreams.isStrayKey(stream, event.partitionKey())) {
                strayStreams.add(stream);
            } else if (strayStreams.contains(stream)) {
                requiredFeatures.add(FormatFeatures.TAKEOVERS);
            }
            if (Tombstone.isTombstone(partitionId, event.partitionKey(), event.event())) {
                boolean expires = Tombstone.isExpiry(event.event());
                requiredFeatures.add(expires ? FormatFeatures.EXPIRED : FormatFeatures.ERASURES);
                awaitsTombstone &= !expires;
            } else if (event.isErased()) {
                requiredFeatures.add(FormatFeatures.ERASURES);
            }
        }

        private long takeTimeNanos(Event event) {
            return TimeUnit.MILLISECONDS.toNanos(event.event().timestampMillis())
                    + Objects.requireNonNull(fractions.remove(event.sequence()));
        }

        void flush() throws IOException {
            if (!currentTransaction.isEmpty()) {
                sink.addTransaction(
                        partitionId,
                        currentTransaction,
                        currentTransaction.stream().mapToLong(this::takeTimeNanos).toArray());
                currentTransaction.clear();
            }
        }
    }
}
