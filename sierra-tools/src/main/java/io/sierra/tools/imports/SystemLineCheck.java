package io.sierra.tools.imports;

import io.sierra.tools.remote.StreamBounds;
import java.io.IOException;
import java.util.List;

/**
 * Before anything is stored, checks that the snapshots, checkpoints and erasures of a file can be
 * applied, and that its lines were not imported before and have expired.
 */
final class SystemLineCheck {

    private final ImportJob job;
    private final ReimportDetector reimports;
    private final SnapshotImporter snapshots;

    SystemLineCheck(ImportJob job, ReimportDetector reimports, SnapshotImporter snapshots) {
        this.job = job;
        this.reimports = reimports;
        this.snapshots = snapshots;
    }

    /** Returns a message for each reason not to import the file. */
    List<String> refusals(String outcome) throws IOException {
        ImportOptions options = job.options();
        boolean canExpire = StreamBounds.canExpire(job.link());
        boolean validatesCheckpoints =
                options.unfinished() == null && job.prescan().hasCheckpoints();
        if (!canExpire && !job.prescan().hasSnapshots() && !validatesCheckpoints) {
            return List.of();
        }
        ImportLineSelector lines = job.newSelector(_ -> {});
        ImportDryRun dryRun = new ImportDryRun(job.link(), job.prescan(), reimports, canExpire);
        try (ImportFileReader file = job.input().open()) {
            lines.forEachBatch(file, job.log(), dryRun::compare);
        }
        if (validatesCheckpoints) {
            lines.checkpoints().requireCaughtUp(job.link());
        }
        if (!options.appendsOlder()) {
            reimports.requireNewer(outcome);
        }
        snapshots.expectMismatches(dryRun.mismatchedSnapshots(), outcome);
        return List.of();
    }
}
