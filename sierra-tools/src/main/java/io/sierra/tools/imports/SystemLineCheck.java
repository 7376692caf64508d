package io.sierra.tools.imports;

import io.sierra.tools.remote.StreamBounds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Before anything is stored, checks that the erasures, snapshots, checkpoints and deadlines of a
 * file can be applied, and that its lines were not imported before and have expired.
 */
record SystemLineCheck(
        ImportJob job,
        ReimportDetector reimports,
        SnapshotImporter snapshots,
        ErasureImporter erasures,
        DeadlineImporter deadlines) {

    /** Returns a message for each reason not to import the file. */
    List<String> refusals() throws IOException {
        ImportOptions options = job.options();
        ImportFileSummary prescan = job.prescan();
        boolean canExpire = StreamBounds.canExpire(job.link());
        if (!canExpire
                && !options.erases()
                && !prescan.hasSnapshots()
                && !prescan.hasCheckpoints()
                && !prescan.hasDeadlines()
                && !prescan.tombstones().mayShowErasures()) {
            return List.of();
        }
        ImportLineSelector lines = job.newSelector(_ -> {});
        lines.selectErasuresAndDeadlines();
        ImportDryRun dryRun = new ImportDryRun(job.link(), prescan, reimports, canExpire);
        DeadlineCheck deadlineCheck = new DeadlineCheck(job, deadlines);
        try (ImportFileReader file = job.input().open()) {
            lines.forEachBatch(
                    file,
                    job.log(),
                    batch -> {
                        dryRun.compare(batch);
                        erasures.compare(batch);
                        deadlineCheck.compare(batch);
                    });
        }
        List<String> refusals = new ArrayList<>(erasures.refusals());
        CheckpointImporter checkpoints = lines.checkpoints();
        if (options.unfinished() == null) {
            refusals.addAll(checkpoints.unfinishedConsumers(job.link()));
        }
        refusals.addAll(
                new ExistingConsumerCheck(job, reimports).refusals(checkpoints.newestLines()));
        if (!options.appendsOlder()) {
            refusals.addAll(reimports.refusals());
        }
        refusals.addAll(snapshots.expect(dryRun.snapshots()));
        refusals.addAll(deadlineCheck.refusals(erasures));
        return refusals;
    }
}
