package io.sierra.storage.bucket;

import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.compaction.TrimHorizon;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.OffHeapBytes;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the frame behind a {@linkplain EncodedEntry#isReference reference}, so that a large
 * transaction is sent to another replica straight from its segment.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LargeEntryOpener {
    private static final Logger LOG = LoggerFactory.getLogger(LargeEntryOpener.class);

    private final ArchiveFrameFetcher archive;
    private final TombstoneSet confirmed;
    private final TrimHorizon trimHorizon;
    private final FrameEraser eraser = new FrameEraser();

    LargeEntryOpener(ArchiveFrameFetcher archive, TombstoneSet confirmed, TrimHorizon trimHorizon) {
        this.archive = archive;
        this.confirmed = confirmed;
        this.trimHorizon = trimHorizon;
    }

    /** See {@link ReplicatedLogs#openForSending}. */
    @Nullable List<StoredBytes> open(EncodedEntry reference) {
        long location = FrameLocation.pack(reference.segmentNumber(), reference.fileOffset());
        try (FrameCursor cursor = archive.openCursor()) {
            archive.requireAvailableLocally(location);
            FrameReader frame = MappedPageGuard.read(() -> cursor.moveToUnlessCompacted(location));
            if (frame == null || !holds(frame, reference)) {
                return null;
            }
            List<StoredBytes> parts =
                    frame.kind() == FrameKind.ERASED
                                    || MappedPageGuard.read(() -> confirmed.changesCopyOf(frame))
                            ? withoutErased(frame, reference)
                            : unchanged(cursor, reference);
            if (cursor.isOutdated()) { // compaction may have dropped a tombstone of the old file
                parts.forEach(StoredBytes::close);
                return null;
            }
            return parts;
        } catch (IOException e) {
            LOG.debug(
                    "cannot read log entry {} of partition {}",
                    reference.logIndex(),
                    reference.partitionId(),
                    e);
            return null;
        }
    }

    private static boolean holds(FrameReader frame, EncodedEntry reference) {
        return frame.kind().hasEvents()
                && frame.partitionId() == reference.partitionId()
                && frame.logIndex() == reference.logIndex()
                && frame.term() == reference.term();
    }

    private static List<StoredBytes> unchanged(FrameCursor cursor, EncodedEntry reference) {
        FrameReader frame = cursor.frame();
        byte[] padding = new byte[(int) (frame.storedBytes() - frame.lengthBytes())];
        return List.of(
                StoredBytes.of(reference.header()), cursor.keepBody(), StoredBytes.of(padding));
    }

    /** Strips the deleted events (invariant X2), in a buffer outside the heap. */
    private List<StoredBytes> withoutErased(FrameReader frame, EncodedEntry reference)
            throws IOException {
        try (OffHeapBytes scratch = new OffHeapBytes(frame.storedBytes(), () -> {})) {
            ByteBuffer bytes = scratch.buffer();
            MappedPageGuard.read(() -> {
                eraser.writeUnpadded(
                        frame, confirmed::isErased, confirmed::isExpiredInCopies, bytes);
                return null;
            });
            EncodedEntry entry = trimHorizon.addTo(EncodedEntry.viewOf(bytes.flip()));
            if (reference.needsVersionCheck()) {
                entry = entry.withVersionCheck();
            }
            OffHeapBytes stripped = new OffHeapBytes(entry.lengthBytes(), () -> {});
            entry.copyTo(stripped.buffer());
            return List.of(stripped);
        }
    }
}
