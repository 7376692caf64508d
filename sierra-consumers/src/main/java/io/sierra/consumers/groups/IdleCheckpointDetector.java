package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.monitoring.ConsumerLagCalculator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Decides which members of an idle consumer group should store their checkpoints anyway. Such a
 * member has only skipped a few events that the group's filter excludes, and these would otherwise
 * keep counting as lag. Events of system streams do not count, because storing a checkpoint appends
 * one. Confined to the group's thread.
 */
final class IdleCheckpointDetector {
    private Map<UUID, Map<Integer, Long>> examined = Map.of();

    /** Returns the members whose positions would lower the lag if they were stored. May block. */
    List<GroupMember> find(List<GroupMember> members, ConsumerGroup group, Node node) {
        ConsumerLagCalculator lags =
                ConsumerLagCalculator.forAnyStart(
                        node.reader(), node.reader().watermarks(node.partitioning()));
        Map<UUID, Map<Integer, Long>> current = new HashMap<>();
        List<GroupMember> found = new ArrayList<>();
        for (GroupMember member : members) {
            Map<Integer, Long> positions = member.checkpoints(group.generation());
            current.put(member.id(), positions);
            if (!positions.equals(examined.get(member.id()))
                    && positions.entrySet().stream()
                            .anyMatch(at -> {
                                long stored = group.partitions().get(at.getKey()).next();
                                return at.getValue() > stored
                                        && lags.lagOf(at.getKey(), stored)
                                                > lags.lagOf(at.getKey(), at.getValue());
                            })) {
                found.add(member);
            }
        }
        examined = current;
        return found;
    }
}
