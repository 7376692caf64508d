package io.sierra.client.test.groups;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Ticker;
import io.sierra.client.test.runtime.Scheduler;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A Netty event loop on a simulated thread, which ends only with its process. */
final class SimulatedEventLoop extends AbstractScheduledEventExecutor implements EventLoop {
    private static final Ticker TICKER =
            new Ticker() {
                @Override
                public long initialNanoTime() {
                    return 0;
                }

                @Override
                public long nanoTime() {
                    return Scheduler.nowNanos();
                }

                @Override
                public void sleep(long delay, TimeUnit unit) {
                    Scheduler.sleep(unit.toMillis(delay));
                }
            };

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private @Nullable Thread thread;

    /** Runs the loop on the calling thread. */
    void run() {
        thread = Thread.currentThread();
        while (true) {
            Runnable task =
                    tasks.isEmpty() ? pollScheduledTask(Scheduler.nowNanos()) : tasks.remove();
            if (task != null) {
                task.run();
            } else {
                long dueNanos = nextScheduledTaskDeadlineNanos();
                Scheduler.await(
                        () -> !tasks.isEmpty(),
                        dueNanos < 0 ? Scheduler.FOREVER : dueNanos - Scheduler.nowNanos());
            }
        }
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Ticker ticker() {
        return TICKER;
    }

    @Override
    public boolean inEventLoop(Thread other) {
        return other.equals(thread);
    }

    @Override
    public EventLoopGroup parent() {
        return this;
    }

    @Override
    public EventLoop next() {
        return this;
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        promise.channel().unsafe().register(this, promise);
        return promise;
    }

    @SuppressWarnings("deprecation") // Netty's interface requires the method
    @Override
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        throw new UnsupportedOperationException();
    }

    @SuppressWarnings("deprecation") // Netty's interface requires the method
    @Override
    public void shutdown() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<?> terminationFuture() {
        return newPromise();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return false;
    }

    @Override
    public boolean isShuttingDown() {
        return false;
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }
}
