package io.sierra.server.groups;

import io.sierra.server.groups.internal.ConsumerGroup;

/**
 * Converts between the model of a group and its public snapshot, which omits delays and reasons.
 */
final class GroupConverter {
    private GroupConverter() {}

    static Group toSnapshot(ConsumerGroup group) {
        return new Group(
                group.filter(),
                group.generation(),
                group.members(),
                group.partitions().stream().map(Group.Share::of).toList(),
                group.lastTimeout(),
                group.maxDeliveries());
    }

    static ConsumerGroup toModel(Group group) {
        return new ConsumerGroup(
                group.filter(),
                group.generation(),
                group.members(),
                group.partitions().stream().map(Group.Share::toModel).toList(),
                group.lastTimeout(),
                group.maxDeliveries());
    }
}
