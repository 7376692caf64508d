/**
 * Command-line load generators that measure append latency, consumer group throughput and disk
 * usage for the benchmarks in {@code bench/}. Start with {@code LoadMain}.
 */
@NullMarked
package io.sierra.bench.load;

import org.jspecify.annotations.NullMarked;
