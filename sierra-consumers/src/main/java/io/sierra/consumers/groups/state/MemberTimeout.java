package io.sierra.consumers.groups.state;

/**
 * Records that a consumer group has removed an unresponsive member.
 *
 * @param client the client's name, or its address if it has no name
 */
public record MemberTimeout(String client, long atMillis) {}
