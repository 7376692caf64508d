package io.sierra.backup.restore;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;

import io.sierra.backup.RestoredStreamId;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.erase.SnapshotStreamNaming.Header;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many of a stream's oldest events a restore may remove when it repeats a trim (a
 * deletion of old events) that happened after the backup. The trim was safe because newer events or
 * a snapshot of the stream's state existed, and the restored backup may lack both.
 *
 * @param beforeVersion trims that keep this version are safe
 * @param reason why a larger trim is unsafe
 */
record SafeStreamTrimLimit(long beforeVersion, String reason) {
    /** The placeholder kind of a snapshot with unreadable metadata, which covers no events. */
    static final String UNKNOWN_KIND = "";

    /** A snapshot: its own version, and the last stream version that it covers. */
    private record SnapshotCoverage(long version, long coveredVersion) {}

    /** Computes a stream's limit, given its snapshot kinds in the restored and later backups. */
    static SafeStreamTrimLimit of(RestoredStreamId stream, Set<String> kinds, EventReader reader)
            throws IOException {
        long head =
                reader.streamVersion(
                        stream.id(), stream.key(), reader.watermark(stream.partitionId()));
        SafeStreamTrimLimit limit =
                new SafeStreamTrimLimit(
                        head,
                        "the backup ends at version %d, so the trim would remove all events of the stream"
                                .formatted(head));
        if (!kinds.isEmpty()) {
            limit =
                    limit.atMost(
                            coveredVersion(stream, kinds, reader) + 1,
                            "the backup lacks a snapshot that covers the removed events");
        }
        if (SnapshotStreamNaming.baseStreamOf(stream.id()) != null) {
            for (SnapshotCoverage best : bestByKind(stream, stream.id(), reader).values()) {
                limit =
                        limit.atMost(
                                best.version,
                                "the trim would remove the newest snapshot of its kind");
            }
        }
        return limit;
    }

    private SafeStreamTrimLimit atMost(long version, String otherReason) {
        return version < beforeVersion ? new SafeStreamTrimLimit(version, otherReason) : this;
    }

    static Set<String> kindsOf(RestoredStreamId stream, EventReader reader) throws IOException {
        Set<String> kinds = new HashSet<>();
        scan(
                stream,
                SnapshotStreamNaming.snapshotStreamOf(stream.id()),
                reader,
                (_, header) -> kinds.add(header == null ? UNKNOWN_KIND : header.kind()));
        return kinds;
    }

    /** Returns the last version that a snapshot of every kind covers, or -1. */
    private static long coveredVersion(
            RestoredStreamId stream, Set<String> kinds, EventReader reader) throws IOException {
        Map<String, SnapshotCoverage> best =
                bestByKind(stream, SnapshotStreamNaming.snapshotStreamOf(stream.id()), reader);
        return kinds.stream()
                .filter(kind -> !kind.equals(UNKNOWN_KIND))
                .map(best::get)
                .mapToLong(snapshot -> snapshot == null ? -1 : snapshot.coveredVersion)
                .min()
                .orElse(-1);
    }

    /** Returns each kind's snapshot with the highest covered version, usually the newest. */
    private static Map<String, SnapshotCoverage> bestByKind(
            RestoredStreamId stream, @Nullable StreamId snapshots, EventReader reader)
            throws IOException {
        Map<String, SnapshotCoverage> best = new HashMap<>();
        scan(
                stream,
                snapshots,
                reader,
                (version, header) -> {
                    if (header != null) {
                        best.merge(
                                header.kind(),
                                new SnapshotCoverage(version, header.coveredVersion()),
                                (older, newer) ->
                                        newer.coveredVersion < older.coveredVersion
                                                ? older
                                                : newer);
                    }
                });
        return best;
    }

    private static void scan(
            RestoredStreamId stream,
            @Nullable StreamId snapshots,
            EventReader reader,
            BiConsumer<Long, @Nullable Header> visitor)
            throws IOException {
        if (snapshots == null) {
            return;
        }
        var _ =
                reader.scanStream(
                        snapshots,
                        stream.key(),
                        /* firstVersion= */ 0,
                        /* lastVersion= */ Long.MAX_VALUE,
                        /* count= */ Long.MAX_VALUE,
                        reader.watermark(stream.partitionId()),
                        event -> {
                            visitor.accept(
                                    event.streamVersion(),
                                    SnapshotStreamNaming.parseHeader(metadataOf(event)));
                            return true;
                        });
    }
}
