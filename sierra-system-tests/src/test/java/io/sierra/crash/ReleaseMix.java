package io.sierra.crash;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Which nodes have the old release, and what follows for records that it does not know:
 *
 * <ul>
 *   <li>none is acknowledged while a node has the old release, whether it is up or down;
 *   <li>after the first one, the old release does not start on any node;
 *   <li>it starts as long as none was asked for at a time when all nodes had this version.
 * </ul>
 *
 * <p>A node counts as old from when that program is ready until just before the new one is started.
 * That is never longer than it really is, so no timing can make a right reply look wrong. Any
 * thread.
 */
final class ReleaseMix {
    private final Set<NewRecord> unknown;
    private final Set<Integer> oldNodes = new TreeSet<>();
    private final Map<NewRecord, Long> acknowledged = new EnumMap<>(NewRecord.class);
    private int underWay;
    private boolean mayHaveUnknown;

    /** Begins with nodes that all have a release which does not know these kinds. */
    ReleaseMix(int nodes, Set<NewRecord> unknown) {
        this.unknown = unknown;
        for (int node = 0; node < nodes; node++) {
            oldNodes.add(node);
        }
    }

    boolean oldReleaseKnows(NewRecord kind) {
        return !unknown.contains(kind);
    }

    synchronized boolean isOld(int node) {
        return oldNodes.contains(node);
    }

    synchronized long acknowledged(NewRecord kind) {
        return acknowledged.getOrDefault(kind, 0L);
    }

    /** Notes a command before it is sent. */
    synchronized void onSent(NewRecord kind) {
        if (unknown.contains(kind)) {
            underWay++;
            mayHaveUnknown |= oldNodes.isEmpty();
        }
    }

    /** Notes the end of a command that was sent to this node. */
    synchronized void onEnd(NewRecord kind, boolean isAcknowledged, int node) {
        if (unknown.contains(kind)) {
            underWay--;
            Violation.unless(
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

    /** Notes a node whose next start is one of this version. */
    synchronized void onUpgrade(int node) {
        oldNodes.remove(node);
        mayHaveUnknown |= oldNodes.isEmpty() && underWay > 0;
    }

    /** Notes a node on which the old release has started. */
    synchronized void onOldStart(int node) {
        for (NewRecord kind : unknown) {
            Violation.unless(
                    acknowledged(kind) == 0,
                    "the old release starts on node %d, though the cluster has %s",
                    node,
                    kind);
        }
        oldNodes.add(node);
    }

    /** Notes a node on which the old release has ended with this output instead of starting. */
    synchronized void onOldRefusal(int node, String output) {
        Violation.unless(
                mayHaveUnknown && output.contains("meta.json"),
                "node %d cannot go back to the old release, which said\n  %s",
                node,
                output);
    }
}
