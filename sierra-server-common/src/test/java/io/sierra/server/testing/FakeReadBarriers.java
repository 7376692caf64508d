package io.sierra.server.testing;

import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.protocol.reply.Failure;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** Read barriers that ask a simulated leader once for each partition that is not current. */
public final class FakeReadBarriers implements ReadBarriers {
    private final ObjIntConsumer<ReadIndexCallback> leaders;
    private final AtomicLong lastRequest = new AtomicLong();
    private final Map<Integer, Long> answeredRequests = new ConcurrentHashMap<>();

    /** Creates barriers whose requests go to {@code leaders}, with the partition id. */
    public FakeReadBarriers(ObjIntConsumer<ReadIndexCallback> leaders) {
        this.leaders = leaders;
    }

    @Override
    public long ticket() {
        return lastRequest.get();
    }

    @Override
    public void await(int[] partitionIds, long ticket, Consumer<@Nullable Failure> then) {
        int[] lacking = Arrays.stream(partitionIds).filter(id -> !isCurrent(id, ticket)).toArray();
        if (lacking.length == 0) {
            then.accept(null);
        }
        AtomicInteger remaining = new AtomicInteger(lacking.length);
        for (int id : lacking) {
            long request = lastRequest.incrementAndGet();
            leaders.accept(
                    (_, failure) -> {
                        if (failure == null) {
                            answeredRequests.merge(id, request, Math::max);
                        }
                        boolean isDecided =
                                failure == null
                                        ? remaining.decrementAndGet() == 0
                                        : remaining.getAndSet(-1) > 0;
                        if (isDecided) {
                            then.accept(failure);
                        }
                    },
                    id);
        }
    }

    @Override
    public boolean isCurrent(int partitionId, long ticket) {
        return answeredRequests.getOrDefault(partitionId, 0L) > ticket;
    }

    @Override
    public void flush() {}
}
