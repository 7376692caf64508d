package com.example.axon;

import io.sierra.client.EventQuery;
import io.sierra.client.Positions;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.axonframework.common.Registration;

/**
 * The ordered events of a context. Readers fetch pages, which never contain a partial commit. A
 * single subscription only notifies the readers of new events.
 */
final class EventFeed implements AutoCloseable {
    private static final int PAGE_EVENTS = 500;
    private static final Executor SOON =
            CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

    private final EventQuery<RawEvent> all;
    private final Set<Runnable> readers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean willWake = new AtomicBoolean();
    private final Subscription notifications;

    /** The sequence after the last event that is known to be stored. */
    private final AtomicLong end = new AtomicLong();

    EventFeed(TypedEvents<RawEvent> events, String context, int partition) {
        all = events.readPartition(partition);
        notifications =
                events.follow()
                        .tag(context)
                        .allowExpired() // only wakes the readers
                        .from(Positions.latest())
                        .start(event -> onStored(event.sequence()));
        onStored(notifications.positions().next().getOrDefault(partition, 0L) - 1);
    }

    void onStored(long sequence) {
        end.accumulateAndGet(sequence + 1, Math::max);
        readers.forEach(Runnable::run);
    }

    Registration listen(Runnable reader) {
        readers.add(reader);
        return () -> readers.remove(reader);
    }

    /** Returns the sequence that the next event will get. */
    long end() {
        return Math.max(
                end.get(),
                all.backwards().limit(1).stream().mapToLong(last -> last.sequence() + 1).sum());
    }

    /** Returns the sequence of the first event at or after {@code time}, or {@link #end()}. */
    long firstSince(Instant time) {
        long next = end();
        return all.since(time).limit(1).stream()
                .mapToLong(Recorded::sequence)
                .findFirst()
                .orElse(next);
    }

    /** The position of one reader. */
    final class Cursor {
        private final Predicate<Recorded<RawEvent>> isWanted;
        private long next;

        Cursor(long first, Predicate<Recorded<RawEvent>> isWanted) {
            this.next = first;
            this.isWanted = isWanted;
        }

        /** Returns the next matching events, or an empty list if there are none yet. */
        List<Recorded<RawEvent>> read() {
            if (notifications.state().status() == Subscription.Status.ENDED) {
                throw new IllegalStateException(
                        "the subscription to new events has ended: "
                                + notifications.state().reason());
            }
            while (next < end.get()) {
                List<Recorded<RawEvent>> page = all.from(next).limit(PAGE_EVENTS).stream().toList();
                if (page.isEmpty()) {
                    // Poll, because this node lags and the notification has already arrived.
                    wakeSoon();
                    break;
                }
                next = page.getLast().sequence() + 1;
                List<Recorded<RawEvent>> wanted = page.stream().filter(isWanted).toList();
                if (!wanted.isEmpty()) {
                    return wanted;
                }
            }
            return List.of();
        }
    }

    private void wakeSoon() {
        if (!willWake.getAndSet(true)) {
            SOON.execute(() -> {
                willWake.set(false);
                readers.forEach(Runnable::run);
            });
        }
    }

    @Override
    public void close() {
        notifications.close();
    }
}
