package io.sierra.bench;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures reads of a stream that spans all segments of a bucket, including index lookups, with the
 * files in the page cache. The time should not grow with the number of segments.
 *
 * <p>{@code bench/jmh.sh StoreRead}
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(2)
@SuppressWarnings("NullAway.Init") // JMH calls open() first
public class StoreReadBenchmark {
    /** Number of sealed segments. */
    @Param({"1", "10", "100", "1000"})
    public int segments;

    private PopulatedStoreFixture store;

    @Setup(Level.Trial)
    public void open() throws IOException {
        store = new PopulatedStoreFixture(segments);
    }

    @TearDown(Level.Trial)
    public void close() throws IOException {
        store.close();
    }

    /** Reads the version of a stream, as for ESVER. */
    @Benchmark
    public long streamVersion() throws IOException {
        return store.streamVersion();
    }

    /** Reads a stream's first hundred events, as for the first page of ESCAN. */
    @Benchmark
    public long firstPage() throws IOException {
        return store.firstPage();
    }
}
