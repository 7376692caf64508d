package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.RestoredStreamId;
import io.sierra.backup.restore.TombstoneSpool.Snapshot;
import io.sierra.backup.restore.TombstoneSpool.SpooledTombstone;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.storage.read.DeadlineStreamContentKind;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.StreamTrimOperation;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Repeats in a restored store the deletions that happened after its backup, using the tombstones
 * (deletion records) found in later backups. Each tombstone is recreated to cover only the events
 * that the store has, because the original may name versions and sequences that new appends will
 * reuse.
 *
 * <p>Erasures, deletions of whole streams and expiry by age always apply. Of a stream's other
 * trims, the largest within its {@link SafeStreamTrimLimit} applies.
 *
 * <p>Each step loads the shards of the {@link TombstoneSpool} in turn.
 */
public final class TombstoneReplayer {

    static final String NOT_ERASED =
            "; WARNING: a later erasure did not cover the trimmed events; repeat EERASE if you"
                    + " meant to erase the whole stream";

    /** The later trims of a stream, each as the first version that it kept. */
    private static final class StreamTrims {
        boolean isAll;
        long byAge;
        long firstSequence = Long.MAX_VALUE;
        final NavigableSet<Long> partial = new TreeSet<>();
    }

    private final Map<RestoredStreamId, StreamTrims> trims = new LinkedHashMap<>();
    private final Map<RestoredStreamId, Set<String>> snapshotKinds = new HashMap<>();
    private final Set<SpooledTombstone> erasures = new LinkedHashSet<>();

    /** The expiries of restored events by prefix, from all shards. */
    private final Set<SpooledTombstone> prefixes = new LinkedHashSet<>();

    private final TombstoneAppender appender =
            new TombstoneAppender(EventStore::appendAsync, LockSupport::parkNanos);

    /** The prefixes already reported, because each has tombstones in many partitions. */
    private final Set<String> reportedPrefixes = new HashSet<>();

    private final BackupListener listener;
    private final TombstoneSpool spool;
    private final PostBackupDeletionPolicy selected;
    private final long[] ends;
    private boolean isEmpty = true;

    public TombstoneReplayer(
            TombstoneSpool spool,
            PostBackupDeletionPolicy selected,
            BackupManifest backup,
            BackupListener listener) {
        this.spool = spool;
        this.selected = selected;
        this.listener = listener;
        this.ends = new long[backup.store().partitionCount()];
        backup.partitions().forEach(end -> ends[end.partitionId()] = end.lastSequence() + 1);
    }

    private void forEachShard(IoRunnable step) throws IOException {
        int shards = spool.shards();
        for (int shard = 0; shard < shards; shard++) {
            trims.clear();
            erasures.clear();
            snapshotKinds.clear();
            spool.read(
                    shard, shards, this::add, found -> kindsOf(found.stream()).add(found.kind()));
            step.run();
        }
    }

    /** Runs a step that may write tombstones, and waits until reads see these tombstones. */
    private void forEachShard(EventStore store, IoRunnable step) throws IOException {
        forEachShard(() -> {
            dropDeadlineTombstones(store);
            step.run();
        });
        appender.flush(store);
    }

    /**
     * Returns false for the routine cleanup of deadlines and checkpoints, which the restored store
     * may need. The restored store derives the trims of rejection reasons from those of their
     * streams.
     */
    static boolean mayApply(Tombstone erasure, byte[] payload) throws IOException {
        return switch (erasure.expiry()) {
            case null -> true;
            case Expiry.Prefix(String prefix, _) -> !prefix.equals(Deadline.PREFIX);
            case Expiry.Trim _ when RejectionReasonRecord.isStream(erasure.streamId()) -> false;
            case Expiry.Trim trim ->
                    trim.isAll()
                            || !holdsCheckpoints(
                                    erasure.streamId(), Tombstone.parsePartitionKey(payload));
        };
    }

    private void add(SpooledTombstone tombstone) {
        Tombstone erasure = tombstone.erasure();
        if (tombstone.sequence() < ends[erasure.partitionId()]) {
            return; // the restored store has this tombstone
        }
        isEmpty &=
                selected == PostBackupDeletionPolicy.NONE
                        || (selected == PostBackupDeletionPolicy.ERASURES
                                && erasure.expiry() != null);
        switch (erasure.expiry()) {
            case null -> erasures.add(tombstone);
            case Expiry.Prefix _ -> {
                if (erasure.firstSequence() < ends[erasure.partitionId()]) {
                    prefixes.add(tombstone);
                }
            }
            case Expiry.Trim trim -> {
                StreamTrims streamTrims =
                        trims.computeIfAbsent(tombstone.stream(), _ -> new StreamTrims());
                streamTrims.isAll |= trim.isAll();
                streamTrims.firstSequence =
                        Math.min(streamTrims.firstSequence, erasure.firstSequence());
                if (tombstone.details().isByAge()) {
                    streamTrims.byAge = Math.max(streamTrims.byAge, erasure.lastVersion() + 1);
                } else {
                    streamTrims.partial.add(erasure.lastVersion() + 1);
                }
            }
        }
    }

