package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * Before anything is stored, checks that the streams of a file continue the streams in the store,
 * keep their versions, and have lost nothing in the source that the store still has.
 */
final class StoreComparisonCheck {
    private final ImportJob job;
    private final ConcurrentAppendGuard guard;
    private final VersionBase base = new VersionBase();
    private final SourceRemovalCheck removals;
    private final List<StreamRef> renumbered = new ArrayList<>();

    StoreComparisonCheck(ImportJob job, ConcurrentAppendGuard guard) {
        this.job = job;
        this.guard = guard;
        this.removals = new SourceRemovalCheck(job);
    }

    /** Returns true if the store is known to have had no event. */
    static boolean isEmpty(ReconnectingClient link) throws IOException {
        return link
                .send(
                        IntStream.range(0, link.partitionCount())
                                .mapToObj(id -> List.<Object>of("EPSEQ", id))
                                .toList())
                .stream()
                .allMatch(RespValue.Null.class::isInstance);
    }

    /** Reports each line that does not fit as a problem. Reads the file only if it has to. */
    void run(ImportFileValidator validated) throws IOException {
        if (!isNeeded(validated)) {
            return;
        }
        if (job.prescan().hasVersionZero()) {
            base.add(/* version= */ 0, /* position= */ 0);
        }
        long tableBytes =
                validated.streams() * StreamComparison.STREAM_BYTES
                        + job.prescan().linesWithoutId() * EventIdGenerator.LINE_BYTES;
        for (Slice slice : Slice.toFit(tableBytes, 2 * ImportFileValidator.TABLE_BYTES)) {
            compare(slice);
        }
    }

    private boolean isNeeded(ImportFileValidator validated) throws IOException {
        ImportFileSummary prescan = job.prescan();
        if (job.options().ignoresVersions()) {
            return !prescan.trims().byStream().isEmpty()
                    || (prescan.linesWithoutId() > 0
                            && job.options().source() == null
                            && !isEmpty(job.link()));
        }
        boolean mayRenumber =
                validated.mayBeRenumbered(prescan.hasExportedEvents())
                        || !prescan.trims().byStream().isEmpty()
                        || !prescan.trims().byPrefix().isEmpty();
        return (mayRenumber && !job.options().renumbers()) || !isEmpty(job.link());
    }

    private void compare(Slice slice) throws IOException {
        StreamComparison comparison = new StreamComparison(job, base, guard, job.log()::problem);
        try (ImportFileReader file = job.input().open()) {
            ImportLineSelector lines = job.newSelector(_ -> {});
            lines.restrictTo(slice);
            lines.forEachBatch(file, job.log(), comparison::compare);
            for (StreamMatch.Conflict conflict : comparison.conflicts()) {
                job.log()
                        .problem(
                                new ImportFileReader.Location(
                                        file.location().label(), conflict.lineNumber()),
                                conflict.reason());
            }
        }
        for (StreamMatch match : comparison.matches()) {
            boolean keepsVersions =
                    !job.options().ignoresVersions()
                            || comparison.isTrimmedInSource(match.stream());
            if (keepsVersions && match.isRenumbered() && comparison.conflictOf(match) == null) {
                renumbered.add(match.stream());
            }
        }
        compareTrims(slice, comparison);
        if (!job.options().keepsDeleted() && !job.options().ignoresVersions()) {
            removals.check(slice, comparison);
        }
    }

    /** Checks the streams that the source has trimmed, of which the file may have no line. */
    private void compareTrims(Slice slice, StreamComparison comparison) throws IOException {
        Map<StreamRef, SourceTrims.Trim> trims = job.prescan().trims().byStream();
        List<List<StreamRef>> batches =
                trims.keySet().stream()
                        .filter(stream -> slice.contains(stream.hash()))
                        .gather(Gatherers.windowFixed(BatchLimits.LINES))
                        .toList();
        for (List<StreamRef> batch : batches) {
            for (var entry : StreamBounds.of(batch, job.link()).entrySet()) {
                StreamRef stream = entry.getKey();
                StreamBounds bounds = entry.getValue();
                SourceTrims.Trim trim = Objects.requireNonNull(trims.get(stream));
                StreamMatch match = comparison.matchOf(stream.hash());
                if (match == null && bounds.last() < trim.lastVersion()) {
                    renumbered.add(stream); // its next event would reuse a version
                }
                if (!job.options().keepsDeleted()) {
                    removals.checkTrim(
                            stream,
                            trim,
                            bounds,
                            match == null ? Long.MAX_VALUE : match.firstStored());
                }
            }
        }
    }

    /** Returns a message for each difference that the operator has not accepted. */
    List<String> rejections() {
        List<String> rejections = new ArrayList<>(removals.rejections());
        if (!renumbered.isEmpty() && !job.options().renumbers()) {
            rejections.add(
                    "these streams would get other versions than in the source, where readers may"
                            + " have stored them:%s%n".formatted(StreamRef.list(renumbered))
                            + "The source has trimmed, deleted or lost their earlier events, or the"
                            + " file lacks them. Import the file with the earlier events first, or"
                            + " add --renumber to accept new versions. To keep the versions of"
                            + " trimmed streams, use backup and restore");
        }
        return rejections;
    }
}
