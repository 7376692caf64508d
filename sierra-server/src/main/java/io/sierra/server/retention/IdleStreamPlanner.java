package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.NeededStreamFinder;
import io.sierra.consumers.groups.NeededStreamFinder.Events;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an {@code IDLE} policy may delete a stream of a partition that this node leads,
 * and builds the tombstone. The tombstone is that of {@code ETRIM ALL}, and is rejected if the
 * stream has received an event or a deadline meanwhile.
 */
final class IdleStreamPlanner {
    private static final ScanRange BACKWARDS =
            new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);

    private final Node node;
    private final NeededStreamFinder groups;
    private final StreamGroupManager streamGroups;

    /** The deletion of an idle stream, for which the consumer groups have yet to be checked. */
    record Deletion(int partitionId, Events events, PreparedTombstone tombstone) {}

    IdleStreamPlanner(GroupManager groups, StreamGroupManager streamGroups) {
        this.node = groups.node();
        this.groups = new NeededStreamFinder(groups);
        this.streamGroups = streamGroups;
    }

    /**
     * Returns the deletion of a listed stream, or null if the stream stays. Snapshots are deleted
     * with their stream, and their age counts only if that stream has no events left.
     *
     * @param agedEnd the sequence below which events have the policy's age
     */
    @Nullable Deletion plan(
            PolicySet rules, RetentionPolicy rule, ListedStream listed, long agedEnd)
            throws IOException {
        EventReader reader = node.reader();
        PartitionKey key = listed.partitionKey();
        long watermark = reader.watermark(listed.partitionId());
        if (!rules.appliesTo(rule, StreamIdWithPartitionKey.of(listed), node)
                || lastSequence(listed, watermark) >= agedEnd) {
            return null;
        }
        StreamId base = SnapshotStreamNaming.baseStreamOf(listed.streamId());
        if (base == null
                || !rule.equals(rules.of(base))
                || reader.streamVersion(base, key, watermark) < 0) {
            return deletionOf(rule, listed.streamId(), key, watermark);
        }
        return reader.firstVersion(base, key, watermark) < 0
                ? deletionOf(rule, base, key, watermark)
                : null;
    }

    private long lastSequence(ListedStream stream, long watermark) throws IOException {
        return FirstEventReader.readFromStream(
                        node.reader(),
                        stream.streamId(),
                        stream.partitionKey(),
                        BACKWARDS,
                        watermark,
                        EventView::partitionSequence)
                .orElse(Long.MAX_VALUE);
    }

    /** Returns null if the stream has a pending deadline, or has just been deleted. */
    private @Nullable Deletion deletionOf(
            RetentionPolicy rule, StreamId stream, PartitionKey key, long watermark)
            throws IOException {
        EventReader reader = node.reader();
        List<StreamCheck> checks = new ArrayList<>();
        if (Deadline.isAllowedOn(stream)) {
            StreamId records = Deadline.recordStreamOf(stream);
            long lastRecord = reader.streamVersion(records, key, watermark);
            if (lastRecord >= 0 && PendingDeadline.find(reader, records, key, watermark) != null) {
                return null;
            }
            checks.add(endsAt(records, lastRecord));
        }
        int partitionId = node.partitioning().partitionOf(key);
        NewTombstone trim =
                ExpiryTombstoneFactory.createTrimAll(
                        reader,
                        partitionId,
                        stream,
                        key,
                        watermark,
                        /* id= */ null,
                        /* user= */ null);
        if (trim == null) {
            return null;
        }
        checks.add(endsAt(stream, trim.lastVersion()));
        return new Deletion(
                partitionId,
                new Events(stream, key, trim.lastVersion()),
                PreparedTombstone.of(rule, trim).onlyIf(checks));
    }

    private static StreamCheck endsAt(StreamId stream, long lastVersion) {
        return new StreamCheck(
                stream,
                lastVersion < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(lastVersion),
                /* eventsBefore= */ 0);
    }

    /** Returns the streams that consumer groups need, each with a description of one group. */
    Map<Events, String> findNeeded(List<Deletion> deletions)
            throws IOException, RetentionException {
        Map<Events, String> needed = new HashMap<>();
        if (deletions.isEmpty()) {
            return needed;
        }
        try {
            groups.find(deletions.stream().map(Deletion::events).toList())
                    .forEach((events, name) ->
                            needed.put(events, "the group '" + TextExcerpt.of(name) + "'"));
        } catch (GroupException e) {
            throw new RetentionException("cannot read the consumer groups: " + e.getMessage());
        }
        for (Deletion deletion : deletions) {
            if (isNeededByStreamGroup(deletion)) {
                needed.put(deletion.events(), "a group of XREADGROUP");
            }
        }
        return needed;
    }

    private boolean isNeededByStreamGroup(Deletion deletion) throws IOException {
        Events events = deletion.events();
        long watermark = node.reader().watermark(deletion.partitionId());
        // This node is the leader, so a local read shows whether groups exist.
        return StreamGroupManager.hasRequestLog(
                        events.streamId(), events.key(), node.reader(), watermark)
                && streamGroups.trimLimitsOrKeepAll(events.streamId(), events.key()).first()
                        <= events.lastVersion();
    }
}
