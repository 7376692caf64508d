package io.sierra.server.retention;

import java.util.OptionalLong;

/**
 * A retention policy and its statistics.
 *
 * @param gone the number of events that the policy has expired
 * @param oldestMillis the earliest timestamp among the first events of the policy's streams; empty
 *     if it has no streams
 */
public record RuleReport(Rule rule, long gone, OptionalLong oldestMillis) {}
