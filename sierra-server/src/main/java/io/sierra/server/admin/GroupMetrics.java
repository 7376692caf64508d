package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.Labels;
import io.sierra.server.groups.Group.Hang;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.Group.Timeout;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.Groups.Status;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exports metrics for the EPSUB consumer groups whose state this node stores. Never blocks on other
 * nodes, because the same thread answers health checks.
 */
final class GroupMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMetrics.class);

    private GroupMetrics() {}

    static void addTo(MetricFamilyBuilder out, Groups groups) {
        List<Status> all;
        try {
            all = groups.listNearby();
        } catch (IOException | RuntimeException e) {
            LOG.debug("omitting consumer group metrics: the groups cannot be read", e);
            return;
        }
        out.gauges(
                "group_lag_events",
                "Consumer lag: events that the consumer group has not acknowledged.",
                "group",
                each(all, Status::lag));
        out.gauges(
                "group_members",
                "Number of members (subscriptions) in the consumer group.",
                "group",
                each(all, entry -> entry.group().members().size()));
        out.gauges(
                "group_unreadable_partitions",
                "Number of partitions whose events wait because no member of the consumer group can"
                        + " read them.",
                "group",
                each(all, entry -> entry.group().unreadable().size()));
        out.gauges(
                "group_set_aside_streams",
                "Number of streams that the consumer group has parked because of a poison message.",
                "group",
                each(all, entry -> entry.group().waiting().size()));
        out.gauges(
                "group_member_hang_seconds",
                "Time for which a stalled member has acknowledged none of its events. Present only"
                        + " for stalled members.",
                hangs(all));
        out.gauges(
                "group_member_timeout_timestamp_seconds",
                "Unix time of the latest member timeout in the consumer group. Present only after a"
                        + " timeout.",
                timeouts(all));
    }

    private static Map<String, Number> each(List<Status> all, Function<Status, Number> value) {
        Map<String, Number> values = new TreeMap<>();
        all.forEach(group -> values.put(group.name(), value.apply(group)));
        return values;
    }

    /** Returns the stall time by group and client, using the maximum if members share a name. */
    private static Map<Labels, Double> hangs(List<Status> all) {
        Map<Labels, Double> seconds = new TreeMap<>();
        long now = System.currentTimeMillis();
        for (Status status : all) {
            for (Member member : status.group().members()) {
                Hang hang = member.hang();
                if (hang != null) {
                    seconds.merge(
                            labels(status, hang.client()),
                            Math.max(0, now - hang.sinceMillis()) / 1e3,
                            Math::max);
                }
            }
        }
        return seconds;
    }

    private static Map<Labels, Double> timeouts(List<Status> all) {
        Map<Labels, Double> seconds = new TreeMap<>();
        for (Status status : all) {
            Timeout timeout = status.group().lastTimeout();
            if (timeout != null) {
                seconds.put(labels(status, timeout.client()), timeout.atMillis() / 1e3);
            }
        }
        return seconds;
    }

    private static Labels labels(Status group, String client) {
        return Labels.of("group", group.name(), "member", client);
    }
}
