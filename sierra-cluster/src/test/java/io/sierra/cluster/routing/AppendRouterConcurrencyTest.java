package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.testing.ScaledTest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Stress test of two multi-threaded routers while the leader changes constantly. */
@ScaledTest
final class AppendRouterConcurrencyTest {
    private static final int CLIENTS = 4;
    private static final int APPENDS_OF_CLIENT = 10_000;

    private volatile int leader;
    private final List<ThreadedNode> nodes = List.of(new ThreadedNode(0), new ThreadedNode(1));
    private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

    private final class ThreadedNode {
        final ExecutorService log = Executors.newSingleThreadExecutor();
        final ExecutorService transport = Executors.newSingleThreadExecutor();
        final AppendRouter router;
        private final int index;

        ThreadedNode(int index) {
            this.index = index;
            router =
                    new AppendRouter(
                            RouterTestNode.PARTITIONING,
                            index,
                            _ -> leader,
                            request -> {
                                log.execute(() -> process(request));
                                return null;
                            },
                            (_, _) -> true,
                            this::send,
                            new AllVisible(),
                            Duration.ofSeconds(30),
                            System::nanoTime,
                            InstantSource.system(),
                            ThreadLocalRandom::current);
        }

        private void process(AppendRequest request) {
            RouterTestNode.answer(
                    request,
                    index == leader
                            ? RouterTestNode.appended(request, 0)
                            : new Refused(new Failure.NoLeader(0)));
        }

        private boolean send(int node, byte[] message) {
            ThreadedNode other = nodes.get(node);
            other.transport.execute(() -> other.router.onMessage(index, message));
            return true;
        }
    }

    private static final class AllVisible implements CommitVisibility {
        @Override
        public long committedEnd(int partitionId) {
            return 0;
        }

        @Override
        public void whenVisible(int partitionId, long endSequence, Runnable then) {
            then.run();
        }
    }

    private static final class CountingSink implements AppendSink {
        final Semaphore answered = new Semaphore(0);
        final AtomicInteger appended = new AtomicInteger();

        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {
            if (result instanceof AppendResult.Appended) {
                appended.incrementAndGet();
            }
            answered.release();
        }

        @Override
        public void flush() {}
    }

    @AfterEach
    void stop() {
        ticks.shutdownNow();
        for (ThreadedNode node : nodes) {
            node.log.shutdownNow();
            node.transport.shutdownNow();
        }
    }

    @Test
    void constantLeaderChanges_everyAppendSucceedsExactlyOnce() throws Exception {
        var _ = ticks.scheduleAtFixedRate(this::moveLeader, 1, 1, TimeUnit.MILLISECONDS);
        CountingSink sink = new CountingSink();
        List<Thread> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            AppendRouter router = nodes.get(i % nodes.size()).router;
            clients.add(Thread.ofPlatform().start(() -> offerAll(router, sink)));
        }
        for (Thread client : clients) {
            client.join();
        }
        int count = CLIENTS * APPENDS_OF_CLIENT;
        assertThat(sink.answered.tryAcquire(count, 60, TimeUnit.SECONDS)).as("answers").isTrue();
        assertThat(sink.appended).hasValue(count);
        nodes.forEach(node -> node.router.close());
        assertThat(sink.answered.availablePermits()).as("second answers").isZero();
    }

    private void moveLeader() {
        if (ThreadLocalRandom.current().nextInt(10) == 0) {
            leader = ThreadLocalRandom.current().nextInt(-1, nodes.size());
        }
        for (ThreadedNode node : nodes) {
            node.router.onTick(System.nanoTime());
        }
    }

    private static void offerAll(AppendRouter router, CountingSink sink) {
        for (int i = 0; i < APPENDS_OF_CLIENT; i++) {
            int partitionId = i % RouterTestNode.PARTITIONING.partitionCount();
            assertThat(router.offer(TestClient.append(partitionId, /* id= */ null, sink))).isNull();
        }
    }
}
