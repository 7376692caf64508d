package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.ObjectChecksum;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds and records the erasures (deletions of event contents) that earlier backups contain but the
 * current store lacks, so that the erased contents are readable again. This can happen when a
 * restored store starts writing to the original's backup target (a <i>takeover</i>), or when
 * tombstones were part of a data loss that an operator accepted.
 *
 * <p>The takeover, or the first backup after the loss, saves these erasures in a file that outlives
 * the older backups. The file applies to all recovery points until the next takeover.
 */
public final class UndoneErasureTracker {
    private static final String SUFFIX = ".undone";

    /** Exists while a lagging partition keeps the search from being complete. */
    private static final String UNCHECKED = BackupTarget.MANIFESTS + "/erasures.unchecked";

    public record UndoneTombstone(Tombstone covered, PartitionKey key) {
        public byte[] payload() {
            return TombstonePayload.encodeErasure(
                    covered, key, /* user= */ null, covered.firstVersion(), /* endSequence= */ -1);
        }

        private boolean isOfDeadline() {
            return covered.streamId().toString().startsWith(Deadline.PREFIX);
        }

        private UndoneTombstone upTo(Event last) {
            return new UndoneTombstone(
                    new Tombstone(
                            covered.partitionId(),
                            0,
                            0,
                            covered.timeNanos(),
                            covered.streamId(),
                            covered.firstVersion(),
                            last.version,
                            covered.firstSequence(),
                            last.position.sequence,
                            /* expiry= */ null),
                    key);
        }
    }

    private record Position(int partitionId, long sequence) {}

    /**
     * An event of a segment or a delta. If it is the tombstone of an erasure, it has that erasure.
     */
    private record Event(
            Position position,
            RestoredStreamId stream,
            long version,
            EventId id,
            long nanos,
            boolean isReadable,
            @Nullable UndoneTombstone erasure) {
        long fingerprint() {
            return 31 * id.mostSignificantBits() + id.leastSignificantBits();
        }

        boolean isIn(Tombstone range) {
            return range.firstVersion() <= version
                    && version <= range.lastVersion()
                    && range.firstSequence() <= position.sequence
                    && position.sequence <= range.lastSequence();
        }
    }

    private interface Visitor {
        void visit(Event event) throws IOException;
    }

    /** Visits at least those events of the store that the {@link #candidates} may cover. */
    private interface StoreScan {
        void run(Visitor visitor) throws IOException;
    }

    private final BackupTarget target;
    private final RecoveryPoints points;
    private final Consumer<String> problems;

    /** The erasures in the store. Their events stay in its files until the next compaction. */
    private final Map<RestoredStreamId, List<UndoneTombstone>> present = new HashMap<>();

    /** The streams of the candidates of all chains. */
    private final Set<RestoredStreamId> searched = new HashSet<>();

    /** The erasures of one chain of backups that the store may lack. */
    private final Map<RestoredStreamId, List<UndoneTombstone>> candidates = new HashMap<>();

    /** The candidates that the last takeover saved. */
    private final List<UndoneTombstone> saved = new ArrayList<>();

    /** The streams of the candidates that have events in the store. */
    private final Set<RestoredStreamId> nonEmpty = new HashSet<>();

    public UndoneErasureTracker(BackupTarget target, Consumer<String> problems) {
        this.target = target;
        this.points = new RecoveryPoints(target);
        this.problems = problems;
    }

