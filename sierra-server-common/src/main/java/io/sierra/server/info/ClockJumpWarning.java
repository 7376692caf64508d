package io.sierra.server.info;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Formats the warning that time-based retention is paused because a node's clock has jumped, until
 * an operator confirms the time with {@code ERETAIN CLOCK}.
 */
public final class ClockJumpWarning {
    private ClockJumpWarning() {}

    /** Joins the warnings for the clock jumps of all nodes; null if there are none. Blocks. */
    public static @Nullable String formatAll(Node local) {
        Map<Integer, Long> jumpMillis = local.storeStatus().clockJumpMillisByNode();
        Cluster cluster = local.cluster();
        int ownNode = cluster == null ? -1 : cluster.nodeIndex();
        StringJoiner messages = new StringJoiner(". ");
        jumpMillis.forEach((node, millis) ->
                messages.add(format(node == ownNode ? "this node" : "node " + node, millis)));
        return jumpMillis.isEmpty() ? null : messages.toString();
    }

    /**
     * Describes the cause and the remedy. Suggests no date, because the clock may be wrong.
     *
     * @param node such as {@code node 2} or {@code this node}
     * @param jumpMillis negative if the clock went back
     */
    public static String format(String node, long jumpMillis) {
        long hours = TimeUnit.MILLISECONDS.toHours(Math.abs(jumpMillis));
        String cause =
                jumpMillis < 0
                        ? "its clock went back by %d hours".formatted(hours)
                        : "its clock jumped by %d hours, or it was stopped for that long"
                                .formatted(hours);
        return ("IDLE and DAYS policies are paused on %s: %s. Check its clock, then send"
                        + " ERETAIN CLOCK <today's date in UTC> to %s")
                .formatted(node, cause, node);
    }
}
