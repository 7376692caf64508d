package io.sierra.consumers.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.SequenceJumps;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConsumerLagCalculatorTest {
    private long scans;

    @ParameterizedTest
    @CsvSource({"0, 0, 100", "4, 0, 4", "0, 1, 3"})
    void allConsumersAndPartitions_shareOneBudget(
            int eventMegabytes, int scanSeconds, long expectedScans) {
        long[] ends = new long[100];
        Arrays.fill(ends, 1);
        ConsumerLagCalculator lag =
                new ConsumerLagCalculator(
                        readerOf(eventMegabytes << 20),
                        ends,
                        () -> TimeUnit.SECONDS.toNanos(scans * scanSeconds));

        for (int consumer = 0; consumer < 3; consumer++) {
            for (int id = 0; id < ends.length; id++) {
                assertThat(lag.lagOf(id, 0)).isOne();
            }
        }

        assertThat(scans).isEqualTo(expectedScans);
    }

    /** Returns a reader with one event in each partition. */
    private NodeReader readerOf(int payloadBytes) {
        return fake(
                NodeReader.class,
                (self, method, arguments) -> {
                    if (method.getName().equals("withoutRetries")) {
                        return self;
                    }
                    if (method.getName().equals("sequenceJumps")) {
                        return SequenceJumps.NONE;
                    }
                    scans++;
                    var _ =
                            ((EventVisitor) arguments[4])
                                    .onEvent(eventOf((int) arguments[0], payloadBytes));
                    return ScanRange.NO_MORE;
                });
    }

    private static EventView eventOf(int partitionId, int payloadBytes) {
        return fake(
                EventView.class,
                (_, method, _) ->
                        switch (method.getName()) {
                            case "partitionId" -> partitionId;
                            case "partitionSequence" -> 0L;
                            case "payloadLengthBytes" -> payloadBytes;
                            default -> 0;
                        });
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