    /**
     * Runs before the manifest of the new base is written, so an interrupted takeover repeats it.
     */
    public static void recordAndReport(
            BackupTarget target,
            BackupManifest base,
            UUID history,
            Set<Integer> lagging,
            BackupListener listener)
            throws IOException {
        Set<String> problems = new LinkedHashSet<>(target.readContents().problems());
        UndoneErasureTracker search = new UndoneErasureTracker(target, problems::add);
        List<UndoneTombstone> undone = search.findIn(base);
        // A lagging partition cannot show that its erasures were repeated.
        List<UndoneTombstone> kept =
                Stream.concat(
                                undone.stream(),
                                search.saved.stream()
                                        .filter(old -> lagging.contains(old.covered.partitionId())))
                        .distinct()
                        .toList();
        if (!kept.isEmpty() || !search.fileNames().isEmpty()) {
            search.save(base.id() + "." + history + SUFFIX, kept);
        }
        List<String> commands = commandsFor(undone);
        if (!commands.isEmpty()) {
            listener.onWarning(
                    "WARNING: the server lacks erasures that the target holds, so erased data is"
                        + " readable again. Restores apply these erasures, so use a new target if"
                        + " you have undone them on purpose. To repeat them on the server, run in"
                        + " redis-cli:\n"
                        + "  "
                            + String.join("\n  ", commands));
        }
        search.reportDeadlines(undone, listener);
        List<Integer> unchecked =
                search.searched.stream()
                        .map(RestoredStreamId::partitionId)
                        .filter(lagging::contains)
                        .toList();
        unchecked.forEach(id -> problems.add("partition %d is unreadable".formatted(id)));
        if (needsRecheck(target)) {
            if (unchecked.isEmpty()) {
                target.device().delete(UNCHECKED);
            }
        } else if (!unchecked.isEmpty()) {
            AtomicFile.write(target.device(), UNCHECKED, new byte[] {'\n'});
        }
        problems.forEach(problem ->
                listener.onWarning(
                        "cannot check that the server has all erasures of the target, so repeat the"
                                + " recent erasures: "
                                + problem));
    }

    /** Returns the commands that repeat the erasures on a server. */
    public static List<String> commandsFor(List<UndoneTombstone> undone) {
        return undone.stream()
                .filter(tombstone -> !tombstone.isOfDeadline())
                .map(UndoneErasureTracker::commandFor)
                .distinct()
                .toList();
    }

    /**
     * Returns the erasures that a takeover by a running store would save. Writes nothing.
     *
     * @param ends the exclusive end of each partition of the store, negative if unavailable
     */
    public List<UndoneTombstone> findOnServer(EventBackup.Source server, List<Long> ends)
            throws IOException {
        BackupTarget.Contents contents = target.readContents();
        contents.problems().forEach(problems);
        List<BackupManifest> earlier = contents.readable();
        LongHashSet known = new LongHashSet();
        for (int id = 0; id < ends.size() && !earlier.isEmpty(); id++) {
            int partitionId = id;
            if (ends.get(id) > 0) {
                server.readTombstones(
                        id,
                        0,
                        tombstone -> {
                            if (!Tombstone.isExpiry(tombstone.event())) {
                                known.add(eventOf(partitionId, tombstone).fingerprint());
                            }
                        });
            }
        }
        return findInChains(
                visitor -> scanServer(server, ends, visitor),
                earlier,
                earlier.stream().map(BackupManifest::id).toList(),
                known);
    }

    /** Reads each partition from the first to the last event that the candidates cover. */
    private void scanServer(EventBackup.Source server, List<Long> ends, Visitor visitor)
            throws IOException {
        Map<Integer, LongSummaryStatistics> spans = new HashMap<>();
        for (List<UndoneTombstone> ofStream : candidates.values()) {
            for (UndoneTombstone tombstone : ofStream) {
                LongSummaryStatistics span =
                        spans.computeIfAbsent(
                                tombstone.covered.partitionId(), _ -> new LongSummaryStatistics());
                span.accept(tombstone.covered.firstSequence());
                span.accept(tombstone.covered.lastSequence());
            }
        }
        for (Map.Entry<Integer, LongSummaryStatistics> span : spans.entrySet()) {
            int id = span.getKey();
            if (id >= ends.size() || ends.get(id) < 0) {
                problems.accept("partition %d is unavailable".formatted(id));
                continue;
            }
            long first = Math.max(0, span.getValue().getMin());
            long last = Math.min(span.getValue().getMax(), ends.get(id) - 1);
            if (first <= last) {
                server.read(id, first, last + 1, event -> visitor.visit(eventOf(id, event)));
            }
        }
    }

    /** Returns true if the search must be repeated when a lagging partition catches up. */
    public static boolean needsRecheck(BackupTarget target) throws IOException {
        return target.device().exists(UNCHECKED);
    }

    /** Returns the saved erasures that the store had not repeated at a restored recovery point. */
    public Set<UndoneTombstone> pendingErasuresAt(BackupManifest point, BackupTarget restored)
            throws IOException {
        load(point.id()).forEach(tombstone -> add(candidates, tombstone));
        List<Event> covered = new ArrayList<>();
        if (!candidates.isEmpty()) {
            scanStore(
                    restored,
                    point.mapSegments(point::withDataDirectoryPath),
                    event -> {
                        if (!covering(candidates, event).isEmpty()) {
                            covered.add(event);
                        }
                    },
                    _ -> {});
        }
        Set<UndoneTombstone> pending = new LinkedHashSet<>();
        covered.stream()
                .filter(event -> covering(present, event).isEmpty())
                .forEach(event -> pending.addAll(covering(candidates, event)));
        return pending;
    }

