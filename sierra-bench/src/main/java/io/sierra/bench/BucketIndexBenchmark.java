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
 * Measures one lookup in a bucket's indexes, with the files in the page cache. The time should not
 * grow with the number of sealed segments.
 *
 * <p>{@code bench/jmh.sh BucketIndex}
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(2)
@SuppressWarnings("NullAway.Init") // JMH calls open() first
public class BucketIndexBenchmark {
    /** Number of sealed segments, each with 10,000 events. */
    @Param({"1", "10", "100", "1000"})
    public int segments;

    private PopulatedIndexFixture index;

    @Setup(Level.Trial)
    public void open() throws IOException {
        index = new PopulatedIndexFixture(segments);
    }

    @TearDown(Level.Trial)
    public void close() throws IOException {
        index.close();
    }

    @Benchmark
    public boolean findEvent() throws IOException {
        return index.findEvent();
    }

    /** Searches for an id that does not exist, as every append with a new id does. */
    @Benchmark
    public boolean findMissingEvent() throws IOException {
        return index.findMissingEvent();
    }

    /** Looks up a stream's version, as every append with an expected version does. */
    @Benchmark
    public long lastStreamVersion() throws IOException {
        return index.lastStreamVersion();
    }
}
