package io.sierra.backup.restore;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.erase.DeliveryMark;
import io.sierra.storage.erase.Tombstone;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** Appends tombstones to a restored store, and waits for compaction if too many are pending. */
final class TombstoneAppender {
    /** The number of tombstones that share one sync. */
    private static final int BATCH_SIZE = 1_000;

    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final long MAX_STALLED_PAUSES = Duration.ofMinutes(10).dividedBy(PAUSE);

    private record Append(int partitionId, NewEvent event, CompletableFuture<AppendResult> reply) {}

    interface Sender {
        CompletableFuture<AppendResult> send(
                EventStore store, PartitionKey key, List<NewEvent> events);
    }

    private final Sender sender;
    private final LongConsumer sleeper;
    private final List<Append> inFlight = new ArrayList<>();

    TombstoneAppender(Sender sender, LongConsumer sleeper) {
        this.sender = sender;
        this.sleeper = sleeper;
    }

    void append(EventStore store, int partitionId, NewEvent tombstone) throws IOException {
        send(store, partitionId, DeliveryMark.addTo(tombstone));
        if (inFlight.size() == BATCH_SIZE) {
            flush(store);
        }
    }

    private void send(EventStore store, int partitionId, NewEvent tombstone) {
        var reply = sender.send(store, Tombstone.partitionKeyOf(partitionId), List.of(tombstone));
        inFlight.add(new Append(partitionId, tombstone, reply));
    }

    /** Waits until all tombstones are stored. */
    void flush(EventStore store) throws IOException {
        EraseStatus previous = EraseStatus.NOTHING;
        int stalled = 0;
        for (var rejected = awaitReplies(); !rejected.isEmpty(); rejected = awaitReplies()) {
            EraseStatus status = store.eraseStatus(null);
            stalled = status.equals(previous) ? stalled + 1 : 0;
            previous = status;
            if (stalled == MAX_STALLED_PAUSES) {
                throw failure("compaction is stalled; check disk space and SIERRA_HEAP: " + status);
            }
            sleeper.accept(PAUSE.toNanos());
            rejected.forEach(append -> send(store, append.partitionId, append.event));
        }
    }

    /** Returns the appends that must be repeated. */
    private List<Append> awaitReplies() throws IOException {
        List<Append> rejected = new ArrayList<>();
        for (Append append : inFlight) {
            if (append.reply.join() instanceof AppendResult.Refused(Failure failure)) {
                if (!(failure instanceof Failure.MailboxFull)) {
                    throw failure(failure.toString());
                }
                rejected.add(append);
            }
        }
        inFlight.clear();
        return rejected;
    }

    private static IOException failure(String reason) {
        return new IOException("cannot store a tombstone from a later backup: " + reason);
    }
}