    /** Scans a copy of the store, and collects its erasures in {@link #present}. */
    private void scanStore(
            BackupTarget holder, BackupManifest copy, Visitor visitor, Consumer<String> onProblem)
            throws IOException {
        Map<Position, UndoneTombstone> tombstones = new HashMap<>();
        scan(
                holder,
                copy,
                event -> {
                    if (event.erasure != null) {
                        tombstones.put(event.position, event.erasure);
                    } else {
                        tombstones.remove(event.position); // a new leader may replace a tombstone
                    }
                    visitor.visit(event);
                },
                onProblem);
        tombstones.values().forEach(tombstone -> add(present, tombstone));
    }

    /** Returns the undone erasures, each limited to the events that both histories share. */
    private List<UndoneTombstone> findIn(BackupManifest base) throws IOException {
        List<BackupManifest> earlier = target.readContents().readable();
        if (earlier.isEmpty()) {
            return List.of();
        }
        LongHashSet known = new LongHashSet();
        scanStore(
                target,
                base,
                event -> {
                    if (event.erasure != null) {
                        known.add(event.fingerprint());
                    }
                },
                problems);
        saved.addAll(load(earlier.getLast().id()));
        List<String> ids =
                Stream.concat(earlier.stream(), Stream.of(base)).map(BackupManifest::id).toList();
        return findInChains(visitor -> scan(target, base, visitor, problems), earlier, ids, known);
    }

    /** Searches all backups, but skips the tombstones whose fingerprints are {@code known}. */
    private List<UndoneTombstone> findInChains(
            StoreScan store, List<BackupManifest> earlier, List<String> ids, LongHashSet known)
            throws IOException {
        List<UndoneTombstone> undone = new ArrayList<>();
        int end = earlier.size();
        for (int start = end - 1; start >= 0; start--) {
            if (start == 0 || !continues(earlier.get(start), earlier.get(start - 1))) {
                undone.addAll(findInChain(store, earlier.subList(start, end), ids, known));
                end = start;
            }
        }
        return undone;
    }

    /** Searches one chain, because another may have different events at the same sequences. */
    private List<UndoneTombstone> findInChain(
            StoreScan store, List<BackupManifest> chain, List<String> ids, LongHashSet known)
            throws IOException {
        candidates.clear();
        load(chain.getLast().id()).forEach(tombstone -> add(candidates, tombstone));
        scanChain(
                chain,
                ids,
                event -> {
                    if (event.erasure != null && known.add(event.fingerprint())) {
                        add(candidates, event.erasure);
                    }
                });
        searched.addAll(candidates.keySet());
        Map<Position, Event> readable = new LinkedHashMap<>();
        if (!candidates.isEmpty()) {
            store.run(event -> {
                if (candidates.containsKey(event.stream)) {
                    nonEmpty.add(event.stream);
                }
                if (!covering(candidates, event).isEmpty() && covering(present, event).isEmpty()) {
                    readable.put(event.position, event);
                }
            });
        }
        return readable.isEmpty() ? List.of() : limitToShared(readable, chain, ids);
    }

    private boolean continues(BackupManifest later, BackupManifest previous) throws IOException {
        return !BackupId.isBase(later.id())
                || (points.isMergedFromDeltas(later.id())
                        && points.haveSameHistory(previous, later));
    }

    private List<UndoneTombstone> limitToShared(
            Map<Position, Event> readable, List<BackupManifest> chain, List<String> ids)
            throws IOException {
        Map<Position, EventId> earlierIds = new HashMap<>();
        scanChain(
                chain,
                ids,
                event -> {
                    if (readable.containsKey(event.position)) {
                        earlierIds.putIfAbsent(event.position, event.id);
                    }
                });
        Map<UndoneTombstone, UndoneTombstone> shared = new LinkedHashMap<>();
        for (Event event : readable.values()) {
            EventId earlierId = earlierIds.get(event.position); // absent after a trim
            for (UndoneTombstone tombstone : covering(candidates, event)) {
                if (earlierId == null
                        ? event.nanos <= tombstone.covered.timeNanos()
                        : earlierId.equals(event.id)) {
                    shared.put(tombstone, tombstone.upTo(event));
                }
            }
        }
        return List.copyOf(shared.values());
    }

