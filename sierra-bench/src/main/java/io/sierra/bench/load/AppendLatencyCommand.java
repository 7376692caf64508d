package io.sierra.bench.load;

import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Appends at a fixed rate, and measures the latency of the replies. */
@Command(name = "latency", description = "Append latency in microseconds: p50 p99 p99.9.")
final class AppendLatencyCommand implements Callable<Integer> {
    private static final double WARM_UP = 0.2;
    private static final String PAYLOAD_FILLER = "x".repeat(112);

    @Option(names = "--port", required = true)
    int port;

    @Option(names = "--rate", required = true, description = "Appends per second.")
    int rate;

    @Option(names = "--seconds", defaultValue = "10")
    int seconds;

    @Option(names = "--streams", defaultValue = "1", description = "Number of streams.")
    int streams;

    @Override
    public Integer call() throws Exception {
        int count = rate * seconds;
        long[] measured = Arrays.copyOfRange(append(count), (int) (count * WARM_UP), count);
        Arrays.sort(measured);
        System.out.printf("%d appends/s: reply %s%n", rate, percentiles(measured));
        return 0;
    }

    private long[] append(int count) throws Exception {
        long[] replies = new long[count];
        long[] sent = new long[count];
        try (RespSocket socket = new RespSocket(port)) {
            Thread reader =
                    Thread.ofPlatform()
                            .start(() -> {
                                try {
                                    for (int i = 0; i < count; i++) {
                                        socket.nextReply();
                                        replies[i] = System.nanoTime() - sent[i];
                                    }
                                } catch (IOException e) {
                                    throw new IllegalStateException("appends failed", e);
                                }
                            });
            long interval = 1_000_000_000L / rate;
            long next = System.nanoTime() + interval;
            for (int i = 0; i < count; i++, next += interval) {
                long left = next - System.nanoTime();
                if (left > 0) {
                    LockSupport.parkNanos(left);
                }
                // The sender never waits for replies, so a slow server cannot delay it.
                long now = System.nanoTime();
                sent[i] = now;
                String payload = "%016d".formatted(now) + PAYLOAD_FILLER;
                socket.put("EAPPEND", "latency-" + i % streams, "E", "PAYLOAD", payload);
                socket.flush();
            }
            reader.join();
        }
        return replies;
    }

    private static String percentiles(long[] sorted) {
        return "%.0f %.0f %.0f".formatted(at(sorted, 0.5), at(sorted, 0.99), at(sorted, 0.999));
    }

    private static double at(long[] sorted, double part) {
        return sorted[(int) Math.min(sorted.length - 1L, (long) (sorted.length * part))] / 1e3;
    }
}
