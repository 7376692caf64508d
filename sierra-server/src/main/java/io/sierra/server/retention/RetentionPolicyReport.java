package io.sierra.server.retention;

import java.util.OptionalLong;

/**
 * A retention policy with its statistics, as {@code ERETAIN} lists it.
 *
 * @param gone the number of events that the policy has expired
 * @param oldestMillis the earliest timestamp among the first events of the policy's streams; empty
 *     if it has no streams
 */
public record RetentionPolicyReport(RetentionPolicy rule, long gone, OptionalLong oldestMillis) {}
