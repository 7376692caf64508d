package io.sierra.server.commands.follow;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.subscription.Feed;
import io.sierra.cluster.subscription.Positions;
import io.sierra.cluster.subscription.Progress;
import io.sierra.cluster.subscription.Subscriber;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.push.PushFormat;
import io.sierra.server.commands.push.RenamedStreams;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CompletionQueue;
import io.sierra.server.connection.PushBlock;
import io.sierra.server.connection.PushFlow;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.Frames;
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
 * A subscription of a connection. Encodes events from the log in pieces and hands each piece to the
 * event loop. The methods of {@link Subscriber} are called by a thread of the subscriptions, one at
 * a time.
 */
public final class ClientSubscription implements Subscriber {
    private static final int FIRST_CAPACITY = 1 << 10;

    private final ClientConnection connection;
    private final Consumer<ClientSubscription> owner;
    private final PushFlow pushFlow;
    private final PushFormat format;
    private final RespVersion version;
    private final ByteBufAllocator allocator;

    private final Runnable onRoom = this::onRoom;

    /** Whether it is queued for room. */
    private final AtomicBoolean awaitsRoom = new AtomicBoolean();

    /** Whether nothing more of it is to be sent. */
    @Published private volatile boolean silenced;

    /** Number of events handed to the event loop. */
    private final AtomicLong sentEvents = new AtomicLong();

    private @Nullable Feed feed;
    private @Nullable Frames piece;
    private @Nullable RespWriter writer;

    /** Length of the whole pushes in {@link #piece}. */
    private int completeBytes;

    /** Number of events in {@link #piece}. */
    private int events;

    private int nextCapacity = FIRST_CAPACITY;

    /** Whether it has failed, so that the current piece is the last. */
    private boolean last;

    /**
     * A subscription in the protocol that the connection speaks now.
     *
     * @param owner forgets it when it has ended; called on the connection's event loop
     */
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
    void bind(Feed opened) {
        feed = opened;
    }

    UUID id() {
        return feed().id();
    }

    /** Removes it from its client's subscriptions after its end. The connection's event loop. */
    void forget() {
        owner.accept(this);
    }

    /** Connection that gets the events. */
    public ClientConnection connection() {
        return connection;
    }

    Feed feed() {
        return Objects.requireNonNull(feed);
    }

    /** Group that it belongs to; null if there is none. */
    @Nullable String groupName() {
        return feed instanceof GroupFeed member ? member.groupName() : null;
    }

    /** Ends it; pieces on their way to the event loop are not sent. Any thread. */
    void cancel() {
        silenced = true;
        feed().end();
    }

    /** Number of events that the client was sent, or will be in a moment. Any thread. */
    public long sentEvents() {
        return sentEvents.get();
    }

    /** The progress, with streams as the client has named them. May wait for other nodes. */
    Progress progress() throws IOException {
        Progress progress = feed().progress();
        return format instanceof RenamedStreams names ? names.renamed(progress) : progress;
    }

    boolean isSilenced() {
        return silenced;
    }

    /** Writes that it has ended. The event loop. */
    void writeError(String text, RespWriter out) {
        format.error(id(), text, out);
    }

    /** Resumes, since there may be room again. The event loop. */
    private void onRoom() {
        awaitsRoom.set(false);
        feed().resume();
    }

    @Override
    public boolean isReady() {
        pushFlow.awaitEventLoops();
        if (pushFlow.hasRoom()) {
            return true;
        }
        if (awaitsRoom.compareAndSet(false, true)) {
            pushFlow.await(onRoom);
        }
        return pushFlow.hasRoom();
    }

    /** Sends nothing of an event that cannot be read or encoded: half a push ends the rest. */
    @Override
    public boolean onEvent(long cursor, EventView event) {
        format.event(id(), cursor, event, writer());
        events++;
        int lengthBytes = noteComplete();
        return lengthBytes < pushFlow.pieceBytes()
                && !Objects.requireNonNull(piece).hasLongValues();
    }

    @Override
    public void onCaughtUp(Positions positions) {
        format.caughtUp(id(), positions, writer());
        noteComplete();
    }

    @Override
    public void onHeartbeat(Positions positions) {
        format.heartbeat(id(), positions, writer());
        noteComplete();
    }

    /** Tells the client which partitions of its group it has from now on. */
    void onAssigned(Positions positions) {
        format.assigned(id(), positions, writer());
        noteComplete();
    }

    @Override
    public void onFailure(Failure failure) {
        onError(ErrorReplies.of(failure));
    }

    /** Takes the text of the error with which it has ended; only {@link #flush} follows. */
    void onError(String text) {
        last = true;
        try {
            RespWriter out = writer();
            // The encoding may have failed in the middle of a push.
            Objects.requireNonNull(piece).cut(completeBytes);
            writeError(text, out);
        } catch (RuntimeException | Error e) {
            // The client cannot be told the end of the subscription, so the connection ends.
            connection().closeSoon(e);
        }
    }

    /** Notes that a push is complete; returns the length of the piece. */
    private int noteComplete() {
        completeBytes = Objects.requireNonNull(piece).bytes().readableBytes();
        return completeBytes;
    }

    @Override
    public void flush() {
        Frames made = piece;
        if (made == null) {
            return;
        }
        piece = null;
        writer = null;
        // A subscription that catches up fills the next piece too, which then need not grow.
        nextCapacity = Math.max(FIRST_CAPACITY, made.bytes().readableBytes());
        PushBlock pushes = PushBlock.of(made, pushFlow);
        CompletionQueue completions = connection().completions();
        completions.completed(new PushedPiece(this, pushes, events, last));
        sentEvents.addAndGet(events);
        events = 0;
        completions.flush();
    }

    private RespWriter writer() {
        RespWriter out = writer;
        if (out == null) {
            int pieceBytes = pushFlow.pieceBytes();
            Frames fresh = new Frames(allocator.buffer(Math.min(nextCapacity, pieceBytes)));
            out = new RespWriter(fresh, version, pieceBytes);
            piece = fresh;
            completeBytes = 0;
            writer = out;
        }
        return out;
    }
}
