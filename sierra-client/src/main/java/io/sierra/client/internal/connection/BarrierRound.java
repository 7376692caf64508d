package io.sierra.client.internal.connection;

import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code EPSEQ} commands that make a cluster node of 0.10.0 catch up with the leaders before
 * some reads. The reads must wait for the replies, because that release fixes what a read sees when
 * the read arrives. After its creation, only the connection's reader thread uses a round.
 */
final class BarrierRound {
    private final int partitionCount;
    private final List<Integer> partitions;

    /** The temporary errors, by partition. */
    private final Map<Integer, String> failures = new HashMap<>();

    BarrierRound(List<? extends RemoteCall<?>> reads, int partitionCount) {
        this.partitionCount = partitionCount;
        this.partitions =
                reads.stream()
                        .flatMapToInt(read -> partitionsOf(read, partitionCount))
                        .distinct()
                        .boxed()
                        .toList();
    }

    private static IntStream partitionsOf(RemoteCall<?> read, int count) {
        return read.scope >= 0 ? IntStream.of(read.scope % count) : IntStream.range(0, count);
    }

    List<byte[]> commands() {
        return partitions.stream().map(id -> RespConnection.encode(List.of("EPSEQ", id))).toList();
    }

    /** Consumes the replies. A permanent error, such as a missing permission, stops no read. */
    void readReplies(RespReader in) throws IOException {
        for (int partition : partitions) {
            if (in.read() instanceof RespValue.Failed error
                    && RetryingCommandSender.isRetryable(error.message())) {
                failures.put(partition, error.message());
            }
        }
    }

    /** Returns the error that keeps a read from being current, or null. */
    @Nullable String failureOf(RemoteCall<?> read) {
        return partitionsOf(read, partitionCount)
                .mapToObj(failures::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }
}
