package io.sierra.consumers.groups.state;

/**
 * A consumer group's filter version, number of live members and retry settings. A consumer can read
 * them without polling, which could change the group.
 */
public record GroupSettings(
        long filterVersion, int liveMembers, int maxDeliveries, long backoffMillis) {}
