package io.sierra.storage.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.concurrent.Threads;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MailboxTest {
    private static final int SENDERS = 4;

    private final List<Request> taken = new ArrayList<>();

    private static final class Request extends AppendRequest {
        final int sender;
        final int serial;

        Request(int sender, int serial) {
            super(new PartitionKey(0, 0), List.of(), List.of(), NoSink.INSTANCE);
            this.sender = sender;
            this.serial = serial;
        }
    }

    private enum NoSink implements AppendSink {
        INSTANCE;

        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {}

        @Override
        public void flush() {}
    }

    private int drain(Mailbox mailbox, int limit) {
        return mailbox.drain(request -> taken.add((Request) request), limit);
    }

    private List<Integer> numbersOf(int sender) {
        return taken.stream().filter(r -> r.sender == sender).map(r -> r.serial).toList();
    }

    @Test
    void drain_returnsRequestsInFifoOrderAndFreesCapacity() {
        Mailbox mailbox = new Mailbox(3);
        assertThat(IntStream.range(0, 4).mapToObj(n -> mailbox.offer(new Request(0, n))))
                .containsExactly(true, true, true, false);
        assertThat(drain(mailbox, 2)).isEqualTo(2);
        assertThat(mailbox.size()).isEqualTo(1);
        assertThat(IntStream.range(4, 7).mapToObj(n -> mailbox.offer(new Request(0, n))))
                .containsExactly(true, true, false);
        assertThat(drain(mailbox, 10)).isEqualTo(3);
        assertThat(numbersOf(0)).containsExactly(0, 1, 2, 4, 5);
        assertThat(mailbox.isEmpty()).isTrue();
    }

    @Test
    void batchingSender_wakesTheOwnerWhenItsBatchEnds() throws InterruptedException {
        Mailbox mailbox = new Mailbox(100);
        Thread owner = startSleepingOwner(mailbox);

        var _ = PerThreadBatch.begin();
        try {
            assertThat(mailbox.offer(new Request(0, 0))).isTrue();
            assertThat(PerThreadBatch.hasDeferredSignals()).isTrue();
        } finally {
            PerThreadBatch.end();
        }

        assertThat(owner.join(Duration.ofMinutes(1))).isTrue();
    }

    @Test
    void batchingSender_wakesTheOwnerEarlyForManyRequests() throws InterruptedException {
        Mailbox mailbox = new Mailbox(100);
        Thread owner = startSleepingOwner(mailbox);

        var _ = PerThreadBatch.begin();
        try {
            assertThat(IntStream.range(0, 100)).allMatch(n -> mailbox.offer(new Request(0, n)));
            assertThat(owner.join(Duration.ofMinutes(1))).isTrue();
        } finally {
            PerThreadBatch.end();
        }
    }

    /** Returns a thread that sleeps in the mailbox, and ends when it is woken. */
    private static Thread startSleepingOwner(Mailbox mailbox) {
        Thread owner = Thread.ofPlatform().daemon().start(() -> mailbox.await(Long.MAX_VALUE));
        while (owner.isAlive() && owner.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        return owner;
    }

    /** Every accepted request must be drained, and no rejected request may be. */
    @Test
    @ScaledTest
    void close_duringConcurrentOffers_losesNoAcceptedRequest() {
        for (int round = 0; round < TestScale.choose(10, 50); round++) {
            taken.clear();
            Mailbox mailbox = new Mailbox(50);
            AtomicInteger[] accepted = new AtomicInteger[SENDERS];
            List<Thread> senders = new ArrayList<>();
            for (int i = 0; i < SENDERS; i++) {
                int sender = i;
                accepted[sender] = new AtomicInteger();
                senders.add(
                        Thread.ofPlatform()
                                .start(() -> {
                                    while (!mailbox.isClosed()) {
                                        if (mailbox.offer(
                                                new Request(sender, accepted[sender].get()))) {
                                            accepted[sender].incrementAndGet();
                                        }
                                    }
                                }));
            }
            while (taken.size() < 100) {
                drain(mailbox, 7);
            }
            senders.add(Thread.ofPlatform().start(mailbox::close));
            boolean isLast;
            do {
                isLast = mailbox.isClosed();
            } while (drain(mailbox, 7) > 0 || !isLast);
            Threads.join(senders);

            for (int i = 0; i < SENDERS; i++) {
                assertThat(numbersOf(i))
                        .containsExactlyElementsOf(
                                IntStream.range(0, accepted[i].get()).boxed().toList());
            }
            assertThat(mailbox.size()).isZero();
        }
    }
}
