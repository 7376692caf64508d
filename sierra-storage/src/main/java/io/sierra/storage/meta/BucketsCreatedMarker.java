package io.sierra.storage.meta;

import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A marker file that records that a store has created all its buckets, so that startup can tell a
 * lost bucket from a new one. Startup creates a bucket only if this record is absent.
 *
 * <p>The record is an empty file, which cannot be corrupt. A log entry in any bucket replaces the
 * file, because every release creates all buckets before it writes an entry.
 */
public record BucketsCreatedMarker(Device device) {
    public static final String PATH = "buckets-created";

    private static final Logger LOG = LoggerFactory.getLogger(BucketsCreatedMarker.class);

    public boolean exists() throws IOException {
        return device.exists(PATH);
    }

    /** Durably records that each bucket has a segment. The segments must be durable. */
    public void create() throws IOException {
        if (!exists()) {
            device.create(PATH).close();
            device.syncDirectory("");
        }
    }

    /** Like {@link #create}, but only logs a failure: a full disk must not prevent startup. */
    public void tryCreate() {
        try {
            create();
        } catch (IOException e) {
            LOG.warn("{} cannot be written yet: {}", device.describe(PATH), e.toString());
        }
    }

    /** Durably deletes the record, before the buckets of a store without entries are replaced. */
    public void delete() throws IOException {
        device.delete(PATH);
        device.syncDirectory("");
    }

    /** Returns true if the record or a log entry proves that all buckets were created. */
    public boolean wereAllBucketsCreated(UUID storeId, int bucketCount) throws IOException {
        boolean isProven = exists();
        for (int bucketId = 0; !isProven && bucketId < bucketCount; bucketId++) {
            SegmentId first = new SegmentId(bucketId, 0, SegmentId.saltOf(storeId));
            isProven = device.exists(first.next().directory()) || hasLogEntry(first);
        }
        return isProven;
    }

    private boolean hasLogEntry(SegmentId segment) throws IOException {
        try (FrameWalk frames =
                FrameWalk.upTo(
                        new ValidFrameFinder(segment, device.openForReading(segment.dataFile())),
                        FrameWalk.UNKNOWN_END)) {
            while (frames.nextIfValid()) {
                if (frames.frame().kind().isLogEntry()) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException _) {
            return false;
        }
    }
}