    private static @Nullable UndoneTombstone erasureIn(int partitionId, long nanos, byte[] payload)
            throws IOException {
        Tombstone erasure = Tombstone.parse(partitionId, 0, 0, nanos, payload);
        return erasure == null || erasure.expiry() != null
                ? null
                : new UndoneTombstone(
                        TombstonePayload.extendToLostEvents(erasure, payload),
                        Tombstone.parsePartitionKey(payload));
    }

    private static void add(
            Map<RestoredStreamId, List<UndoneTombstone>> erasures, UndoneTombstone tombstone) {
        var stream =
                new RestoredStreamId(
                        tombstone.covered.partitionId(),
                        tombstone.covered.streamId(),
                        tombstone.key);
        erasures.computeIfAbsent(stream, _ -> new ArrayList<>()).add(tombstone);
    }

    private static List<UndoneTombstone> covering(
            Map<RestoredStreamId, List<UndoneTombstone>> erasures, Event event) {
        List<UndoneTombstone> ofStream = event.isReadable ? erasures.get(event.stream) : null;
        return ofStream == null
                ? List.of()
                : ofStream.stream().filter(tombstone -> event.isIn(tombstone.covered)).toList();
    }

    private static String commandFor(UndoneTombstone tombstone) {
        Tombstone range = tombstone.covered;
        return "EERASE %s %s %s PARTITION_KEY %s"
                .formatted(
                        quoted(range.streamId()),
                        range.firstVersion(),
                        range.lastVersion(),
                        tombstone.key);
    }

    /**
     * Reports the deadlines of streams without events. Other deadlines are erased with the events.
     */
    private void reportDeadlines(List<UndoneTombstone> undone, BackupListener listener) {
        undone.stream()
                .filter(UndoneTombstone::isOfDeadline)
                .map(tombstone ->
                        new RestoredStreamId(
                                tombstone.covered.partitionId(),
                                Deadline.streamOf(tombstone.covered.streamId()),
                                tombstone.key))
                .filter(owner -> searched.contains(owner) && !nonEmpty.contains(owner))
                .distinct()
                .forEach(owner ->
                        listener.onWarning(
                                ("WARNING: an erased deadline is readable again. Run the following"
                                     + " command only if %1$s still has no events, because it"
                                     + " erases them too: EERASE %1$s - + PARTITION_KEY %2$s")
                                        .formatted(quoted(owner.id()), owner.key())));
    }

    /** Quotes a stream id for the prompt of redis-cli. */
    private static String quoted(StreamId stream) {
        if (stream.toString().matches("[\\w.:@~/-]+")) {
            return stream.toString();
        }
        StringBuilder text = new StringBuilder("\"");
        for (byte next : stream.utf8()) {
            boolean isPlain = next >= ' ' && next <= '~' && next != '"' && next != '\\';
            text.append(isPlain ? Character.toString(next) : "\\x%02x".formatted(next));
        }
        return text + "\"";
    }

    /** Scans the backups and their deltas, back to the newest backup without lag or corruption. */
    private void scanChain(List<BackupManifest> backups, List<String> ids, Visitor visitor)
            throws IOException {
        BackupEventSink deltas =
                new BackupEventSink() {
                    @Override
                    public void addTransaction(
                            int partitionId, List<EventBackup.Event> transaction, long[] nanos)
                            throws IOException {
                        for (EventBackup.Event event : transaction) {
                            visitor.visit(eventOf(partitionId, event));
                        }
                    }

                    @Override
                    public void recordTombstone(int partitionId, EventBackup.Event tombstone)
                            throws IOException {
                        visitor.visit(eventOf(partitionId, tombstone));
                    }
                };
        for (BackupManifest backup : backups.reversed()) {
            scan(target, backup, visitor, problems);
            points.replayUnmergedDeltas(backup.id(), ids, deltas, problems);
            if (!backup.hasLaggingPartitions()
                    && backup.segments().stream().allMatch(copy -> copy.corruptions().isEmpty())) {
                return;
            }
        }
    }

