package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tracks which nodes run the old release, and checks the rules for record types that it cannot
 * read: no such record is acknowledged while any node, up or down, has the old release; once one is
 * acknowledged, the old release starts on no node; and the old release must start unless such a
 * record was requested while all nodes were upgraded.
 *
 * <p>A node counts as old from when the old server is ready until just before the new server
 * starts. This interval is never longer than the true one, so timing cannot cause a false
 * violation. Thread-safe.
 */
final class MixedVersionChecker {
    private final Set<VersionGatedRecordType> unknown;
    private final Set<Integer> oldNodes = new TreeSet<>();
    private final Map<VersionGatedRecordType, Long> acknowledged =
            new EnumMap<>(VersionGatedRecordType.class);
    private int inFlight;
    private boolean mayHaveUnknown;

    /** Starts with all nodes on a release that cannot read the {@code unknown} record types. */
    MixedVersionChecker(int nodes, Set<VersionGatedRecordType> unknown) {
        this.unknown = unknown;
        for (int node = 0; node < nodes; node++) {
            oldNodes.add(node);
        }
    }

    boolean oldReleaseKnows(VersionGatedRecordType kind) {
        return !unknown.contains(kind);
    }

    synchronized boolean isOld(int node) {
        return oldNodes.contains(node);
    }

    synchronized long acknowledged(VersionGatedRecordType kind) {
        return acknowledged.getOrDefault(kind, 0L);
    }

    synchronized void onSent(VersionGatedRecordType kind) {
        if (unknown.contains(kind)) {
            inFlight++;
            mayHaveUnknown |= oldNodes.isEmpty();
        }
    }

    /** Records the completion of a write that was sent to {@code node}. */
    synchronized void onEnd(VersionGatedRecordType kind, boolean isAcknowledged, int node) {
        if (unknown.contains(kind)) {
            inFlight--;
            require(
                    !isAcknowledged || oldNodes.isEmpty(),
                    "node %d takes %s, but the nodes %s have a release that does not know them",
                    node,
                    kind,
                    oldNodes);
        }
        if (isAcknowledged) {
            acknowledged.merge(kind, 1L, Long::sum);
        }
    }

    /** Records that a node is about to start with the current version. */
    synchronized void onUpgrade(int node) {
        oldNodes.remove(node);
        mayHaveUnknown |= oldNodes.isEmpty() && inFlight > 0;
    }

    synchronized void onOldStart(int node) {
        for (VersionGatedRecordType kind : unknown) {
            require(
                    acknowledged(kind) == 0,
                    "the old release starts on node %d, though the cluster has %s",
                    node,
                    kind);
        }
        oldNodes.add(node);
    }

    /** Checks that the old release had a valid reason to exit at startup with {@code output}. */
    synchronized void onOldStartupFailure(int node, String output) {
        require(
                mayHaveUnknown && output.contains("meta.json"),
                "node %d cannot go back to the old release, which said\n  %s",
                node,
                output);
    }
}
