package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether a new backup can reuse a segment file of an earlier backup, which it can if the
 * file is intact. Checks each file once.
 */
public final class SegmentReuseChecker {
    private final BackupTarget target;
    private final BackupListener listener;
    private final Map<SegmentCopy, Boolean> checked = new HashMap<>();

    SegmentReuseChecker(BackupTarget target, BackupListener listener) {
        this.target = target;
        this.listener = listener;
    }

    public boolean isReusable(SegmentCopy copy) throws IOException {
        Boolean isIntact = checked.get(copy);
        if (isIntact == null) {
            Optional<String> problem = target.verifyCopy(copy);
            problem.ifPresent(listener::onFileNotReused);
            isIntact = problem.isEmpty();
            checked.put(copy, isIntact);
        }
        return isIntact;
    }
}
