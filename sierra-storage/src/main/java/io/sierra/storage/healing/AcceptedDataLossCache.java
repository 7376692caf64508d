package io.sierra.storage.healing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceSet;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches in {@code gaps.txt} the ranges of lost events (gaps) that {@link AcceptedDataLossFinder}
 * has found in a bucket's sealed segments, so that they need not be read again. A segment's line
 * holds its number, the {@linkplain Device#modificationStampOf version} of its file, and a
 * partition, first sequence and end for each gap. A line applies only to that version, so a stale
 * or copied file is harmless. Not thread-safe.
 */
final class AcceptedDataLossCache {
    private static final Logger LOG = LoggerFactory.getLogger(AcceptedDataLossCache.class);
    private static final int SEGMENT_FIELDS = 2;
    private static final int GAP_FIELDS = 3;

    private final Device device;
    private final String path;
    private final Map<Integer, Findings> segments = new TreeMap<>();
    private int unsaved;

    private record Findings(long fileVersion, Map<Integer, SequenceSet> gaps) {}

    private AcceptedDataLossCache(Device device, int bucketId) {
        this.device = device;
        this.path = SegmentId.bucketDirectory(bucketId) + "/gaps.txt";
    }

    /** Reads a bucket's record, or returns an empty record if the file is unusable. */
    static AcceptedDataLossCache read(Device device, int bucketId) {
        AcceptedDataLossCache record = new AcceptedDataLossCache(device, bucketId);
        try {
            byte[] file =
                    device.exists(record.path) ? AtomicFile.read(device, record.path) : new byte[0];
            if (file.length > 0 && ChecksummedFile.hasChecksum(file)) {
                new String(ChecksummedFile.verifyAndStrip(file), UTF_8)
                        .lines()
                        .forEach(record::parse);
            }
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.warn("{} is ignored: {}", device.describe(record.path), e.toString());
            record.segments.clear();
        }
        return record;
    }

    private void parse(String line) {
        long[] fields = Arrays.stream(line.split(" ")).mapToLong(Long::parseLong).toArray();
        Map<Integer, SequenceSet> gaps = new TreeMap<>();
        for (int i = SEGMENT_FIELDS; i < fields.length; i += GAP_FIELDS) {
            gaps.merge(
                    (int) fields[i],
                    SequenceSet.of(fields[i + 1], fields[i + 2]),
                    SequenceSet::plus);
        }
        segments.put((int) fields[0], new Findings(fields[1], gaps));
    }

    /** Returns the gaps in this version of a segment by partition id, or null if unknown. */
    @Nullable Map<Integer, SequenceSet> gapsIn(int segment, long fileVersion) {
        Findings known = segments.get(segment);
        return known != null && known.fileVersion == fileVersion ? known.gaps : null;
    }

    void put(int segment, long fileVersion, Map<Integer, SequenceSet> gaps) {
        segments.put(segment, new Findings(fileVersion, gaps));
        unsaved++;
    }

    /** Writes the file if at least this many segments are new. A failure costs only time. */
    void saveIfNew(int segmentCount) {
        if (unsaved < segmentCount) {
            return;
        }
        unsaved = 0;
        StringBuilder text = new StringBuilder();
        segments.forEach((segment, findings) -> text.append(lineOf(segment, findings)));
        try {
            ChecksummedFile.write(device, path, text.toString().getBytes(UTF_8));
        } catch (IOException e) {
            LOG.debug("cannot write {}", device.describe(path), e);
        }
    }

    private static String lineOf(int segment, Findings findings) {
        StringBuilder line = new StringBuilder(segment + " " + findings.fileVersion);
        findings.gaps.forEach((partitionId, gaps) -> {
            for (SequenceSet.Range gap : gaps.ranges()) {
                line.append(" " + partitionId + " " + gap.first() + " " + gap.end());
            }
        });
        return line.append('\n').toString();
    }
}
