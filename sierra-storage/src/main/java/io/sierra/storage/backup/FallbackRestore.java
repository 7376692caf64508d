package io.sierra.storage.backup;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.Features;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.LaterDeletions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.UnreachableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Restores a recovery point from the newest base that is intact. If no base leads to the recovery
 * point, the error lists the commands that restore the most.
 */
@Internal
public final class FallbackRestore {
    /**
     * What to restore.
     *
     * @param startId the newest backup to start from
     * @param until the time up to which deltas are applied
     * @param salvages true to use corrupt segments if no intact base leads to the recovery point
     */
    public record Request(
            String startId, Instant until, LaterDeletions deletions, boolean salvages) {}

    /** The restored store, and the backup that the restore started from. */
    public record Outcome(String startId, Restore.Result result) {}

    /** Formats variants of the running command. */
    public interface Advice {
        /** Returns the command for another recovery point, given as options. */
        String selecting(String options);

        String salvaging();
    }

    private final BackupTarget source;
    private final Request request;
    private final Device device;
    private final BackupListener listener;
    private final Map<SegmentCopy, String> corrupt = new HashMap<>();

    /** Prepares a restore into a directory from {@link #open}. */
    public FallbackRestore(
            BackupTarget source, Request request, Device device, BackupListener listener) {
        this.source = source;
        this.request = request;
        this.device = device;
        this.listener = listener;
    }

    /** Opens and locks a directory that is empty, or holds an unfinished restore. */
    public static Device open(Path directory) throws IOException {
        return RestoreDirectory.open(directory, /* resumes= */ true);
    }

    public Outcome run(Advice advice) throws IOException {
        Set<String> lines = new LinkedHashSet<>();
        Set<String> warned = new HashSet<>();
        BackupManifest salvageable = null;
        List<String> older =
                source.ids().reversed().stream()
                        .filter(id -> id.compareTo(request.startId) < 0)
                        .toList();
        for (String id : Stream.concat(Stream.of(request.startId), older.stream()).toList()) {
            BackupManifest backup = null;
            try {
                backup = read(id);
                if (id.equals(request.startId) || BackupId.isBase(id)) {
                    if (!id.equals(request.startId)) {
                        lines.stream().filter(warned::add).forEach(listener::warning);
                        listener.warning("trying base %s and its deltas".formatted(id));
                    }
                    return restore(backup, /* salvages= */ false);
                }
                if (isIntact(backup)) {
                    lines.add(
                            "the events that were stored after %s are missing from the newest intact backup; to restore that backup, run:\n  %s"
                                    .formatted(
                                            backup.finishedAt(),
                                            advice.selecting("--backup " + id)));
                    break;
                }
            } catch (DamagedTargetException e) {
                if (salvageable == null) { // the older bases mostly share these problems
                    lines.add(String.valueOf(e.getMessage()));
                    // The end of a replica's log cannot be reconstructed.
                    salvageable =
                            backup == null || backup.store().features().contains(Features.REPLICAS)
                                    ? null
                                    : backup;
                }
            } catch (BrokenChainException e) {
                lines.add(explain(e, advice));
                break;
            }
        }
        if (salvageable != null && request.salvages) {
            try {
                lines.stream().limit(1).filter(warned::add).forEach(listener::warning);
                return restore(salvageable, /* salvages= */ true);
            } catch (BrokenChainException e) {
                throw new IOException(explain(e, advice), e);
            }
        }
        if (salvageable != null) {
            lines.add(
                    "to restore all events except those in the missing or corrupt parts of backup %s, run:\n  %s"
                            .formatted(salvageable.id(), advice.salvaging()));
        } else if (lines.stream().noneMatch(line -> line.contains("run:"))) {
            lines.add("the target has no intact backup up to that time");
        }
        throw new IOException(String.join("\n", lines));
    }

    private static String explain(BrokenChainException e, Advice advice) {
        return "%s\nto restore that recovery point, run:\n  %s"
                .formatted(e.getMessage(), advice.selecting("--to-time " + e.reached));
    }

    private BackupManifest read(String id) throws IOException {
        try {
            return source.manifest(Optional.of(id));
        } catch (UnreachableException e) {
            throw e;
        } catch (IOException e) {
            throw new DamagedTargetException(e);
        }
    }

    private boolean isIntact(BackupManifest backup) throws IOException {
        for (SegmentCopy copy : backup.segments()) {
            if (corrupt.containsKey(copy)
                    || copy.file().isEmpty()
                    || source.problemOf(copy).isPresent()) {
                return false;
            }
        }
        return true;
    }

    private Outcome restore(BackupManifest backup, boolean salvages) throws IOException {
        boolean isOlderBase = BackupId.isBase(backup.id()) && !backup.id().equals(request.startId);
        long until =
                Math.max(
                        request.until.toEpochMilli(),
                        isOlderBase ? BackupId.millisOf(request.startId) : 0);
        return new Outcome(
                backup.id(),
                new Restore(source, backup, device, listener, request.deletions)
                        .run(
                                until,
                                isOlderBase ? request.startId : backup.id(),
                                corrupt,
                                salvages));
    }
}