    /** Returns true if the stream holds consumer checkpoints, so later trims are unsafe. */
    private static boolean holdsCheckpoints(StreamId stream, PartitionKey key) {
        return CheckpointStreamNaming.isCheckpointStream(stream.toString())
                || StreamTrimOperation.isReserved(stream, key);
    }

    private Set<String> kindsOf(RestoredStreamId stream) {
        return snapshotKinds.computeIfAbsent(stream, _ -> new HashSet<>());
    }

    /** Reports the events that return, and returns true if {@link #applyTo} has work to do. */
    public boolean prepare() throws IOException {
        forEachShard(this::reportRevivedErasures);
        if (selected != PostBackupDeletionPolicy.ALL) {
            // Warnings come first, because the report may be truncated.
            forEachShard(() -> reportRevivedTrims(/* warns= */ true));
            if (selected == PostBackupDeletionPolicy.NONE) {
                forEachShard(this::reportPossiblyRevivedErasures);
            }
            forEachShard(() -> reportRevivedTrims(/* warns= */ false));
            for (SpooledTombstone tombstone : prefixes) {
                if (tombstone.erasure().expiry() instanceof Expiry.Prefix(String prefix, _)
                        && reportedPrefixes.add(prefix)) {
                    listener.onDeletionSkipped(prefix + "*: expired events are restored");
                }
            }
        }
        return !isEmpty;
    }

    private void reportRevivedErasures() {
        for (SpooledTombstone tombstone : erasures) {
            Tombstone erasure = tombstone.erasure();
            if (selected == PostBackupDeletionPolicy.NONE && namesRestoredEvents(erasure)) {
                listener.onDeletionSkipped(
                        describe(erasure.streamId(), erasure.firstVersion(), erasure.lastVersion())
                                + "; WARNING: the erased data is restored");
            }
        }
    }

    /** Reports the erasures that can cover restored events only if these were lost or trimmed. */
    private void reportPossiblyRevivedErasures() {
        for (SpooledTombstone tombstone : erasures) {
            Tombstone erasure = tombstone.erasure();
            long end = ends[erasure.partitionId()];
            if (!namesRestoredEvents(erasure) && tombstone.covered().firstSequence() < end) {
                listener.onDeletionSkipped(
                        "%s: erasure from version %d; WARNING: any erased data that the backup has is restored"
                                .formatted(erasure.streamId(), tombstone.covered().firstVersion()));
            }
        }
    }

    private boolean namesRestoredEvents(Tombstone erasure) {
        return erasure.firstVersion() <= erasure.lastVersion()
                && erasure.firstSequence() < ends[erasure.partitionId()];
    }

    private static String describe(StreamId stream, long firstVersion, long lastVersion) {
        return "%s: erasure of versions %d to %d".formatted(stream, firstVersion, lastVersion);
    }

    private void reportRevivedTrims(boolean warns) {
        // Not all trims are known here, so any erasure may have been meant for the whole stream.
        Set<RestoredStreamId> erased =
                erasures.stream()
                        .filter(tombstone ->
                                !tombstone.isStartKnown()
                                        && trims.containsKey(tombstone.stream())
                                        && tombstone.erasure().firstSequence()
                                                > trims.get(tombstone.stream()).firstSequence)
                        .map(SpooledTombstone::stream)
                        .collect(Collectors.toSet());
        trims.forEach((stream, later) -> {
            if (later.firstSequence < ends[stream.partitionId()]
                    && warns == (later.isAll || erased.contains(stream))) {
                listener.onDeletionSkipped(
                        stream.id()
                                + (later.isAll
                                        ? ": the deleted stream is restored"
                                        : ": trimmed events are restored")
                                + (erased.contains(stream) ? NOT_ERASED : ""));
            }
        });
        erasures.stream()
                .filter(tombstone -> !tombstone.isStartKnown())
                .map(SpooledTombstone::erasure)
                .filter(erasure -> warns && mayFollowExpiry(erasure))
                .map(erasure -> erasure.streamId() + ": expired events are restored" + NOT_ERASED)
                .distinct()
                .forEach(listener::onDeletionSkipped);
    }

    private boolean mayFollowExpiry(Tombstone erasure) {
        return erasure.firstVersion() > 0
                && prefixes.stream()
                        .map(SpooledTombstone::erasure)
                        .filter(expiry -> expiry.partitionId() == erasure.partitionId())
                        .anyMatch(expiry -> expiry.mayCoverStream(erasure.streamId()));
    }

