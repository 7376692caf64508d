package io.sierra.storage.bucket;

import io.sierra.storage.index.EventSink;
import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.index.Part;
import io.sierra.storage.index.SegmentEvents;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the events of sealed segments, to rebuild an index. A partition that lost an entry in a
 * segment is reported as damaged, and its later events there are left out. Its later entries or the
 * {@link SegmentEnd} prove whether it lost one; without proof it is taken for damaged. The {@link
 * DamageNotes} keep the reports. A segment whose file is missing has lost all of its entries.
 */
final class SealedSegments implements SegmentEvents {
    private static final Logger LOG = LoggerFactory.getLogger(SealedSegments.class);

    private static final EventSink NOTHING = _ -> {};

    private final BucketFiles files;
    private final int bucketId;
    private final Map<Integer, PartitionLog> logs;
    private final DamageNotes notes;

    /**
     * The sealed segments of a bucket.
     *
     * @param logs of the bucket's partitions, to report damage to
     * @param notes to keep what was reported
     */
    SealedSegments(
            BucketFiles files, int bucketId, Map<Integer, PartitionLog> logs, DamageNotes notes) {
        this.files = files;
        this.bucketId = bucketId;
        this.logs = logs;
        this.notes = notes;
    }

    @Override
    public void noteDamage() throws IOException {
        notes.save();
    }

    @Override
    public long dataLengthBytes(int segmentNumber) {
        try {
            return isMissing(segmentNumber)
                    ? UNKNOWN_LENGTH
                    : SegmentEnd.dataEndOf(files, files.segment(bucketId, segmentNumber));
        } catch (IOException _) {
            return UNKNOWN_LENGTH; // reads of that file say what is wrong with it
        }
    }

    @Override
    public long replayBytes(int segmentNumber) throws IOException {
        if (isMissing(segmentNumber)) {
            return 0;
        }
        String path = files.segment(bucketId, segmentNumber).dataFile();
        try (DeviceFile file = files.device().openForReading(path)) {
            return file.size();
        } catch (UnreachableException _) {
            return files.segmentSizeBytes(); // the replay waits for it
        }
    }

    /**
     * Reports losses in segments whose file is missing or too short, without reading the others.
     * Corruption in those is found by reads and by the scrub.
     *
     * @param openSegment number of the first segment that is not sealed
     */
    void reportMissing(int openSegment) throws IOException {
        for (int number : missingOrCutOff(openSegment)) {
            if (isMissing(number)) {
                reportMissingSegment(number);
            } else {
                replayFrames(number, NOTHING);
            }
        }
        notes.saveIfPossible();
    }

