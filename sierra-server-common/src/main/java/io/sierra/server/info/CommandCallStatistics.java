package io.sierra.server.info;

import org.HdrHistogram.Histogram;

/**
 * The call statistics of one command.
 *
 * @param latencies the latencies of the executed calls, in nanoseconds
 * @param totalNanos the sum of these latencies
 * @param failed the number of executed calls that returned an error
 * @param rejected the number of calls that were rejected before execution
 */
public record CommandCallStatistics(
        Histogram latencies, long totalNanos, long failed, long rejected) {}
