/**
 * JMH microbenchmarks of the request path: decoding, metrics, index lookups and reads. {@code
 * bench/jmh.sh} runs them; start with {@code RequestDecoderBenchmark}.
 */
@NullMarked
package io.sierra.bench;

import org.jspecify.annotations.NullMarked;