    /**
     * Segments whose file is missing, or shorter than its frames by the next segment's header. The
     * newest comes first, since each header tells the length of the file before. Each start checks
     * all segments, so each file is opened only once.
     */
    private SortedSet<Integer> missingOrCutOff(int openSegment) {
        SortedSet<Integer> found = new TreeSet<>();
        long neededBytes = 0;
        for (int number = openSegment; number >= 0; number--) {
            SegmentId segment = files.segment(bucketId, number);
            try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
                if (file.size() < neededBytes) {
                    found.add(number);
                }
                neededBytes = previousDataEnd(file, segment);
            } catch (NoSuchFileException _) {
                found.add(number);
                neededBytes = 0;
            } catch (IOException _) {
                neededBytes = 0; // not known; reads of it say what is wrong
            }
        }
        found.remove(openSegment);
        return found;
    }

    private long previousDataEnd(DeviceFile file, SegmentId segment) throws IOException {
        SegmentHeader header = SegmentHeader.read(file, segment);
        return header.isOfStore(files.storeId()) ? header.previousDataEnd() : 0;
    }

    private boolean isMissing(int segmentNumber) throws IOException {
        return !files.device().exists(files.segment(bucketId, segmentNumber).dataFile());
    }

    private boolean hasDirectory(int segmentNumber) throws IOException {
        return files.device().exists(files.segment(bucketId, segmentNumber).directory());
    }

    /** Reports the partitions whose position after the segment differs from that before it. */
    private void reportMissingSegment(int segmentNumber) throws IOException {
        String file = files.device().describe(files.segment(bucketId, segmentNumber).dataFile());
        LOG.error("damaged: {} is missing", file);
        int lastMissing = segmentNumber;
        while (isMissing(lastMissing + 1) && hasDirectory(lastMissing + 1)) {
            lastMissing++;
        }
        SegmentEnd after = SegmentEnd.of(files, files.segment(bucketId, lastMissing));
        for (PartitionLog before : logsBefore(segmentNumber).values()) {
            Position position = after == null ? null : after.of(before.partitionId());
            if (position == null) {
                report(before.partitionId(), file + " is missing, and nobody knows what it held");
            } else if (before.misfitOf(position) != null) {
                report(
                        before.partitionId(),
                        file + " is missing" + SegmentEnd.lossBetween(before, position));
            }
        }
    }

    /** Positions of the partitions at the beginning of a segment, as far as it can be read. */
    private Map<Integer, PartitionLog> logsBefore(int segmentNumber) throws IOException {
        int last = segmentNumber - 1;
        while (last >= 0 && isMissing(last)) {
            last--;
        }
        if (last >= 0) {
            return replayFrames(last, NOTHING).replayed;
        }
        Map<Integer, PartitionLog> empty = new HashMap<>();
        logs.keySet().forEach(id -> empty.put(id, new PartitionLog(id)));
        return empty;
    }

    private void report(int partitionId, String damage) {
        PartitionLog log = logs.get(partitionId);
        if (log != null) {
            log.fail(damage);
            notes.add(partitionId, damage);
        }
    }

    @Override
    public long replay(int segmentNumber, EventSink sink) throws IOException {
        if (isMissing(segmentNumber)) {
            reportMissingSegment(segmentNumber);
            notes.saveIfPossible();
            return 0; // the index is rebuilt should the file come back
        }
        return replayFrames(segmentNumber, sink).end;
    }

    @Override
    public long replay(int segmentNumber, Part part, EventSink sink) throws IOException {
        return replayFrames(segmentNumber, part, sink).end;
    }

    @Override
    public long eventsBefore(int segmentNumber) {
        try {
            return Checkpoint.events(SegmentEntries.checkpoint(files, bucketId, segmentNumber));
        } catch (IOException _) {
            return 0;
        }
    }

    @Override
    public boolean canGoOnAt(int segmentNumber, Bookmark bookmark) throws IOException {
        try (FrameSearch search = files.lookInto(files.segment(bucketId, segmentNumber))) {
            for (long offset : bookmark.unconfirmed()) {
                if (search.look(offset) != Verdict.VALID || !search.frame().kind().isLogEntry()) {
                    return false;
                }
            }
            return search.look(bookmark.fileOffset()) == Verdict.VALID;
        }
    }

    private Replay replayFrames(int segmentNumber, EventSink sink) throws IOException {
        return replayFrames(segmentNumber, Part.WHOLE, sink);
    }

    private Replay replayFrames(int segmentNumber, Part part, EventSink sink) throws IOException {
        SegmentId segment = files.segment(bucketId, segmentNumber);
        try (FrameSearch search = files.search(segment)) {
            String file = files.device().describe(segment.dataFile());
            Replay replay = new Replay(file, search, sink);
            Bookmark to = part.to();
            replay.run(part.from(), to == null ? SegmentEnd.of(files, segment) : SegmentEnd.at(to));
            // The next start may not look here: an index that is bad now may be good then.
            if (!notes.saveIfPossible()) haveItReadAgain(segmentNumber);
            return replay;
        }
    }

    /** Deletes an index, so that the next start finds the damage if it cannot be noted before. */
    private void haveItReadAgain(int segmentNumber) {
        try {
            IndexFiles.forgetEvents(
                    files.device(), SegmentId.bucketDirectory(bucketId), segmentNumber);
        } catch (IOException e) {
            LOG.warn("an old index of segment {} may stay: {}", segmentNumber, e.toString());
        }
    }

    /** One pass over a segment. */
    private final class Replay {
        private final String file;
        private final FrameSearch search;
        private final EventSink sink;
        private final Map<Integer, PartitionLog> replayed = new HashMap<>();
        private final LogReplay replay;
        private final Map<Integer, String> gaps = new HashMap<>();
        private long end;

        Replay(String file, FrameSearch search, EventSink sink) {
            this.file = file;
            this.search = search;
            this.sink = sink;
            logs.keySet().forEach(id -> replayed.put(id, new PartitionLog(id)));
            this.replay = new LogReplay(file, replayed);
        }

        /**
         * Reads the segment, or a part of it.
         *
         * @param from null for its beginning
         * @param known the end; null if the next segment is missing
         */
        void run(@Nullable Bookmark from, @Nullable SegmentEnd known) throws IOException {
            long knownEnd = known == null ? UNKNOWN_LENGTH : known.dataEnd();
            boolean isEndKnown = knownEnd != UNKNOWN_LENGTH;
            end = isEndKnown ? knownEnd : search.lengthBytes();
            long offset = from == null ? SegmentHeader.LENGTH_BYTES : goTo(from);
            while (offset < end) {
                Verdict verdict = search.look(offset);
                if (verdict == Verdict.VALID) {
                    apply(search.frame());
                    offset = search.frame().nextFileOffset();
                    continue;
                }
                if (!isEndKnown && search.isZeroFrom(offset)) {
                    end = offset; // as far as can be seen
                    break;
                }
                long damageEnd = search.damageEnd(verdict);
                long next = damageEnd < 0 ? end : damageEnd;
                noteGap(offset, next);
                offset = next;
            }
            replayed.values()
                    .forEach(log -> {
                        report(log, known);
                        log.endAt(
                                known == null ? null : known.of(log.partitionId()),
                                entry -> entry.addTo(sink, log.partitionId()));
                    });
        }

        /** Returns the offset from which on the frames are read. */
        private long goTo(Bookmark bookmark) throws IOException {
            replay.restore(bookmark);
            for (long offset : bookmark.unconfirmed()) {
                if (search.look(offset) == Verdict.VALID) {
                    apply(search.frame());
                } else {
                    noteGap(offset, offset + FrameReader.HEADER_BYTES);
                }
            }
            return bookmark.fileOffset();
        }

        private void noteGap(long offset, long gapEnd) throws IOException {
            String problem = String.valueOf(search.problemAt(offset, gapEnd).getMessage());
            LOG.error("damaged: {}", problem);
            FrameReader frame = search.frame();
            if (search.look(offset) == Verdict.DAMAGED_BODY && frame.kind().isLogEntry()) {
                PartitionLog log = replayed.get(frame.partitionId());
                if (log != null) {
                    log.fail(problem);
                }
            } else {
                replayed.keySet()
                        .forEach(id -> gaps.put(id, problem)); // until an entry proves otherwise
            }
        }

        private void apply(FrameReader frame) {
            switch (frame.kind()) {
                case CHECKPOINT -> replay.restore(frame.checkpoint());
                case EVENTS, ERASED, TERM_START, LOST, CONFIGURATION -> {
                    PartitionLog log = replay.apply(frame);
                    if (log != null) {
                        gaps.remove(log.partitionId());
                        log.confirmBelow(
                                frame.watermark(), entry -> entry.addTo(sink, log.partitionId()));
                    }
                }
                case DURABLE_END, FILLER, REPLICAS -> {}
            }
        }

        private void report(PartitionLog log, @Nullable SegmentEnd known) {
            String damage = log.damage();
            if (damage == null && mayLackEntries(log, known)) {
                String unproved =
                        "%s: nothing proves that no entries of partition %d are lost at its end"
                                .formatted(file, log.partitionId());
                damage = gaps.getOrDefault(log.partitionId(), unproved);
            }
            if (damage != null) {
                SealedSegments.this.report(log.partitionId(), damage);
            }
        }

        /**
         * Whether entries may be lost: neither a gapless read up to a known end nor a later
         * position disproves it. If the next segment is missing, partitions are compared across it.
         */
        private boolean mayLackEntries(PartitionLog log, @Nullable SegmentEnd known) {
            boolean isGap = gaps.containsKey(log.partitionId());
            if (known == null) {
                return isGap;
            }
            Position position = known.of(log.partitionId());
            return position != null ? log.misfitOf(position) != null : isGap || !known.hasDataEnd();
        }
    }
}
