package io.sierra.backup.repair;

import io.sierra.storage.check.StoreCheckFinding.Loss;
import java.util.List;

/**
 * Events of a partition that a repair accepts as permanently lost.
 *
 * @param fileOffset the offset of the LOST frame that stands for the events
 * @param isUpperBound true if no entry follows the corruption, so that fewer events, or none, may
 *     actually be lost
 * @param versions descriptions of the stream versions that are known to be lost
 * @param forgottenVersions lost versions that do not fit in the frame, and so may be reused
 * @param areVersionsKnown true if all lost versions are listed; unlisted ones may be reused
 */
record AcceptedDataLoss(
        String file,
        long fileOffset,
        Loss loss,
        boolean isUpperBound,
        List<String> versions,
        List<String> forgottenVersions,
        boolean areVersionsKnown) {
    AcceptedDataLoss {
        versions = List.copyOf(versions);
        forgottenVersions = List.copyOf(forgottenVersions);
    }

    @Override
    public String toString() {
        return "%s at offset %d: %s%s"
                .formatted(file, fileOffset, loss, isUpperBound ? " at most" : "");
    }
}
