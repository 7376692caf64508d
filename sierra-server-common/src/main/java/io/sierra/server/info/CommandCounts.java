package io.sierra.server.info;

import io.sierra.storage.concurrent.DurationCounts;

/**
 * The call statistics of one command.
 *
 * @param durations the latencies of the executed calls
 * @param failed the number of executed calls that returned an error
 * @param rejected the number of calls that were rejected before execution
 */
public record CommandCounts(DurationCounts durations, long failed, long rejected) {}