    /** Writes the tombstones, except in offline partitions. */
    public void applyTo(EventStore store) throws IOException {
        if (selected == PostBackupDeletionPolicy.ALL) {
            forEachShard(store, () -> recordSnapshotKinds(store));
        }
        // Without a tombstone, a repair from the restored backup would undo an erasure.
        forEachShard(
                store,
                () -> {
                    for (SpooledTombstone erasure : erasures) {
                        erase(store, erasure);
                    }
                });
        if (selected == PostBackupDeletionPolicy.ALL) {
            for (SpooledTombstone prefix : prefixes) {
                expire(store, prefix);
            }
            applyTrims(store);
        }
    }

    /** Runs before any tombstone removes snapshots. */
    private void recordSnapshotKinds(EventStore store) throws IOException {
        TombstoneSpool.Selection found = new TombstoneSpool.Selection();
        for (RestoredStreamId stream : trims.keySet()) {
            if (store.engine().failureOf(stream.partitionId()) == null) {
                for (String kind : SafeStreamTrimLimit.kindsOf(stream, store.engine().reader())) {
                    spool.add(found, new Snapshot(stream, kind));
                }
            }
        }
        spool.accept(found);
    }

    private void applyTrims(EventStore store) throws IOException {
        forEachShard(
                store,
                () -> {
                    for (var entry : trims.entrySet()) {
                        trimUnconditionally(store, entry.getKey(), entry.getValue());
                    }
                });
        // The report may be truncated, so process the streams that need attention first.
        forEachShard(store, () -> trimWithinLimits(store, /* areErasedLater= */ true));
        forEachShard(store, () -> trimWithinLimits(store, /* areErasedLater= */ false));
    }

    private void trimWithinLimits(EventStore store, boolean areErasedLater) throws IOException {
        Set<RestoredStreamId> erased = erasedFromFirstKeptEvent();
        for (RestoredStreamId stream : trims.keySet()) {
            if (erased.contains(stream) == areErasedLater
                    && store.engine().failureOf(stream.partitionId()) == null) {
                trimWithinLimit(store, stream, areErasedLater);
            }
        }
    }

    /** Keeps deadline records, because a deadline that finished later may be pending here. */
    private void dropDeadlineTombstones(EventStore store) throws IOException {
        EventReader reader = store.engine().reader();
        Set<RestoredStreamId> streams = new HashSet<>(trims.keySet());
        erasures.forEach(tombstone -> streams.add(tombstone.stream()));
        Set<RestoredStreamId> kept = new HashSet<>();
        for (RestoredStreamId stream : streams) {
            int id = stream.partitionId();
            if (store.engine().failureOf(id) == null
                    && DeadlineStreamContentKind.of(
                                    reader, stream.id(), stream.key(), reader.watermark(id))
                            != DeadlineStreamContentKind.ORDINARY_EVENTS) {
                kept.add(stream);
            }
        }
        trims.keySet().removeAll(kept);
        erasures.removeIf(tombstone -> kept.contains(tombstone.stream()));
    }

    /**
     * Finds the streams with an erasure that starts where a trim ended. It may have been meant for
     * the whole stream, but its tombstone names only the events that were left.
     */
    private Set<RestoredStreamId> erasedFromFirstKeptEvent() {
        Set<RestoredStreamId> streams = new LinkedHashSet<>();
        for (SpooledTombstone tombstone : erasures) {
            StreamTrims later = trims.get(tombstone.stream());
            long first = tombstone.erasure().firstVersion();
            if (later != null
                    && !tombstone.isStartKnown()
                    && (later.partial.contains(first) || (first > 0 && later.byAge == first))) {
                streams.add(tombstone.stream());
            }
        }
        return streams;
    }

    /** Returns true, and reports the deletion as skipped, if the partition is offline. */
    private boolean isOffline(EventStore store, int partitionId, String deletion) {
        boolean isOffline = store.engine().failureOf(partitionId) != null;
        if (isOffline) {
            listener.onDeletionSkipped(
                    "%s: partition %d is offline".formatted(deletion, partitionId));
        }
        return isOffline;
    }

