package io.sierra.server.groups.internal;

/** What a worker can learn about its group without a poll, which could change the group. */
public record GroupSettings(
        long filterVersion, int liveMembers, int maxDeliveries, long backoffMillis) {}
