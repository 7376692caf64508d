package io.sierra.cluster.routing;

import io.sierra.protocol.command.Command;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;

/**
 * An append on its way to a partition's leader, with its position (step) in the ordered series of
 * appends that its node sends there ({@link OrderedAppendSeries}). The position lets the leader
 * preserve the order of appends across retries.
 */
public abstract class RoutedAppend extends AppendRequest {
    private final OrderedAppendSeries series;
    private final long step;

    protected RoutedAppend(
            Command.Write command, OrderedAppendSeries series, long step, AppendSink sink) {
        super(command.partitionKey(), command.events(), command.checks(), sink);
        this.series = series;
        this.step = step;
    }

    /**
     * Returns true if an earlier append of the request's series may be sent again. The leader must
     * not validate such a request, which would overtake the earlier append (rule C7).
     */
    public static boolean isBehindPendingRetry(AppendRequest request) {
        return request instanceof RoutedAppend routed && routed.series.hasEndedBefore(routed.step);
    }

    public final long seriesId() {
        return series.seriesId();
    }

    protected final long step() {
        return step;
    }

    /** Records that this append may be sent again. */
    public final void endSeries() {
        series.endAt(step);
    }
}
