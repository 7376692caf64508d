package io.sierra.tools.store;

import io.sierra.backup.BackupEventCounter;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.RecoveryPoints;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The output of {@code backup --list} and {@code backup --verify}. */
final class BackupListing {
    private BackupListing() {}

    /** Prints a line for each backup, and returns the exit code. */
    static int print(BackupTarget backups, boolean verifies, PrintWriter out, PrintWriter err)
            throws IOException {
        BackupTarget.Contents contents = backups.readContents();
        Set<String> problems = new LinkedHashSet<>(contents.problems());
        if (verifies && contents.readable().isEmpty()) {
            problems.add("the target contains no backup that can be restored");
        }
        RecoveryPoints points = new RecoveryPoints(backups);
        BackupEventCounter events = new BackupEventCounter(backups);
        Map<SegmentCopy, Optional<String>> checked = new HashMap<>();
        for (BackupManifest manifest : contents.readable()) {
            List<String> found = new ArrayList<>(manifest.corruptions());
            Optional<String> unknownLag = points.describeUnknownLag(manifest);
            if (verifies) {
                unknownLag.ifPresent(found::add);
                for (SegmentCopy copy : manifest.segments()) {
                    if (!copy.file().isEmpty() && !checked.containsKey(copy)) {
                        checked.put(copy, backups.verifyCopy(copy));
                    }
                    checked.getOrDefault(copy, Optional.empty()).ifPresent(found::add);
                }
                if (!found.isEmpty() && backups.isPruned(manifest)) {
                    continue;
                }
                problems.addAll(found);
            }
            out.printf(
                    "%s  %,d events, %,d segments, %,d bytes%s%s%n",
                    manifest.id(),
                    events.count(manifest),
                    manifest.segments().size(),
                    manifest.lengthBytes(),
                    backups.isPartial(manifest.id())
                            ? ", PARTIAL"
                            : points.laggingPartitionsIn(manifest).isEmpty() && unknownLag.isEmpty()
                                    ? ""
                                    : ", INCOMPLETE",
                    !found.isEmpty() ? ", DAMAGED" : verifies ? ", verified" : "");
        }
        points.describeRange().ifPresent(out::println);
        if (verifies) {
            problems.addAll(points.verify());
            points.newestTime().flatMap(RecoveryPoints::describeClockSkew).ifPresent(problems::add);
        }
        problems.forEach(err::println);
        return problems.isEmpty() ? 0 : 1;
    }
}
