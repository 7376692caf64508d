package io.sierra.server.info;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.Node;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.resources.ReplicaCopyProgress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * The progress of a node that copies partition replicas from other nodes, for example after a
 * resize or a disk replacement.
 *
 * @param state {@code running}, {@code queued}, {@code waiting}, or one of {@link #BLOCKED_STATES}
 * @param remainingSeconds an estimate; -1 if there is none
 * @param reason why the copy is not running, and the remedy; empty while it runs
 */
public record ReplicaCopyStatus(
        @JsonProperty("state") String state,
        @JsonProperty("remainingEntries") long remainingEntries,
        @JsonProperty("bytesPerSecond") long bytesPerSecond,
        @JsonProperty("remainingSeconds") long remainingSeconds,
        @JsonProperty("reason") String reason) {
    private static final String DISK_FULL = "disk_full";
    private static final String COLD_STORAGE_FAILING = "cold_storage_failing";
    private static final String NO_PROGRESS = "no_progress";

    /** The states that need an operator if they last. */
    public static final List<String> BLOCKED_STATES =
            List.of(DISK_FULL, COLD_STORAGE_FAILING, NO_PROGRESS);

    private static final String PREFIX = "cluster_copy_";
    private static final long UNKNOWN = -1;

    /** Returns the status of the node's copy, or empty if the node has nothing to copy. */
    public static Optional<ReplicaCopyStatus> of(Node node, ClusterStatus cluster) {
        ReplicaCopyProgress.Reading reading = node.storeStatus().replicaCopyProgress();
        List<Partition> joining =
                cluster.partitions().stream()
                        .filter(partition -> partition.wanted().contains(cluster.nodeIndex()))
                        .filter(partition -> !partition.voters().contains(cluster.nodeIndex()))
                        .toList();
        long entries =
                joining.stream()
                        .mapToLong(it -> Math.max(0, it.committedIndex() - it.lastIndex()))
                        .sum();
        Long lagAsVoter = ClusterNodes.get(cluster, cluster.nodeIndex()).lag();
        if (lagAsVoter != null && reading.isActive()) {
            entries += lagAsVoter;
        }
        CloneProgress clone = Objects.requireNonNull(node.cluster()).cloneProgress();
        if (clone != null) {
            return Optional.of(cloning(entries, clone));
        }
        if (entries == 0) {
            return Optional.empty();
        }
        boolean lacksReplicas =
                joining.stream().anyMatch(it -> it.voters().size() < cluster.replicationFactor());
        // The leaders may send nothing to a node without space, which then never declines a write.
        ArchiveStatus archive = node.storeStatus().archiveStatus();
        if (node.storeStatus().isDiskFull()) {
            return Optional.of(withoutSpace(entries, "full", archive));
        }
        if (!lacksReplicas && isPassedOver(cluster)) {
            return Optional.of(
                    withoutSpace(
                            entries,
                            "over %d%% full".formatted(Handshake.Room.MAX_USED_PERCENT),
                            archive));
        }
        return Optional.of(
                switch (reading.decision()) {
                    case FULL -> withoutSpace(entries, "full", archive);
                    case WAIT ->
                            waiting(
                                    entries,
                                    reading,
                                    node.storeStatus().compressionStatus().problem());
                    case WRITE ->
                            reading.isActive()
                                    ? progressing("running", entries, reading, "")
                                    : idle(entries, lacksReplicas);
                });
    }

    /** Returns true if partitions stay on their current nodes, because this disk is nearly full. */
    private static boolean isPassedOver(ClusterStatus cluster) {
        return new ClusterHealth(cluster)
                .targetNodesLowOnDiskSpace().stream()
                        .anyMatch(member -> member.index() == cluster.nodeIndex());
    }

    /** A clone counts bytes, so the remaining entries are an estimate. */
    private static ReplicaCopyStatus cloning(long allEntries, CloneProgress clone) {
        double remainingShare =
                clone.totalBytes() == 0 ? 1 : (double) clone.remainingBytes() / clone.totalBytes();
        long entries = (long) Math.ceil(allEntries * remainingShare);
        if (!clone.obstacle().isEmpty()) {
            return stopped(NO_PROGRESS, entries, clone.obstacle());
        }
        long seconds =
                clone.bytesPerSecond() > 0
                        ? (long) Math.ceil(clone.remainingBytes() / clone.bytesPerSecond())
                        : UNKNOWN;
        return new ReplicaCopyStatus(
                "running", entries, Math.round(clone.bytesPerSecond()), seconds, "");
    }

    private static ReplicaCopyStatus progressing(
            String state, long entries, ReplicaCopyProgress.Reading reading, String reason) {
        long seconds =
                reading.entriesPerSecond() > 0
                        ? (long) Math.ceil(entries / reading.entriesPerSecond())
                        : UNKNOWN;
        return new ReplicaCopyStatus(
                state, entries, Math.round(reading.bytesPerSecond()), seconds, reason);
    }

    private static ReplicaCopyStatus waiting(
            long entries, ReplicaCopyProgress.Reading reading, String compressionProblem) {
        String reason = "the copy waits for compression or cold storage to free disk space";
        return compressionProblem.isEmpty() || reading.entriesPerSecond() > 0
                ? progressing("waiting", entries, reading, reason)
                : stopped(NO_PROGRESS, entries, reason + ": " + compressionProblem);
    }

    private static ReplicaCopyStatus withoutSpace(
            long entries, String howFull, ArchiveStatus archive) {
        String reason =
                "the copy cannot finish, because the disk is %s: enlarge the volume"
                        .formatted(howFull);
        if (!archive.problem().isEmpty()) {
            return stopped(
                    COLD_STORAGE_FAILING,
                    entries,
                    reason + ", or correct this problem of cold storage: " + archive.problem());
        }
        return stopped(
                DISK_FULL,
                entries,
                archive.directory().isEmpty() ? reason + ", or set archive.directory" : reason);
    }

    /** Leaders copy a few buckets at a time, so a node may wait long while partitions move. */
    private static ReplicaCopyStatus idle(long entries, boolean lacksReplicas) {
        return lacksReplicas
                ? stopped(
                        NO_PROGRESS,
                        entries,
                        "no leader is sending entries: if this lasts, check the leaders' cold"
                                + " storage and logs")
                : stopped("queued", entries, "the copy waits for its turn at the leaders");
    }

    private static ReplicaCopyStatus stopped(String state, long entries, String reason) {
        return new ReplicaCopyStatus(state, entries, /* bytesPerSecond= */ 0, UNKNOWN, reason);
    }

    /** Passes on the name and value of each {@code INFO} field. */
    public void writeFields(BiConsumer<String, String> out) {
        out.accept(PREFIX + "state", state);
        out.accept(PREFIX + "remaining_entries", Long.toString(remainingEntries));
        out.accept(PREFIX + "bytes_per_second", Long.toString(bytesPerSecond));
        out.accept(PREFIX + "remaining_seconds", Long.toString(remainingSeconds));
        out.accept(PREFIX + "reason", reason);
    }

    /** Parses an {@code INFO} reply; returns empty if the node reports no copy. */
    public static Optional<ReplicaCopyStatus> parse(String info) {
        Map<String, String> fields =
                info.lines()
                        .filter(line -> line.startsWith(PREFIX) && line.contains(":"))
                        .map(line -> line.substring(PREFIX.length()).split(":", 2))
                        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        return Optional.ofNullable(fields.get("state"))
                .map(state ->
                        new ReplicaCopyStatus(
                                state,
                                Long.parseLong(fields.getOrDefault("remaining_entries", "0")),
                                Long.parseLong(fields.getOrDefault("bytes_per_second", "0")),
                                Long.parseLong(fields.getOrDefault("remaining_seconds", "-1")),
                                fields.getOrDefault("reason", "")));
    }

    /** Describes the copy for {@code cluster status}. */
    public String describe(int node) {
        String progress =
                remainingSeconds == UNKNOWN
                        ? ""
                        : ": %.1f MB/s, about %s left"
                                .formatted(bytesPerSecond / 1e6, remainingTime());
        return "node %d has %d log entries to copy%s".formatted(node, remainingEntries, progress)
                + (reason.isEmpty() ? "" : System.lineSeparator() + "  " + reason);
    }

    private String remainingTime() {
        Duration time = Duration.ofSeconds(remainingSeconds);
        if (time.toHours() > 0) {
            return "%d h %d min".formatted(time.toHours(), time.toMinutesPart());
        }
        return time.toMinutes() > 1 ? time.toMinutes() + " min" : remainingSeconds + " s";
    }
}
