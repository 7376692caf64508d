package io.sierra.server.groups;

import io.sierra.cluster.Node;
import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.internal.ConsumerLag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Finds the members that have passed only a few filtered-out events, which would otherwise remain
 * in an idle group's lag. Passing the records of system streams does not count, because storing a
 * checkpoint appends such a record. Confined to the group's thread.
 */
final class IdleProgressDetector {
    private Map<UUID, Map<Integer, Long>> examined = Map.of();

    /** Returns the members whose positions would lower the lag if they were stored. May block. */
    List<GroupMember> find(List<GroupMember> members, ConsumerGroup group, Node node) {
        ConsumerLag lags =
                new ConsumerLag(node.reader(), node.reader().watermarks(node.partitioning()));
        Map<UUID, Map<Integer, Long>> current = new HashMap<>();
        List<GroupMember> found = new ArrayList<>();
        for (GroupMember member : members) {
            Map<Integer, Long> positions = member.positions(group.generation());
            current.put(member.id(), positions);
            if (!positions.equals(examined.get(member.id()))
                    && positions.entrySet().stream()
                            .anyMatch(at -> {
                                long stored = group.partitions().get(at.getKey()).next();
                                return at.getValue() > stored
                                        && lags.of(at.getKey(), stored)
                                                > lags.of(at.getKey(), at.getValue());
                            })) {
                found.add(member);
            }
        }
        examined = current;
        return found;
    }
}
