package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** One thread of {@link EmbeddedStoreMain}, which appends and reads in a loop. */
final class EmbeddedStoreClient implements Runnable {
    private static final int ORDERS = 200;
    private static final int MAX_TRANSACTION_EVENTS = 6;
    private static final int MAX_IN_FLIGHT = 50;
    private static final int PAGE_EVENTS = 50;
    private static final long PAUSE_AFTER_FAILURE_NANOS = 1_000_000;

    /** Last acknowledged version of each {@code order-N} stream, or -1. */
    private static final AtomicLongArray ACKNOWLEDGED_VERSIONS = new AtomicLongArray(ORDERS);

    static {
        for (int order = 0; order < ORDERS; order++) {
            ACKNOWLEDGED_VERSIONS.set(order, -1);
        }
    }

    private final EmbeddedStoreMain program;
    private final EmbeddedAppendLedger.Recorder ledger;
    private final SplittableRandom random;
    private volatile @Nullable FutureTask<?> request;

    EmbeddedStoreClient(
            EmbeddedStoreMain program,
            EmbeddedAppendLedger.Recorder ledger,
            SplittableRandom random) {
        this.program = program;
        this.ledger = ledger;
        this.random = random;
    }

    @Override
    public void run() {
        while (!program.isStopping()) {
            try {
                FutureTask<?> next = new FutureTask<>(this::request, null);
                request = next;
                next.run();
            } catch (VirtualMachineError _) {
                // Not enough memory to create the request.
            }
            var _ = Thread.interrupted(); // clears an interrupt meant for the request
        }
    }

    /** Interrupts the current request, as a timeout would. */
    void cancel() {
        FutureTask<?> current = request;
        if (current != null) {
            current.cancel(/* mayInterruptIfRunning= */ true);
        }
    }

    /** Performs one random request, which may fail only because of an injected fault. */
    void request() {
        EmbeddedStoreMain.OpenStore opened = program.opened();
        try {
            switch (random.nextInt(8)) {
                case 0 -> readStream(opened.store());
                case 1 -> readPartition(opened.store());
                case 2 -> appendAsync(opened);
                default -> append(opened);
            }
        } catch (InvariantViolation e) {
            ledger.violation(e);
        } catch (Throwable e) { // including Errors
            onFailure(opened, e);
        }
    }

    private void onFailure(EmbeddedStoreMain.OpenStore opened, Throwable failure) {
        if (!opened.mayFail() && !program.requiresRestart(failure)) {
            ledger.violation(failure);
        }
        LockSupport.parkNanos(PAUSE_AFTER_FAILURE_NANOS);
    }

    private void append(EmbeddedStoreMain.OpenStore opened) {
        int order = random.nextInt(ORDERS);
        long known = ACKNOWLEDGED_VERSIONS.get(order);
        ExpectedVersion expected =
                known >= 0 && random.nextInt(8) == 0
                        ? ExpectedVersion.at(known)
                        : ExpectedVersion.any();
        List<NewEvent> events = new ArrayList<>();
        events.add(newEvent(streamOf(order), expected));
        AppendResult result;
        if (random.nextInt(4) == 0) {
            for (int more = random.nextInt(MAX_TRANSACTION_EVENTS); more > 0; more--) {
                StreamId items = StreamId.of("{" + streamOf(order) + "}:items");
                events.add(newEvent(items, ExpectedVersion.any()));
            }
            EventStore store = opened.store();
            result = store.append(store.partitionKeyOf(streamOf(order)), events);
        } else {
            result = opened.store().append(events.getFirst());
        }
        onResult(opened, order, events, result);
    }

    /**
     * Keeps several appends in flight. Waits on the store's own futures, because the JDK never
     * completes a dependent stage whose action ran out of memory.
     */
    private void appendAsync(EmbeddedStoreMain.OpenStore opened) {
        List<Runnable> inFlight = new ArrayList<>();
        for (int left = random.nextInt(MAX_IN_FLIGHT); left > 0; left--) {
            int order = random.nextInt(ORDERS);
            NewEvent event = newEvent(streamOf(order), ExpectedVersion.any());
            CompletableFuture<AppendResult> answer = opened.store().appendAsync(event);
            inFlight.add(() -> onResult(opened, order, List.of(event), answer.join()));
        }
        inFlight.forEach(Runnable::run);
    }

    private void onResult(
            EmbeddedStoreMain.OpenStore opened,
            int order,
            List<NewEvent> events,
            AppendResult result) {
        switch (result) {
            case AppendResult.Appended appended -> {
                ledger.stored(appended);
                long version = appended.events().getFirst().streamVersion();
                ACKNOWLEDGED_VERSIONS.accumulateAndGet(order, version, Math::max);
            }
            case AppendResult.Refused(Failure failure) -> {
                if (!failure.isOutcomeUnknown()) {
                    ledger.rejected(events);
                }
                if (!(failure instanceof Failure.WrongExpectedVersion)) {
                    onFailure(opened, new IllegalStateException("refused: " + failure));
                }
            }
        }
    }

    private NewEvent newEvent(StreamId stream, ExpectedVersion expected) {
        UUID id = EventContentGenerator.newId(random, /* large= */ random.nextInt(200) == 0);
        return new NewEvent(
                stream,
                EventContentGenerator.nameOf(id).getBytes(StandardCharsets.UTF_8),
                EventId.of(id),
                expected,
                NewEvent.NOW,
                EventContentGenerator.payloadOf(id),
                EventContentGenerator.metadataOf(id));
    }

    /** Reads the end of a stream, which must include every event acknowledged before the read. */
    private void readStream(EventStore store) throws IOException {
        int order = random.nextInt(ORDERS);
        long known = ACKNOWLEDGED_VERSIONS.get(order);
        long[] next = {Math.max(0, known - PAGE_EVENTS)};
        store.scanStream(
                streamOf(order),
                next[0],
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> isNext(event.streamVersion(), next, event));
        require(
                next[0] > known,
                "a read of %s ended before version %d, and %d was acknowledged",
                streamOf(order),
                next[0],
                known);
    }

    private void readPartition(EventStore store) throws IOException {
        int partition = random.nextInt(store.partitioning().partitionCount());
        long[] next = {random.nextInt(1_000)};
        store.scanPartition(
                partition,
                next[0],
                Long.MAX_VALUE,
                PAGE_EVENTS,
                event -> isNext(event.partitionSequence(), next, event));
    }

    private static boolean isNext(long number, long[] next, EventView event) {
        require(number == next[0], "a read gave %d instead of %d", number, next[0]);
        var _ = idOf(event);
        next[0]++;
        return true;
    }

    /** Returns the event's id, after checking that the content matches the id. */
    static UUID idOf(EventView event) {
        UUID id = new UUID(event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        byte[] metadata = new byte[event.metadataLengthBytes()];
        event.copyMetadata(metadata, 0);
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        String name = new String(event.storedName(), StandardCharsets.UTF_8);
        require(
                EventContentGenerator.matches(id, name, metadata, payload),
                "%s has different content from what was appended",
                id);
        return id;
    }

    private static StreamId streamOf(int order) {
        return StreamId.of("order-" + order);
    }
}
