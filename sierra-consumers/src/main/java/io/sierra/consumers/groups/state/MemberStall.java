package io.sierra.consumers.groups.state;

/**
 * Records that a member of a consumer group has stopped acknowledging its events.
 *
 * @param client the client's name, or its address if it has no name
 */
public record MemberStall(String client, long sinceMillis) {}
