package io.sierra.storage.check;

import io.sierra.storage.segment.SequenceJump;
import java.util.ArrayList;
import java.util.List;

/**
 * Corruption or another inconsistency that a store check found.
 *
 * @param file the file's name, for messages
 * @param problem a message with the file, the offset, and any expected and actual value
 * @param losses the acknowledged events that are unreadable as a result, as far as known
 * @param versions the lost versions of the first few streams, inferred from later events
 * @param moreStreams the number of further streams that have lost versions
 */
public record StoreCheckFinding(
        Kind kind,
        String file,
        long fileOffset,
        String problem,
        List<Loss> losses,
        List<LostVersions> versions,
        long moreStreams) {
    /** The category of a finding. */
    public enum Kind {
        /** Frames are corrupt or missing, so acknowledged events may be lost. */
        DATA,
        /** An index is wrong; it can be rebuilt from the frames. */
        INDEX,
        /** A server has marked a partition as offline. */
        NOTE
    }

    /** A range of lost events in a partition; the end is exclusive. */
    public record Loss(int partitionId, long firstSequence, long endSequence) {
        @Override
        public String toString() {
            long count = endSequence - firstSequence;
            String sequences =
                    count == 1
                            ? "sequence " + firstSequence
                            : "sequences %d to %d".formatted(firstSequence, endSequence - 1);
            if (SequenceJump.fitsIn(count)) {
                return "partition %d, %s".formatted(partitionId, sequences);
            }
            return count == 0
                    ? "partition %d, no events".formatted(partitionId)
                    : "partition %d, %s (%d event%s)"
                            .formatted(partitionId, sequences, count, count == 1 ? "" : "s");
        }
    }

    /** A range of lost versions of a stream; the end is exclusive. */
    public record LostVersions(
            String streamId, int partitionId, long firstVersion, long endVersion) {
        @Override
        public String toString() {
            return endVersion - firstVersion == 1
                    ? "stream '%s' version %d".formatted(streamId, firstVersion)
                    : "stream '%s' versions %d to %d"
                            .formatted(streamId, firstVersion, endVersion - 1);
        }
    }

    public StoreCheckFinding {
        losses = List.copyOf(losses);
        versions = List.copyOf(versions);
    }

    /** Creates a finding without lost stream versions. */
    public StoreCheckFinding(
            Kind kind, String file, long fileOffset, String problem, List<Loss> losses) {
        this(kind, file, fileOffset, problem, losses, List.of(), 0);
    }

    /** Describes the losses, one per line. */
    public List<String> describeLosses() {
        List<String> lines = new ArrayList<>();
        losses.forEach(loss -> lines.add(loss.toString()));
        versions.forEach(lost -> lines.add(lost.toString()));
        if (moreStreams > 0) {
            lines.add(
                    "versions of %,d more stream%s"
                            .formatted(moreStreams, moreStreams == 1 ? "" : "s"));
        }
        return lines;
    }
}
