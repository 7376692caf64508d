package io.sierra.server.connection;

import static io.sierra.server.connection.EventLoopReadLimiter.TURNS_PER_ITERATION;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class EventLoopReadLimiterTest {
    private static final int CONNECTIONS = 3 * TURNS_PER_ITERATION;
    private static final int OTHER_WORK = -1;

    private final EventLoopGroup group =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoop loop = group.next();
    private final EventLoopReadLimiter pacer = new EventLoopReadLimiter(loop);
    private final List<Integer> order = new ArrayList<>();
    private final CompletableFuture<List<Integer>> done = new CompletableFuture<>();

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private void read(int connection) {
        if (!pacer.hasTurn()) {
            pacer.await(() -> read(connection));
            return;
        }
        pacer.onTurnUsed();
        order.add(connection);
        if (connection % TURNS_PER_ITERATION == 0) {
            loop.execute(() -> order.add(OTHER_WORK));
        }
        if (connection == CONNECTIONS - 1) {
            loop.execute(() -> done.complete(order));
        }
    }

    @Test
    void servesConnectionsInOrderAndRunsOtherWorkInBetween() throws Exception {
        loop.execute(() -> IntStream.range(0, CONNECTIONS).forEach(this::read));

        List<Integer> expected = new ArrayList<>();
        for (int connection = 0; connection < CONNECTIONS; connection++) {
            expected.add(connection);
            if ((connection + 1) % TURNS_PER_ITERATION == 0) {
                expected.add(OTHER_WORK);
            }
        }
        assertThat(done.get(20, TimeUnit.SECONDS)).isEqualTo(expected);
    }
}
