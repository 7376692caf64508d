package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.RestoreProblem;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Describes the store that a {@link Restore} has created.
 *
 * @param events the number of restored events, without the jumps of earlier restores
 * @param offlineReasons the reason for each partition that is offline
 * @param isPartial true if the backup was made from a cluster node that may lack acknowledged
 *     events
 * @param isPromotion true if the directory was a standby
 * @param coldDirectory the store's own directory in cold storage, if any segment is there
 */
public record RestoreResult(
        BackupManifest manifest,
        long events,
        Map<Integer, String> offlineReasons,
        List<RestoreProblem> problems,
        boolean isPartial,
        boolean hasDeadlineRecords,
        HeldDeadlines heldDeadlines,
        RevokedUsers users,
        boolean isPromotion,
        Optional<String> coldDirectory) {}
