package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.storage.bucket.StandbySegmentRecord;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileChecksum;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Verifies all files of {@linkplain StandbySegmentSet prepared segments}, and rejects the corrupt
 * segments, which the restore then downloads again.
 */
record StandbyScrubber(
        Device device,
        StandbySegmentSet prepared,
        RestoreWorkers workers,
        BackupListener listener) {
    /** Runs on a worker. */
    private interface IntactAction {
        void run(SegmentId segment, StandbySegmentRecord found) throws IOException;
    }

    /** Verifies the segments whose periodic scrub is due. */
    void verifyDue(long nowMillis) throws IOException {
        StandbySegmentRecordStore records = new StandbySegmentRecordStore(device);
        verify(
                select(segment -> recordOf(segment).isScrubDue(nowMillis)),
                (segment, found) -> records.update(segment, found.withVerificationTime(nowMillis)));
    }

    /**
     * Verifies each prepared segment whose predecessor needs indexes. A corrupt header would make
     * that predecessor seem to have lost its end.
     */
    void verifySuccessors() throws IOException {
        List<SegmentId> successors;
        do {
            successors = select(this::isUnverifiedSuccessor);
            verify(successors, (_, _) -> {});
        } while (!successors.isEmpty());
    }

    private boolean isUnverifiedSuccessor(SegmentId segment) {
        return segment.segmentNumber() > 0
                && !prepared.contains(previous(segment))
                && !prepared.isVerified(segment);
    }

    private static SegmentId previous(SegmentId segment) {
        return new SegmentId(segment.bucketId(), segment.segmentNumber() - 1, segment.storeSalt());
    }

    private StandbySegmentRecord recordOf(SegmentId segment) {
        return prepared.recordOf(segment).orElseThrow();
    }

    private List<SegmentId> select(Predicate<SegmentId> isWanted) {
        return prepared.segments().stream()
                .filter(isWanted)
                .sorted(SegmentRestorePipeline.OLDEST_FIRST)
                .toList();
    }

    private void verify(List<SegmentId> segments, IntactAction onIntact) throws IOException {
        StandbySegmentRecordStore records = new StandbySegmentRecordStore(device);
        for (SegmentId segment : segments) {
            StandbySegmentRecord found = recordOf(segment);
            workers.download(
                    () -> {
                        Optional<String> path = corruptFileOf(segment, found);
                        if (path.isEmpty()) {
                            onIntact.run(segment, found);
                        } else {
                            records.delete(segment); // the run may fail before its cleanup
                        }
                        return path;
                    },
                    path -> report(segment, path));
        }
        workers.awaitAll();
    }

    private Optional<String> corruptFileOf(SegmentId segment, StandbySegmentRecord found)
            throws IOException {
        for (Map.Entry<String, FileChecksum> file : found.files().entrySet()) {
            String path = segment.directory() + "/" + file.getKey();
            if (!file.getValue().matches(device, path)) {
                return Optional.of(path);
            }
        }
        return Optional.empty();
    }

    private void report(SegmentId segment, Optional<String> corruptFile) {
        if (corruptFile.isEmpty()) {
            prepared.markVerified(segment);
        } else {
            prepared.markCorrupt(segment);
            listener.onWarning(prepared.corruptionOf(corruptFile.get()));
        }
    }
}