    private void erase(EventStore store, SpooledTombstone tombstone) throws IOException {
        Tombstone erasure = tombstone.covered();
        int id = erasure.partitionId();
        if (isOffline(store, id, erasure.streamId() + ": erasure from corrupt parts")) {
            return;
        }
        long lastVersion = erasure.lastVersion();
        // Later versions are other events here, or were appended during the erasure.
        if ((tombstone.sequence() == SpooledTombstone.FOREIGN || tombstone.isOpenEnded())
                && erasure.lastSequence() < ends[id]) {
            EventReader reader = store.engine().reader();
            long end = erasure.lastSequence() + 1;
            long version = reader.streamVersion(erasure.streamId(), tombstone.key(), end);
            lastVersion = Math.min(lastVersion, version);
        }
        NewTombstone recreated =
                lastVersion < erasure.firstVersion()
                        ? null
                        : NewTombstone.createErasure(
                                store.engine().reader(),
                                id,
                                erasure.streamId(),
                                tombstone.key(),
                                store.engine().reader().watermark(id),
                                erasure.firstVersion(),
                                lastVersion,
                                /* id= */ null,
                                /* user= */ null);
        if (recreated != null) {
            appender.append(store, id, recreated.event());
            listener.onDeletionApplied(
                    describe(
                            erasure.streamId(), recreated.firstVersion(), recreated.lastVersion()));
        }
    }

    private void expire(EventStore store, SpooledTombstone tombstone) throws IOException {
        Tombstone erasure = tombstone.erasure();
        int id = erasure.partitionId();
        long end = Math.min(erasure.lastSequence() + 1, ends[id]);
        if (erasure.expiry() instanceof Expiry.Prefix(String prefix, List<String> except)
                && !isOffline(store, id, prefix + "*: expiry by age")
                && erasure.firstSequence() < end) {
            long eventsEnd = tombstone.details().eventsEnd();
            TrimTombstoneMetadata details =
                    new TrimTombstoneMetadata(
                            tombstone.details().latestMillis(),
                            /* previousNumber= */ -1,
                            /* isByAge= */ false,
                            eventsEnd <= end ? eventsEnd : TrimTombstoneMetadata.UNKNOWN);
            appender.append(
                    store,
                    id,
                    ExpiryTombstoneFactory.createPrefixExpiry(
                            id, prefix, except, erasure.firstSequence(), end, details));
            appender.flush(store); // a prefix's tombstones must stay in order
            if (reportedPrefixes.add(prefix)) {
                listener.onDeletionApplied(prefix + "*: expiry by age");
            }
        }
    }

    private void trimUnconditionally(EventStore store, RestoredStreamId stream, StreamTrims later)
            throws IOException {
        int id = stream.partitionId();
        if (isOffline(store, id, stream.id() + ": trim")) {
            return;
        }
        EventReader reader = store.engine().reader();
        if (later.isAll) {
            NewTombstone all =
                    ExpiryTombstoneFactory.createTrimAll(
                            reader,
                            id,
                            stream.id(),
                            stream.key(),
                            reader.watermark(id),
                            /* id= */ null,
                            /* user= */ null);
            if (all != null) {
                appender.append(store, id, all.event());
                listener.onDeletionApplied(stream.id() + ": deletion of the whole stream");
            }
        } else {
            NewTombstone byAge = trim(reader, stream, later.byAge);
            if (byAge != null) {
                appender.append(store, id, byAge.withAgeRetentionFlag().event());
                listener.onDeletionApplied(
                        "%s: expiry by age before version %d"
                                .formatted(stream.id(), byAge.lastVersion() + 1));
            }
        }
    }

    private void trimWithinLimit(EventStore store, RestoredStreamId stream, boolean isErasedLater)
            throws IOException {
        NavigableSet<Long> partial = Objects.requireNonNull(trims.get(stream)).partial;
        EventReader reader = store.engine().reader();
        long first =
                reader.firstVersion(
                        stream.id(), stream.key(), reader.watermark(stream.partitionId()));
        if (first < 0 || partial.higher(first) == null) {
            return; // no trim has anything left to remove
        }
        SafeStreamTrimLimit limit = SafeStreamTrimLimit.of(stream, kindsOf(stream), reader);
        Long before = partial.floor(limit.beforeVersion());
        NewTombstone trim = before == null ? null : trim(reader, stream, before);
        if (trim != null) {
            appender.append(store, stream.partitionId(), trim.event());
            listener.onDeletionApplied("%s: trim before version %d".formatted(stream.id(), before));
        }
        if (partial.last() > limit.beforeVersion()) {
            listener.onDeletionSkipped(
                    "%s: trim before version %d: %s%s"
                            .formatted(
                                    stream.id(),
                                    partial.last(),
                                    limit.reason(),
                                    isErasedLater ? NOT_ERASED : ""));
        }
    }

    private static @Nullable NewTombstone trim(
            EventReader reader, RestoredStreamId stream, long before) throws IOException {
        return ExpiryTombstoneFactory.createTrim(
                reader,
                stream.partitionId(),
                stream.id(),
                stream.key(),
                reader.watermark(stream.partitionId()),
                before,
                /* id= */ null,
                /* user= */ null);
    }
}
