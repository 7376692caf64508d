package io.sierra.bench;

import io.sierra.server.info.EventLoopMetrics;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.state.StateMemoryBudget;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the cost of recording one command's metrics: its bytes, latency and reply.
 *
 * <p>{@code bench/jmh.sh Counting}
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(2)
public class MetricsCountingBenchmark {
    private static final int REQUEST_BYTES = 230;
    private static final int REPLY_BYTES = 180;

    private final EventLoopMetrics metrics =
            new ServerMetrics(
                            List.of("eappend"),
                            1,
                            new StateMemoryBudget(/* memoryBytes= */ 0),
                            /* subscriptions= */ () -> 0)
                    .eventLoopMetrics(0);

    @Benchmark
    public void count() {
        long start = System.nanoTime();
        metrics.onBytesReceived(REQUEST_BYTES);
        metrics.onCommandFinished(0, System.nanoTime() - start, /* failed= */ false);
        metrics.onBytesSent(REPLY_BYTES);
    }
}
