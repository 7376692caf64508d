package io.sierra.tools.imports;

import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.ExportedCheckpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the consumers of the target store that an import cannot make equal to those of the source,
 * because it neither moves a consumer that has run in the target nor deletes a group.
 */
final class ExistingConsumerCheck {
    private final ImportJob job;
    private final ReimportDetector reimports;

    /** The source's checkpoints of the consumers that have run in the target, by stream id. */
    private final Map<String, ExportedCheckpoint> running = new HashMap<>();

    private final Set<String> redelivering = new TreeSet<>();

    ExistingConsumerCheck(ImportJob job, ReimportDetector reimports) {
        this.job = job;
        this.reimports = reimports;
    }

    /** Takes the newest checkpoint line of each consumer, and returns the reasons to refuse. */
    List<String> rejections(List<EventLine> checkpoints) throws IOException {
        List<String> deletions = new ArrayList<>();
        for (EventLine line : checkpoints) {
            ExportedCheckpoint state = ExportedCheckpoint.of(line);
            if (state != null) {
                if (CheckpointImporter.hasOwnCheckpoint(line, job.link())) {
                    running.put(line.stream(), state);
                }
            } else if (CheckpointImporter.importedCheckpoint(line, job.link()) != null) {
                String group = line.stream().substring(SystemStreamKind.GROUP_PREFIX.length());
                deletions.add(RedisCliCommand.of(List.of("EGROUP", group, "DELETE")));
            }
        }
        List<String> rejections = new ArrayList<>();
        if (!deletions.isEmpty() && !job.options().keepsDeleted()) {
            rejections.add(
                    "the source has deleted consumer groups that an earlier import created in this"
                        + " store. To keep them, add --keep-deleted. Otherwise run these commands,"
                        + " and repeat the import:"
                            + RedisCliCommand.list(deletions));
        }
        // --ignore-versions recovers lost events, which consumers must be able to receive again.
        if (!running.isEmpty()
                && job.options().unfinished() == null
                && !job.options().ignoresVersions()) {
            try (ImportFileReader file = job.input().open()) {
                job.newSelector(_ -> {}).forEachBatch(file, job.log(), this::compare);
            }
        }
        if (!redelivering.isEmpty()) {
            rejections.add(
                    "these consumers have run in this store and keep their checkpoints, so they would receive new events of the file that they have already processed in the source:%s%nImport into a store in which they have not run, or add --unfinished=START to let them process these events again"
                            .formatted(RedisCliCommand.list(redelivering)));
        }
        return rejections;
    }

    private void compare(List<ImportBatch.Item> batch) throws IOException {
        List<EventLine> processed =
                batch.stream()
                        .filter(item -> !reimports.wasReached(item))
                        .map(ImportBatch.Item::event)
                        .filter(line -> !consumersOf(line).isEmpty())
                        .toList();
        Iterator<Long> versions = ExistingEventIdProbe.versionsOf(processed, job.link()).iterator();
        for (EventLine line : processed) {
            if (versions.next() == ExistingEventIdProbe.MISSING) {
                redelivering.addAll(consumersOf(line));
            }
        }
    }

    /** Returns the running consumers that have processed a line's event in the source. */
    private List<String> consumersOf(EventLine line) {
        if (!line.isExported() || line.isErased() || CheckpointImporter.isSystemRecord(line)) {
            return List.of();
        }
        return running.entrySet().stream()
                .filter(consumer ->
                        line.partitionSequence() < consumer.getValue().next(line.partitionId())
                                && consumer.getValue().selects(line.name(), line.stream()))
                .map(consumer -> ControlCharacters.escape(consumer.getKey()))
                .toList();
    }
}
