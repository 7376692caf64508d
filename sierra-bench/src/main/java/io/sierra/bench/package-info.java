/**
 * JMH microbenchmarks of the server's request path: request decoding, metrics, index lookups and
 * stream reads. {@code bench/jmh.sh} runs them. Start with {@link RequestDecoderBenchmark}.
 */
@NullMarked
package io.sierra.bench;

import org.jspecify.annotations.NullMarked;
