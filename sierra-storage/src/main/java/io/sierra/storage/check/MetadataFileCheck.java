package io.sierra.storage.check;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.meta.ClockStateFile;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;

/**
 * Checks the small metadata files of a data directory, and reports each one that the server would
 * reject or ignore as corrupt.
 */
public final class MetadataFileCheck {
    private static final String IGNORED = "the server ignores the file, and you can delete it";

    private final StoreFiles files;
    private final Device device;
    private final StoreCheckListener listener;

    public MetadataFileCheck(StoreFiles files, StoreCheckListener listener) {
        this.files = files;
        this.device = files.device();
        this.listener = listener;
    }

    /** Checks the files of the storage engine. {@link StoreCheck} covers {@code damage.json}. */
    public void checkStore() {
        int bucketCount = files.metadata().bucketCount();
        check("", () -> PendingRewind.readAll(device));
        check(RestoreStateFile.PATH, () -> new RestoreStateFile(device));
        checkLineage();
        check("clock.txt", () -> ClockStateFile.verify(device, bucketCount));
        for (int bucketId = 0; bucketId < bucketCount; bucketId++) {
            checkBucket(bucketId);
        }
    }

    private void checkLineage() {
        String path = StoreLineageFile.PATH;
        check(
                path,
                () -> {
                    try {
                        var _ = StoreLineageFile.read(device, path);
                    } catch (CorruptFileException e) {
                        throw new IOException(files.describe(path) + " is corrupt: " + IGNORED, e);
                    }
                });
    }

    private void checkBucket(int bucketId) {
        String directory = SegmentId.bucketDirectory(bucketId);
        checkDerivedFile(directory + "/erased.json");
        checkDerivedFile(directory + "/gaps.txt");
        String healing = directory + "/healing.json";
        String advice =
                "start the server, which replaces the file and checks the segments of offline"
                        + " partitions again";
        check(healing, () -> read(healing, advice));
        check(directory + "/archiving", () -> ArchiveIntentLog.verify(device, bucketId));
    }

    /** Checks a file that the server recreates if it is missing. */
    public void checkDerivedFile(String path) {
        check(path, () -> read(path, IGNORED));
    }

    /**
     * Reports the reader's failure as a finding about the given file or directory. The exception
     * should have advice for a corrupt file.
     */
    public void check(String path, IoRunnable reader) {
        try {
            reader.run();
        } catch (NoSuchFileException _) {
            // The file is optional, or a running server has just deleted it.
        } catch (IOException e) {
            listener.onFinding(
                    new StoreCheckFinding(
                            StoreCheckFinding.Kind.DATA,
                            files.describe(path),
                            /* fileOffset= */ 0,
                            String.valueOf(e.getMessage()),
                            List.of()));
        }
    }

    private void read(String path, String advice) throws IOException {
        try {
            byte[] text = ChecksummedFile.read(device, path);
            if (path.endsWith(".json") && !new ObjectMapper().readTree(text).isObject()) {
                throw new CorruptFileException("expected a JSON object");
            }
        } catch (CorruptFileException | JsonProcessingException e) {
            throw new IOException(files.describe(path) + " is corrupt: " + advice, e);
        }
    }
}
