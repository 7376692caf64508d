package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.GroupDeliveryPosition;
import io.sierra.consumers.streamgroups.LoadedConsumerGroups;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.StreamGroup.Consumer;
import io.sierra.consumers.streamgroups.UnackedEntry;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;

/** Writes the consumer group parts of {@code XINFO} replies, with exactly Redis's fields. */
final class GroupInfoWriter {
    private GroupInfoWriter() {}

    /** Returns Redis's error for a group that is missing from an existing stream. */
    static CommandRejectedException noSuchGroup(StreamId stream, String group) {
        return new CommandRejectedException(
                "NOGROUP No such consumer group '%s' for key name '%s'"
                        .formatted(TextExcerpt.of(group), stream));
    }

    /** Writes the reply to {@code XINFO GROUPS}. */
    static void groups(LoadedConsumerGroups groups, RespWriter out) throws IOException {
        groups.all().keySet().forEach(new ReplySizeLimit(groups, "delete unused groups")::addRow);
        out.writeArrayHeader(groups.all().size());
        for (Map.Entry<String, StreamGroup> named : groups.all().entrySet()) {
            StreamGroup group = named.getValue();
            out.writeMapHeader(6);
            out.writeField("name", named.getKey());
            out.writeField("consumers", group.consumers().size());
            out.writeField("pending", group.pending().size());
            position(groups, group, out);
        }
    }

    /** Writes the reply to {@code XINFO CONSUMERS}. */
    static void consumers(LoadedConsumerGroups groups, String name, RespWriter out) {
        StreamGroup group = groups.group(name);
        if (group == null) {
            throw noSuchGroup(groups.stream().id(), name);
        }
        group.consumers()
                .keySet()
                .forEach(new ReplySizeLimit(groups, "delete unused consumers")::addRow);
        long nowMillis = groups.clock().millis();
        out.writeArrayHeader(group.consumers().size());
        for (Consumer consumer : group.consumers().values()) {
            long active = consumer.activeMillis();
            out.writeMapHeader(4);
            out.writeField("name", consumer.name());
            out.writeField("pending", group.pending().entriesOf(consumer.name()).size());
            out.writeField("idle", Math.max(0, nowMillis - groups.lastSeenMillis(name, consumer)));
            out.writeField(
                    "inactive",
                    active == Consumer.NEVER ? active : Math.max(0, nowMillis - active));
        }
    }

    /** Writes the groups of {@code XINFO STREAM FULL}, each list limited to {@code count}. */
    static void inFull(LoadedConsumerGroups groups, long count, RespWriter out) throws IOException {
        ReplySizeLimit limit =
                new ReplySizeLimit(groups, "use a smaller COUNT, or XINFO GROUPS and XPENDING");
        out.writeArrayHeader(groups.all().size());
        for (Map.Entry<String, StreamGroup> named : groups.all().entrySet()) {
            StreamGroup group = named.getValue();
            NavigableMap<Long, UnackedEntry> all = group.pending().all();
            long owned =
                    group.consumers().keySet().stream()
                            .mapToLong(name -> group.pending().entriesOf(name).size())
                            .sum();
            limit.addRow(named.getKey());
            out.writeMapHeader(8);
            out.writeField("name", named.getKey());
            position(groups, group, out);
            out.writeField("pel-count", all.size());
            out.writeField("nacked-count", all.size() - owned);
            pending(all, count, /* withConsumers= */ true, limit, out);
            out.writeBulkString("consumers");
            out.writeArrayHeader(group.consumers().size());
            for (Consumer consumer : group.consumers().values()) {
                NavigableMap<Long, UnackedEntry> own = group.pending().entriesOf(consumer.name());
                limit.addRow(consumer.name());
                out.writeMapHeader(5);
                out.writeField("name", consumer.name());
                out.writeField("seen-time", groups.lastSeenMillis(named.getKey(), consumer));
                out.writeField("active-time", consumer.activeMillis());
                out.writeField("pel-count", own.size());
                pending(own, count, /* withConsumers= */ false, limit, out);
            }
        }
    }

    /** Writes {@code last-delivered-id}, {@code entries-read} and {@code lag}. */
    private static void position(LoadedConsumerGroups groups, StreamGroup group, RespWriter out)
            throws IOException {
        GroupDeliveryPosition position = group.position();
        long lag = groups.lagOf(group);
        out.writeField("last-delivered-id", position.last().id());
        out.writeBulkString("entries-read");
        if (position.entriesRead() == GroupDeliveryPosition.UNKNOWN) {
            out.writeNull();
        } else {
            out.writeInteger(position.entriesRead());
            if (position.next() > 0) { // as in Redis, ENTRIESREAD applies only after an entry
                lag = Math.clamp(groups.stream().nextVersion() - position.entriesRead(), 0, lag);
            }
        }
        out.writeField("lag", lag);
    }

    private static void pending(
            NavigableMap<Long, UnackedEntry> list,
            long count,
            boolean withConsumers,
            ReplySizeLimit limit,
            RespWriter out) {
        List<UnackedEntry> shown = list.values().stream().limit(count).toList();
        out.writeBulkString("pending");
        out.writeArrayHeader(shown.size());
        for (UnackedEntry pending : shown) {
            String consumer =
                    withConsumers ? Objects.requireNonNullElse(pending.consumer(), "") : "";
            limit.addRow(consumer);
            out.writeArrayHeader(withConsumers ? 4 : 3);
            out.writeBulkString(pending.entry().id());
            if (withConsumers) {
                out.writeBulkString(consumer);
            }
            out.writeInteger(pending.consumer() == null ? 0 : pending.sinceMillis());
            out.writeInteger(pending.deliveries());
        }
    }
}
