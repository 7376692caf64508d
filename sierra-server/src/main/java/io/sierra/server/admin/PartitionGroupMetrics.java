package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.Labels;
import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.GroupSummary;
import io.sierra.consumers.groups.state.MemberStall;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.MemberTimeout;
import io.sierra.server.state.KnownPartitionEndsCheck;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exports Prometheus metrics, such as lag and member count, for the partition-based consumer groups
 * whose state this node stores. Never blocks on other nodes, so that an outage delays no scrape.
 */
final class PartitionGroupMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionGroupMetrics.class);

    private static final int MAX_STALLED_MEMBERS = 1000;

    /** The longest client name. An imported state may contain a longer one. */
    private static final int MAX_LABEL_LENGTH = 1024;

    private final Map<String, Number> lags = new TreeMap<>();
    private final Map<String, Number> members = new TreeMap<>();
    private final Map<String, Number> unreadable = new TreeMap<>();
    private final Map<String, Number> parked = new TreeMap<>();
    private final Map<String, Number> delayed = new TreeMap<>();
    private final Map<String, Number> retrying = new TreeMap<>();

    /** The stall time by group and client, using the maximum if members share a name. */
    private final Map<Labels, Double> stalls = new TreeMap<>();

    private final Map<Labels, Double> timeouts = new TreeMap<>();
    private final long nowMillis;

    private PartitionGroupMetrics(long nowMillis) {
        this.nowMillis = nowMillis;
    }

    static void addTo(MetricFamilyBuilder out, GroupManager groups, Node node) {
        boolean isLagKnown = KnownPartitionEndsCheck.areAllEndsKnown(node);
        PartitionGroupMetrics all = new PartitionGroupMetrics(groups.clock().millis());
        try {
            groups.admin().forEachLocal(all::add);
        } catch (IOException | RuntimeException e) {
            LOG.debug("omitting consumer group metrics: the groups cannot be read", e);
            return;
        }
        out.gauges(
                "group_lag_events",
                "Consumer lag: events that the consumer group has not acknowledged.",
                "group",
                isLagKnown ? all.lags : Map.of());
        out.gauges(
                "group_members",
                "Number of members (subscriptions) in the consumer group.",
                "group",
                all.members);
        out.gauges(
                "group_unreadable_partitions",
                "Number of partitions whose events wait because no member of the consumer group can"
                        + " read them.",
                "group",
                all.unreadable);
        out.gauges(
                "group_set_aside_streams",
                "Number of streams that the consumer group has parked because of a poison message.",
                "group",
                all.parked);
        out.gauges(
                "group_delayed_streams",
                "Number of streams that wait for the automatic retry of a rejected event.",
                "group",
                all.delayed);
        out.gauges(
                "group_retrying_streams",
                "Number of streams that wait for redelivery after EGROUP RETRY, EGROUP SKIP"
                        + " or a successful retry.",
                "group",
                all.retrying);
        out.gauges(
                "group_member_hang_seconds",
                "Time for which a stalled member has acknowledged none of its events. Present only"
                        + " for stalled members.",
                all.stalls);
        out.gauges(
                "group_member_timeout_timestamp_seconds",
                "Unix time of the latest member timeout in the consumer group. Present only after a"
                        + " timeout.",
                all.timeouts);
    }

    private void add(GroupSummary status, GroupProblemReport.Counts counts) {
        ConsumerGroup group = status.group();
        lags.put(status.name(), status.lag());
        members.put(status.name(), group.members().size());
        unreadable.put(status.name(), group.unreadablePartitions().size());
        parked.put(status.name(), counts.parked());
        delayed.put(status.name(), counts.delayed());
        retrying.put(status.name(), counts.retrying());
        for (MemberState member : group.members()) {
            MemberStall stall = member.stall();
            if (stall != null && stalls.size() < MAX_STALLED_MEMBERS) {
                stalls.merge(
                        labels(status, stall.client()),
                        Math.max(0, nowMillis - stall.sinceMillis()) / 1e3,
                        Math::max);
            }
        }
        MemberTimeout timeout = group.lastTimeout();
        if (timeout != null) {
            timeouts.put(labels(status, timeout.client()), timeout.atMillis() / 1e3);
        }
    }

    private static Labels labels(GroupSummary group, String client) {
        String member = client.substring(0, Math.min(client.length(), MAX_LABEL_LENGTH));
        return Labels.of("group", group.name(), "member", member);
    }
}
