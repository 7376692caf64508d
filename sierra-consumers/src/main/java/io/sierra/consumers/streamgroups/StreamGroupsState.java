package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.StreamGroup.Consumer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of all consumer groups of a stream, from which a node can start to replay their
 * request log. It is the payload of a {@code Snapshot} event, encoded by {@link
 * GroupRequestLogEncoder}.
 *
 * <pre>
 * byte    format, {@value #FORMAT}
 * number  end
 * number  of groups; for each, by name:
 *   name, position, numbers: epoch, dropped, sweptHour
 *   number  of consumers; for each, by name:
 *     name, numbers: seenMillis, activeMillis
 *   number  of pending entries; for each, by version:
 *     entry
 *     number  index of its consumer; -1 if it has none
 *     number  sinceMillis, as a delta from the group's previous entry
 *     number  deliveries
 *     flag    isSetAside
 * number  digest: CRC-32C of all bytes before it
 * </pre>
 *
 * @param end the exclusive log version that the snapshot covers; other nodes' events may lie
 *     between this version and the snapshot event
 */
record StreamGroupsState(long end, GroupStateMachine lists) {
    private static final int FORMAT = 1;
    private static final int NO_CONSUMER = -1;

    byte[] encode() {
        GroupRequestLogEncoder out = fields();
        return out.number(digestOf(out)).toBytes();
    }

    /** Returns a checksum that is equal for equal states at the same log version. */
    long digest() {
        return digestOf(fields());
    }

    private static long digestOf(GroupRequestLogEncoder fields) {
        CRC32C digest = new CRC32C();
        digest.update(fields.toBytes());
        return digest.getValue();
    }

    private GroupRequestLogEncoder fields() {
        GroupRequestLogEncoder out =
                new GroupRequestLogEncoder(FORMAT).number(end).number(lists.groups().size());
        lists.groups().forEach((name, group) -> write(group, out.name(name)));
        return out;
    }

    private static void write(StreamGroup group, GroupRequestLogEncoder out) {
        out.position(group.position()).number(group.epoch()).number(group.dropped());
        out.number(group.sweptHour()).number(group.consumers().size());
        Map<String, Integer> indexes = new HashMap<>();
        for (Consumer consumer : group.consumers().values()) {
            indexes.put(consumer.name(), indexes.size());
            out.name(consumer.name()).number(consumer.seenMillis()).number(consumer.activeMillis());
        }
        out.number(group.pending().size());
        long sinceMillis = 0;
        for (UnackedEntry pending : group.pending().all().values()) {
            out.entry(pending.entry())
                    .number(indexes.getOrDefault(pending.consumer(), NO_CONSUMER));
            out.number(pending.sinceMillis() - sinceMillis);
            out.number(pending.deliveries()).flag(pending.isSetAside());
            sinceMillis = pending.sinceMillis();
        }
    }

    /**
     * Decodes a payload, and announces the size of the state to {@code reserve} as it grows.
     * Returns null if the payload is malformed, and throws if a newer release wrote it.
     */
    static @Nullable StreamGroupsState decode(byte[] payload, LongConsumer reserve)
            throws IOException {
        try {
            GroupRequestLogDecoder in = new GroupRequestLogDecoder(payload, FORMAT);
            StreamGroupsState snapshot =
                    new StreamGroupsState(in.number(), new GroupStateMachine());
            for (int left = in.count(); left > 0; left--) {
                String name = in.name();
                long before = snapshot.lists.sizeBytes() + GroupHeapEstimator.ofGroup(name);
                snapshot.lists.add(name, readGroup(in, bytes -> reserve.accept(before + bytes)));
            }
            return in.number() == snapshot.digest() && in.atEnd() ? snapshot : null;
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    private static StreamGroup readGroup(GroupRequestLogDecoder in, LongConsumer reserve) {
        StreamGroup group = new StreamGroup(in.position(), in.number(), in.number(), in.number());
        List<String> names = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            Consumer consumer = new Consumer(in.name(), in.number(), in.number());
            group.put(consumer);
            reserve.accept(group.contentBytes());
            names.add(consumer.name());
        }
        int count = in.count();
        reserve.accept(group.contentBytes() + (count * GroupHeapEstimator.PENDING_BYTES));
        long sinceMillis = 0;
        for (int left = count; left > 0; left--) {
            TrackedEntry entry = in.entry();
            long index = in.number();
            GroupRequestLogDecoder.require(index >= NO_CONSUMER && index < names.size());
            String consumer = index == NO_CONSUMER ? null : names.get((int) index);
            sinceMillis += in.number();
            group.pending()
                    .put(new UnackedEntry(entry, consumer, sinceMillis, in.number(), in.flag()));
        }
        return group;
    }
}
