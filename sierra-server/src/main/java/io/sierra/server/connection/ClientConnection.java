package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.sierra.cluster.Node;
import io.sierra.cluster.transport.SendRound;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.info.LoopMetrics;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.ProtocolException;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connection of one client. Takes requests as they come, has many of them under way at once, and
 * answers in the order of the requests.
 *
 * <p>It takes no more while too much is under way or unsent, so the memory for a client is bounded:
 * further bytes stay in the socket at first, then in the client.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    /** PINGs answered before a look at the output. */
    private static final int PING_BATCH = 1024;

    /**
     * Bytes after a request that are read while it waits, and one more piece. Only a socket that is
     * read reports that the client has gone.
     */
    private static final int READ_BEHIND_WAIT_BYTES = 16 << 10;

    private final FrontEnd frontEnd;
    private final Channel channel;
    private final CompletionQueue completions;
    private final LoopMetrics metrics;
    private final Session session;
    private final ClientAccess access;
    private final RequestInput input;
    private final ReplyQueue replies;
    private final ReadOrder order;
    private final ReadDispatcher reads;
    private final InFlight inFlight;
    private final RequestHandler handler;
    private final MemoryBudget.Share memory;
    private final UnsentOutput unsent;
    private final PushFlow pushFlow;

    /** Start of the command that is being carried out. */
    private long startNanos;

    private final SlowCommands slowCommands;

    /** Whether further requests wait for those under way. */
    private boolean stalled;

    /** Whether no further request is taken; the connection closes after the last reply. */
    private boolean closing;

    /** Whether the server stops. */
    private boolean shuttingDown;

    /** Whether the client sends no more; the connection closes when all is answered. */
    private boolean inputEnded;

    /** Whether the client has closed or only sends no more: TCP does not tell which. */
    @Published private volatile boolean hasClientLeft;

    private boolean closed;
    private boolean takingIn;
    private boolean touched;
    private boolean errorReplied;
    private boolean hasStored;

    ClientConnection(
            FrontEnd frontEnd, Channel channel, CompletionQueue completions, LoopMetrics metrics) {
        FrontEndOptions options = frontEnd.options();
        this.frontEnd = frontEnd;
        this.channel = channel;
        this.completions = completions;
        this.metrics = metrics;
        this.session =
                new Session(
                        frontEnd.lastConnectionId().incrementAndGet(), options.defaultProtocol());
        this.access =
                new ClientAccess(
                        frontEnd.access(), channel.remoteAddress(), channel.localAddress());
        this.memory = frontEnd.memory().newShare();
        this.input = new RequestInput(channel.alloc(), options.respLimits(), memory);
        this.pushFlow = new PushFlow(frontEnd.memory());
        this.replies = new ReplyQueue(channel, pushFlow, this::releaseReplies);
        this.order = new ReadOrder(frontEnd.node().reader()::watermark);
        this.reads = new ReadDispatcher(options, frontEnd.readers(), order, channel);
        this.inFlight = new InFlight(options);
        this.unsent = new UnsentOutput(channel, options, this::account);
        this.slowCommands =
                new SlowCommands(
                        frontEnd.slowLog(), session, () -> textOf(channel.remoteAddress()));
        this.handler = frontEnd.commands().handlerOf(this, frontEnd);
    }

    /** The client's session. */
    public Session session() {
        return session;
    }

    /** The client's user and rights. */
    public ClientAccess access() {
        return access;
    }

    /** The requests of the client. */
    RequestHandler handler() {
        return handler;
    }

    /** Takes results of other threads. */
    public CompletionQueue completions() {
        return completions;
    }

    /** The thread of this connection. */
    public EventLoop eventLoop() {
        return channel.eventLoop();
    }

    /** Makes the buffers for what is sent. */
    public ByteBufAllocator allocator() {
        return channel.alloc();
    }

    /** Flow control for the pushes. */
    public PushFlow pushFlow() {
        return pushFlow;
    }

    /** Memory that the last request took when it was complete. */
    public long requestBytes() {
        return input.takenBytes();
    }

    /**
     * Takes memory for the objects that a command makes of its arguments.
     *
     * @param moreBytes memory besides that of the arguments
     * @param neededBytes memory in all
     * @return why there is not enough, or null
     */
    public @Nullable Failure takeMemory(long moreBytes, long neededBytes) {
        return moreBytes <= MemoryBudget.ALWAYS_ALLOWED_BYTES || memory.tryTake(moreBytes)
                ? null
                : new Failure.MemoryFull(neededBytes, memory.limitBytes());
    }

    /** Address of the client; null if it is gone. */
    public @Nullable SocketAddress remoteAddress() {
        return channel.remoteAddress();
    }

    /** Address that the client has connected to; null if it is gone. */
    public @Nullable SocketAddress localAddress() {
        return channel.localAddress();
    }

    /** An address with its port; empty if the connection is gone. */
    public static String textOf(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress inet
                ? inet.getAddress().getHostAddress() + ":" + inet.getPort()
                : "";
    }

    /** Start of the current command, of {@link System#nanoTime}. */
    long startNanos() {
        return startNanos;
    }

    /** The current command, as far as it is shown if it turns out to be slow. */
    @Nullable Arguments request() {
        return slowCommands.current();
    }

    /** Writer for the reply to the current command, if that is ready. */
    public RespWriter reply() {
        return reply(session.version());
    }

    /** The same in the protocol that was spoken when the command came. */
    public RespWriter reply(RespVersion version) {
        return replies.immediate(version);
    }

    /** Bytes answered so far; see {@link ReplyQueue#madeBytes}. */
    public long answeredBytes() {
        return replies.madeBytes();
    }

    /** Answers with an error; {@code text} starts with a code. */
    public void replyError(String text) {
        errorReplied = true;
        String told = hasStored ? ErrorReplies.besideStored(text) : text;
        frontEnd.metrics().onError(told);
        reply().error(told);
    }

    /** Whether the current command is in a transaction whose events are stored. */
    boolean hasStored() {
        return hasStored;
    }

    /** Takes no further request, and closes when all is answered. */
    public void closeAfterReplies() {
        closing = true;
    }

    /** Hands an append to its bucket; returns why it is not taken, or null. */
    public @Nullable Failure append(PendingAppend append) {
        Failure refusal = takeMemory(append.moreBytes(), append.lengthBytes());
        if (refusal == null) {
            sendInOneRound();
            refusal = frontEnd.node().offer(append);
        }
        if (refusal == null) {
            inFlight.add(append.lengthBytes());
            order.onAppend(append);
            replies.add(append);
        }
        return refusal;
    }

    /** See {@link Node#leaderElsewhere}. */
    int leaderElsewhere(int partitionId) {
        return frontEnd.node().leaderElsewhere(partitionId);
    }

    /** Has appends of all clients that this thread serves now go to other nodes together. */
    private void sendInOneRound() {
        if (channel.eventLoop() instanceof SingleThreadEventLoop loop && SendRound.begin()) {
            loop.executeAfterEventLoopIteration(SendRound::end);
        }
    }

    /**
     * Takes a read, which a reader answers after the earlier appends.
     *
     * @param hidden events that it does not see, nor any after them; null: none
     * @return why it is not taken, or null
     */
    public @Nullable Failure read(KnownCommand command, Read request, @Nullable Appended hidden) {
        Node node = frontEnd.node();
        int partitionId = request.partitionIn(node);
        boolean isOfOne = partitionId != Read.ANY_PARTITION;
        Failure failure = isOfOne ? node.failureOf(partitionId) : null;
        if (failure != null) {
            return failure;
        }
        PendingRead read = new PendingRead(this, command, request, partitionId);
        if (request.isOfOneInstant()) {
            read.fixEnds(
                    IntStream.range(0, node.partitioning().partitionCount())
                            .mapToLong(id -> visibleEnd(id, hidden))
                            .toArray());
        }
        boolean isEndKnown = hidden != null && hidden.partitionId() == partitionId;
        boolean asksLeader = !isEndKnown && request.isAboutLatest() && !node.seesLatest();
        if (asksLeader) {
            read.hold();
        }
        inFlight.add(0);
        replies.add(read);
        reads.onRead(read, isOfOne ? visibleEnd(partitionId, hidden) : 0);
        if (asksLeader) {
            node.readIndex(
                    partitionId,
                    (end, unknown) -> {
                        completions.completed(new FoundEnd(read, end, unknown));
                        completions.flush();
                    });
        }
        return null;
    }

    private long visibleEnd(int partitionId, @Nullable Appended hidden) {
        return hidden != null && hidden.partitionId() == partitionId
                ? hidden.firstPartitionSequence()
                : frontEnd.node().reader().watermark(partitionId);
    }

    /** Takes a reply that is still to come. */
    public void add(EncodedReply reply) {
        if (reply.mayBeOvertaken()) {
            replies.addOvertakable(reply);
        } else {
            replies.add(reply);
        }
    }

    /** Whether the client has said that it sends no more. */
    public boolean inputEnded() {
        return inputEnded;
    }

    /** Whether an append is under way. */
    public boolean hasAppends() {
        return order.hasAppends();
    }

    /** Whether a read is under way. */
    public boolean hasReads() {
        return reads.hasReads();
    }

    /** Whether all appends have to wait for a read before them. */
    public boolean hasUnboundedReads() {
        return reads.hasUnboundedReads();
    }

    /** Whether an append with a given event id has to wait for an EGET before it. */
    public boolean hasEventReads() {
        return reads.hasEventReads();
    }

    void onAppendDone(PendingAppend append) {
        inFlight.remove(append.lengthBytes());
        boolean failed = false;
        if (append.result() instanceof Refused(var failure) && !append.isNil(failure)) {
            failed = true;
            frontEnd.metrics().onError(append.errorText(failure));
        }
        // Further work of a transaction begins now.
        startNanos = record(append.knownCommand(), append.startNanos(), failed, append.request());
        order.onAppendDone();
    }

    void onReadReleased() {
        order.onReleased();
    }

    void onReadDone(PendingRead read) {
        inFlight.remove(0);
        Frames encoded = read.reply();
        reads.onDone(read, encoded == null ? 0 : encoded.heldBytes());
        onEncoded(read);
    }

    /** Notes that the result of a reply is in. */
    public void onEncoded(EncodedReply reply) {
        Frames encoded = reply.reply();
        String error = reply.error();
        if (error != null) {
            frontEnd.metrics().onError(error);
        }
        record(reply.command(), reply.startNanos(), error != null, reply.request());
        if (closed) {
            reply.discard();
        } else if (encoded != null) {
            replies.onEncoded(encoded);
        }
    }

    /**
     * Sends pushes and takes them over.
     *
     * @param events number of events in them
     */
    public void push(PushBlock pushes, int events) {
        if (closed || closing) {
            pushes.discard();
        } else {
            metrics.onPushed(events);
            replies.push(pushes);
        }
    }

    /** Whether this is the first result of a batch that concerns this connection. */
    boolean markTouched() {
        boolean first = !touched;
        touched = true;
        return first;
    }

    /** Goes on after all results of a batch are in. */
    void afterCompletions() {
        touched = false;
        releaseReplies();
    }

    /** Goes on after something came or went that replies may have waited for. */
    private void releaseReplies() {
        if (!closed) {
            replies.release();
            resume();
        }
    }

    /** Ends the connection because something about it has failed. Called by any thread. */
    public void closeSoon(Throwable cause) {
        channel.pipeline().fireExceptionCaught(cause);
    }

    /** Ends the connection at once, without the replies that it still waits for. Any thread. */
    @SuppressWarnings("FutureReturnValueIgnored") // nobody is left who would want to know
    public void kill() {
        channel.close();
    }

    /** Whether long reads should end. Any thread. */
    boolean hasClientLeft() {
        return hasClientLeft;
    }

    /** Answers what has been taken in and closes. Called by any thread. */
    void shutDownSoon() {
        channel.eventLoop().execute(this::shutDown);
    }

    private void shutDown() {
        if (!closed) {
            shuttingDown = true;
            endIfShuttingDown();
            resume();
        }
    }

    /** Waits for work on another thread: the refusal would say that nothing was done. */
    private void endIfShuttingDown() {
        if (shuttingDown && !handler.isWorking()) {
            closing = true;
            handler.end(new Failure.ShuttingDown());
            replies.release();
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        frontEnd.connections().put(session.id(), this);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        metrics.onInput(bytes.readableBytes());
        session.onActive(System.nanoTime());
        if (closing) {
            bytes.release();
        } else {
            input.add(bytes);
            takeIn();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        resume();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (channel.isWritable() && !takingIn && !closed) {
            resume();
        }
    }

    /** Notes that the client sends no more; it may still read, as {@code printf … | nc} does. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            hasClientLeft = true;
            handler.endWait();
            resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        closed = true;
        hasClientLeft = true;
        closing = true;
        memory.release();
        handler.end(null);
        frontEnd.connections().remove(session.id());
        replies.discard();
        input.discard();
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // nobody is left who would want to know
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("connection {} was lost", session.id(), cause);
        } else {
            LOG.error("closing connection {} because of an internal error", session.id(), cause);
        }
        ctx.close();
    }

    /** Resumes all that can go on, and sends replies that are ready. */
    private void resume() {
        dispatchReads();
        if (stalled && mayResume()) {
            stalled = false;
        }
        takeIn();
        send();
    }

    /** Dispatches reads; returns whether one was answered, which others may have waited for. */
    private boolean dispatchReads() {
        boolean answered = reads.dispatch();
        if (answered) {
            replies.release();
        }
        return answered;
    }

    private void takeIn() {
        if (takingIn) {
            return;
        }
        takingIn = true;
        startNanos = System.nanoTime();
        try {
            do {
                takeRequests();
            } while (dispatchReads());
        } finally {
            takingIn = false;
        }
        input.trim();
        if (!inputEnded && channel.isOpen()) {
            // After its end the input is no longer watched, and asking for more fails.
            channel.config().setAutoRead(!stalled && !hasEnoughBehindWait());
        }
    }

    private void takeRequests() {
        try {
            boolean more = true;
            while (more && canTakeIn()) {
                more = takeRequest();
            }
        } catch (ProtocolException e) {
            onProtocolError(e);
        }
    }

    /** Whether enough has been read after a command that nothing may overtake. */
    private boolean hasEnoughBehindWait() {
        return handler.isWaiting() && input.lengthBytes() >= READ_BEHIND_WAIT_BYTES;
    }

    /** Carries the next request out; returns false if it is not there yet. */
    private boolean takeRequest() throws ProtocolException {
        if (handler.isWaiting()) {
            boolean went = handler.retry();
            endIfShuttingDown();
            endRequest();
            return went;
        }
        if (handler.answersPings() && !access.isLimited() && takePings()) {
            return true;
        }
        Arguments request = input.take();
        if (request == null) {
            return false;
        }
        errorReplied = false;
        slowCommands.begin(request);
        handler.handle(request);
        endRequest();
        return true;
    }

    /** Forgets the request unless it waits; pending replies keep what they need of it. */
    private void endRequest() {
        if (!handler.keepsRequest()) {
            slowCommands.end();
        }
    }

    private boolean takePings() {
        int count = input.takePings(PING_BATCH);
        if (count == 0) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            replies.immediate(PingFrame.PONG);
        }
        long end = System.nanoTime();
        metrics.onFinished(frontEnd.commands().ping().index(), count, (end - startNanos) / count);
        slowCommands.onPings((end - startNanos) / count);
        startNanos = end;
        return true;
    }

    /** Records a command that was answered at once. */
    public void onAnswered(KnownCommand command) {
        startNanos = record(command, startNanos, errorReplied, slowCommands.current());
        errorReplied = false;
    }

    /**
     * Begins the next command of a transaction.
     *
     * @param request null: there is none
     * @param afterStoring whether events of the transaction are stored
     */
    public void onQueuedCommand(@Nullable Arguments request, boolean afterStoring) {
        hasStored = afterStoring;
        if (request == null) {
            slowCommands.end();
        } else {
            slowCommands.begin(request);
        }
    }

    /** Records an append of a transaction; if it was slow, so was the EXEC. */
    public void onAppended(KnownCommand command, long sinceNanos) {
        record(command, sinceNanos, /* failed= */ false, /* request= */ null);
    }

    /** Counts a command that was refused for its form, or is unknown. */
    public void onRejected(@Nullable KnownCommand command) {
        if (command == null) {
            metrics.onUnknownCommand();
        } else {
            metrics.onRejected(command.index());
        }
    }

    private long record(
            KnownCommand command, long sinceNanos, boolean failed, @Nullable Arguments request) {
        long end = System.nanoTime();
        metrics.onFinished(command.index(), end - sinceNanos, failed);
        slowCommands.onFinished(command, end - sinceNanos, request);
        return end;
    }

    private boolean canTakeIn() {
        if (closing) {
            // Requests are dropped now, but the pings of a WebSocket are still answered.
            stalled = !channel.isWritable();
            return false;
        }
        if (stalled) {
            return false;
        }
        if (!channel.isWritable()) {
            replies.flush();
        }
        stalled =
                !inFlight.hasRoom()
                        || !channel.isWritable()
                        || (inFlight.bytes() > 0 && frontEnd.memory().isExceeded())
                        || replies.blockedBytes() >= frontEnd.options().outputHighBytes();
        return !stalled;
    }

    /** Whether there is much room: each resumption costs a round through the event loop. */
    private boolean mayResume() {
        return inFlight.isHalfEmpty()
                && channel.isWritable()
                && replies.blockedBytes() <= frontEnd.options().outputLowBytes();
    }

    /** Tells the budget what this connection holds now, and ends it if that is too much. */
    private void account() {
        if (closed) {
            return;
        }
        // Pushes are bounded by their flow, and no reason to end a connection. Neither is lasting
        // memory: no more of it is taken when memory is used up.
        long pushed = pushFlow.unsentBytes();
        long unread = Math.max(0, unsent.lengthBytes() + replies.blockedBytes() - pushed);
        long unfinished = input.heldBytes() + (handler.keepsRequest() ? requestBytes() : 0);
        long others = inFlight.bytes() + pushed + handler.heldBytes();
        if (memory.hold(unread + unfinished, others) && !closing) {
            onMemoryExceeded(unread > unfinished);
        } else {
            unsent.watch();
        }
    }

    /** Ends the connection. Only a client that reads its replies can be told why. */
    @SuppressWarnings("FutureReturnValueIgnored") // nobody is left who would want to know
    private void onMemoryExceeded(boolean becauseOfReplies) {
        LOG.debug(
                "closing connection {}: client buffers have reached limits.memory_bytes",
                session.id());
        if (becauseOfReplies) {
            channel.close();
        } else {
            handler.dropRequest();
            replyError("ERR Protocol error: limits.memory_bytes is used up");
            closing = true;
            handler.endWait();
            send();
        }
    }

    private void onProtocolError(ProtocolException problem) {
        String text = problem.reply();
        if (text != null) {
            replyError(text);
        }
        closing = true;
    }

    private void send() {
        replies.flush();
        metrics.onOutput(replies.takeOutputBytes());
        account();
        boolean finished = closing || (inputEnded && !stalled);
        if (finished && !closed && replies.isEmpty() && !handler.keepsRequest()) {
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }
}
