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
    List<String> rejections() throws IOException {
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
        List<String> rejections = new ArrayList<>(erasures.rejections());
        CheckpointImporter checkpoints = lines.checkpoints();
        if (options.unfinished() == null) {
            rejections.addAll(checkpoints.unfinishedConsumers(job.link()));
        }
        rejections.addAll(
                new ExistingConsumerCheck(job, reimports).rejections(checkpoints.newestLines()));
        if (!options.appendsOlder()) {
            rejections.addAll(reimports.rejections());
        }
        rejections.addAll(snapshots.expect(dryRun.snapshots()));
        rejections.addAll(deadlineCheck.rejections(erasures));
        return rejections;
    }
}
