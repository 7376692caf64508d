package io.sierra.server.groups.internal;

import io.sierra.server.groups.Group.Member;

/** A group's state and lag: its unacknowledged events, including those that it filters out. */
public record GroupSummary(String name, ConsumerGroup group, long lag) {
    /** Returns the number of a member's partitions. */
    public int countOf(Member member) {
        return group.partitionsOf(member.id()).size();
    }
}
