package io.sierra.consumers.groups.state;

/**
 * A consumer group's state together with its lag: the number of events that it has not
 * acknowledged, including those that its filter excludes.
 */
public record GroupSummary(String name, ConsumerGroup group, long lag) {
    public int partitionCountOf(MemberState member) {
        return group.partitionsOf(member.id()).size();
    }
}
