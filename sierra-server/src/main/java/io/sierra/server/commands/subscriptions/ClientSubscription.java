package io.sierra.server.commands.subscriptions;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.consumers.subscription.Positions;
import io.sierra.consumers.subscription.Subscriber;
import io.sierra.consumers.subscription.SubscriptionController;
import io.sierra.consumers.subscription.SubscriptionProgress;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.PushFormat;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CompletionQueue;
import io.sierra.server.connection.PendingPushMessages;
import io.sierra.server.connection.PushFlowControl;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers one subscription to a connection: encodes events into chunks and passes each chunk to
 * the event loop. The {@link Subscriber} methods are called by one subscription thread at a time.
 */
public final class ClientSubscription implements Subscriber {
    private static final int FIRST_CAPACITY = 1 << 10;

    private final ClientConnection connection;
    private final Consumer<ClientSubscription> owner;
    private final PushFlowControl pushFlow;
    private final PushFormat format;
    private final RespVersion version;
    private final ByteBufAllocator allocator;

    private final Runnable onCapacity = this::onCapacity;

    /** True while this subscription is registered with the flow control for a wake-up. */
    private final AtomicBoolean awaitsCapacity = new AtomicBoolean();

    /** True once cancelled. Chunks that are still queued are then discarded. */
    @Published private volatile boolean cancelled;

    private final AtomicLong sentEvents = new AtomicLong();

    /** The memory that the connection counts for this subscription. Event loop only. */
    private long heldBytes;

    private @Nullable SubscriptionController feed;
    private @Nullable RespBuffer chunk;
    private @Nullable RespWriter writer;

    /** The length of the complete pushes in the current chunk. */
    private int completeBytes;

    private int events;

    private int nextCapacity = FIRST_CAPACITY;

    /** True after a failure, which makes the current chunk the last. */
    private boolean isLastChunk;

    /** Set before the last chunk is passed to the event loop. */
    private boolean isIsolated;

    /** Creates a subscription. When it ends, {@code owner} unregisters it on the event loop. */
    ClientSubscription(
            ClientConnection connection, PushFormat format, Consumer<ClientSubscription> owner) {
        this.connection = connection;
        this.owner = owner;
        this.pushFlow = connection.pushFlow();
        this.format = format;
        this.version = connection.session().version();
        this.allocator = connection.allocator();
    }

    /** Called once, before the subscription starts. */
    void bind(SubscriptionController opened) {
        feed = opened;
    }

    long heldBytes() {
        return heldBytes;
    }

    void setHeldBytes(long bytes) {
        heldBytes = bytes;
    }

    UUID id() {
        return feed().id();
    }

    /** Unregisters this subscription from its client. Must run on the connection's event loop. */
    void forget() {
        owner.accept(this);
    }

    /** Called on the event loop after the last chunk. */
    void onEnded() {
        forget();
        if (isIsolated && connection.session().isSubscribed()) {
            connection.closeAfterReplies(); // only this makes a pub/sub library reconnect
        }
    }

    public ClientConnection connection() {
        return connection;
    }

    SubscriptionController feed() {
        return Objects.requireNonNull(feed);
    }

    /** Returns the name of the subscription's consumer group, or null. */
    @Nullable String groupName() {
        return feed instanceof ConsumerGroupMemberFeed member ? member.groupName() : null;
    }

    /** Ends the subscription and discards its queued chunks. May be called from any thread. */
    void cancel() {
        cancelled = true;
        feed().end();
    }

    /** Returns the number of events passed to the event loop for sending. Thread-safe. */
    public long sentEvents() {
        return sentEvents.get();
    }

    /** Returns the progress. May block on other nodes. */
    SubscriptionProgress progress() throws IOException {
        return feed().progress();
    }

    boolean isCancelled() {
        return cancelled;
    }

    void writeError(String text, RespWriter out) {
        format.writeError(id(), connection.withFencingReason(text), out);
    }

    /** Called on the event loop when the flow control may have capacity again. */
    private void onCapacity() {
        awaitsCapacity.set(false);
        feed().resume();
    }

    @Override
    public boolean isReady() {
        pushFlow.awaitEventLoopCapacity();
        if (pushFlow.hasCapacity()) {
            return true;
        }
        if (awaitsCapacity.compareAndSet(false, true)) {
            pushFlow.whenCapacityAvailable(onCapacity);
        }
        return pushFlow.hasCapacity();
    }

    /** Encodes an event. If that fails, {@link #onError} removes the partial push. */
    @Override
    public boolean onEvent(long cursor, EventView event) {
        format.writeEvent(id(), cursor, event, writer());
        events++;
        int lengthBytes = markComplete();
        return lengthBytes < pushFlow.chunkSizeBytes()
                && !Objects.requireNonNull(chunk).hasStreamedValues();
    }

    @Override
    public void onCaughtUp(Positions positions) {
        format.writeCaughtUp(id(), positions, writer());
        markComplete();
    }

    @Override
    public void onHeartbeat(Positions positions) {
        format.writeHeartbeat(id(), positions, writer());
        markComplete();
    }

    void onAssigned(Positions positions) {
        format.writeAssignment(id(), positions, writer());
        markComplete();
    }

    @Override
    public void onFailure(Failure failure) {
        isIsolated = failure instanceof Failure.NoMajority;
        onError(ErrorReplies.of(failure));
    }

    @Override
    public void onGap(String error) {
        feed().end();
        onError(error);
    }

    /** Writes the error that ends the subscription. Only {@link #flush} may follow. */
    void onError(String text) {
        isLastChunk = true;
        try {
            RespWriter out = writer();
            // The encoding may have failed in the middle of a push.
            Objects.requireNonNull(chunk).truncate(completeBytes);
            writeError(text, out);
        } catch (RuntimeException | Error e) {
            // The error cannot be delivered, so close the connection instead.
            connection().closeOnError(e);
        }
    }

    /** Marks the end of a complete push, and returns the length of the chunk. */
    private int markComplete() {
        completeBytes = Objects.requireNonNull(chunk).bytes().readableBytes();
        return completeBytes;
    }

    @Override
    public void flush() {
        RespBuffer encoded = chunk;
        if (encoded == null) {
            return;
        }
        chunk = null;
        writer = null;
        // During catch-up the next chunk will be as large, so presize it to avoid growing.
        nextCapacity = Math.max(FIRST_CAPACITY, encoded.bytes().readableBytes());
        PendingPushMessages pushes = PendingPushMessages.of(encoded, pushFlow);
        CompletionQueue completions = connection().completions();
        completions.enqueue(new PushMessageBatch(this, pushes, events, isLastChunk));
        sentEvents.addAndGet(events);
        events = 0;
        completions.flush();
    }

    private RespWriter writer() {
        RespWriter out = writer;
        if (out == null) {
            int pieceBytes = pushFlow.chunkSizeBytes();
            RespBuffer fresh = new RespBuffer(allocator.buffer(Math.min(nextCapacity, pieceBytes)));
            out = new RespWriter(fresh, version, pieceBytes);
            chunk = fresh;
            completeBytes = 0;
            writer = out;
        }
        return out;
    }
}