    private static void scan(
            BackupTarget holder, BackupManifest backup, Visitor visitor, Consumer<String> problems)
            throws IOException {
        IntToLongFunction firstOmitted = backup.firstOmittedSequences();
        for (SegmentCopy copy : backup.segments()) {
            if (copy.file().isEmpty()) {
                problems.accept(
                        "backup %s lacks segment %d of bucket %d"
                                .formatted(backup.id(), copy.segmentNumber(), copy.bucketId()));
                continue;
            }
            if (holder.logLengthOf(copy.file()) < 0) {
                problems.accept(holder.describe(copy) + " is missing");
                continue;
            }
            try (FrameWalk frames =
                    holder.walkFramesAllowingTruncation(copy, backup.segmentIdOf(copy))) {
                while (frames.next()) {
                    CorruptRange corruption = frames.corruptRange();
                    if (corruption != null) {
                        problems.accept(corruption.problem());
                        continue;
                    }
                    FrameReader frame = frames.frame();
                    while (frame.kind().hasEvents() && frame.nextEvent()) {
                        if (!frame.isExpired()
                                && frame.partitionSequence()
                                        < firstOmitted.applyAsLong(frame.partitionId())) {
                            visitor.visit(eventOf(frame));
                        }
                    }
                }
            }
        }
    }

    private static Event eventOf(FrameReader frame) throws IOException {
        int id = frame.partitionId();
        boolean isTombstone =
                frame.hasStreamId(Tombstone.STREAM.utf8())
                        && frame.hasPartitionKey(Tombstone.partitionKeyOf(id));
        return new Event(
                new Position(id, frame.partitionSequence()),
                new RestoredStreamId(id, frame.streamId(), frame.partitionKey()),
                frame.streamVersion(),
                new EventId(
                        frame.eventIdMostSignificantBits(), frame.eventIdLeastSignificantBits()),
                frame.timestampNanos(),
                !frame.isErased(),
                isTombstone ? erasureIn(id, frame.timestampNanos(), frame.payloadBytes()) : null);
    }

    private static Event eventOf(int id, EventBackup.Event stored) throws IOException {
        long nanos = TimeUnit.MILLISECONDS.toNanos(stored.event().timestampMillis());
        boolean isTombstone = Tombstone.isTombstone(id, stored.partitionKey(), stored.event());
        return new Event(
                new Position(id, stored.sequence()),
                new RestoredStreamId(id, stored.event().streamId(), stored.partitionKey()),
                stored.streamVersion(),
                stored.id(),
                nanos,
                !stored.isErased(),
                isTombstone ? erasureIn(id, nanos, stored.event().payload()) : null);
    }

    /** Reports the corrupt files. */
    void verify() throws IOException {
        for (String name : fileNames()) {
            var _ = read(name);
        }
    }

    private ByteBuffer read(String name) throws IOException {
        return ObjectChecksum.readIfIntact(
                target.device(), BackupTarget.MANIFESTS + "/" + name, problems);
    }

    private List<String> fileNames() throws IOException {
        return target.device().list(BackupTarget.MANIFESTS).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .toList();
    }

    private void save(String name, List<UndoneTombstone> undone) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (UndoneTombstone tombstone : undone) {
            byte[] payload = tombstone.payload();
            out.writeInt(tombstone.covered.partitionId());
            out.writeLong(tombstone.covered.timeNanos());
            out.writeInt(payload.length);
            out.write(payload);
        }
        String path = BackupTarget.MANIFESTS + "/" + name;
        ObjectChecksum.write(target.device(), path, ByteBuffer.wrap(bytes.toByteArray()));
    }

    /** Returns the erasures that the last takeover up to a backup saved. */
    public List<UndoneTombstone> load(String backupId) throws IOException {
        List<UndoneTombstone> loaded = new ArrayList<>();
        List<String> names = fileNames();
        if (names.isEmpty()) {
            return loaded;
        }
        // A takeover by an older release writes no file.
        String suffix =
                points.lastDeltaOfBase(backupId)
                        .map(entry -> entry.history() + SUFFIX)
                        .orElse(SUFFIX);
        for (String name : names.reversed()) {
            if (name.endsWith(suffix)
                    && (name.startsWith(backupId + ".") || name.compareTo(backupId) < 0)) {
                ByteBuffer in = read(name);
                while (in.hasRemaining()) {
                    UndoneTombstone tombstone =
                            Objects.requireNonNull(
                                    erasureIn(
                                            in.getInt(),
                                            in.getLong(),
                                            DeltaRecordCodec.readBytes(in, in.getInt())));
                    loaded.add(tombstone);
                }
                break;
            }
        }
        return loaded;
    }
}
