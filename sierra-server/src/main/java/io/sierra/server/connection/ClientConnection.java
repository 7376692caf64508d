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
import io.sierra.cluster.node.Cluster;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.info.EventLoopMetrics;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ProtocolException;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Netty handler of one client connection. Executes pipelined requests concurrently, and sends
 * the replies in request order.
 *
 * <p>This class owns the connection's lifecycle and its request loop. {@link BackPressure} decides
 * when the loop stops reading, {@link ReadBarrierGate} and {@link PipelinedReadSequencer} when a
 * read may start, and {@link ReplyQueue} when a reply may be sent.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    /** Maximum number of PINGs answered before the output limits are checked again. */
    private static final int PING_BATCH = 1024;

    /**
     * How much input is still read (plus at most one buffer) while a request is blocked. Reading
     * must continue, because it is the only way to detect a disconnect.
     */
    private static final int BLOCKED_READ_AHEAD_BYTES = 16 << 10;

    private final ConnectionServices frontEnd;
    private final Channel channel;
    private final CompletionQueue completions;
    private final EventLoopMetrics metrics;
    private final ClientSession session;
    private final ClientPermissions access;
    private final RequestReader input;
    private final ReplyQueue replies;
    private final PipelinedReadSequencer sequencer;
    private final ReadBarrierGate barriers;
    private final ReadRequestSubmitter reads;
    private final BackPressure backPressure;
    private final RequestHandler handler;
    private final MemoryBudget.ConnectionUsage usage;
    private final ConnectionMemory memory;
    private final PushFlowControl pushFlow;
    private final CommandMetricsRecorder recorder;

    /** True if no more requests are accepted, and the connection closes after the last reply. */
    private boolean closing;

    private boolean shuttingDown;

    /** True if the client has shut down its output. The connection closes after the last reply. */
    private boolean inputEnded;

    /** True if the client has closed or half-closed the socket; TCP cannot distinguish the two. */
    @Published private volatile boolean hasClientLeft;

    private boolean closed;
    private boolean processingInput;
    private boolean touched;

    /** True until the work of a revoked login has been ended. */
    private boolean isLoginRevoked;

    private long receivedBytes;

    /** The memory used by the queued command that EXEC is running, or 0. */
    private long queuedCommandBytes;

    private boolean isTransactionCommitted;

    ClientConnection(
            ConnectionServices frontEnd,
            Channel channel,
            CompletionQueue completions,
            EventLoopMetrics metrics) {
        FrontEndOptions options = frontEnd.options();
        this.frontEnd = frontEnd;
        this.channel = channel;
        this.completions = completions;
        this.metrics = metrics;
        this.session =
                new ClientSession(
                        frontEnd.lastConnectionId().incrementAndGet(), options.requests());
        this.access =
                new ClientPermissions(
                        frontEnd.access(),
                        channel.remoteAddress(),
                        channel.localAddress(),
                        this::onLoginRevoked);
        this.usage = frontEnd.memory().newConnectionUsage();
        this.input = new RequestReader(channel.alloc(), options.requests().respLimits(), usage);
        this.pushFlow = new PushFlowControl(frontEnd.memory());
        this.replies = new ReplyQueue(channel, pushFlow, this::releaseReplies);
        OutputBufferMonitor output =
                new OutputBufferMonitor(
                        channel, replies, pushFlow, options.buffers(), this::resumeSoon);
        this.backPressure =
                new BackPressure(options.buffers(), channel, replies, output, frontEnd.memory());
        this.sequencer = new PipelinedReadSequencer(frontEnd.node().reader()::watermark);
        this.barriers = new ReadBarrierGate(this, frontEnd.node(), sequencer::onRead);
        this.reads =
                new ReadRequestSubmitter(
                        options,
                        frontEnd.readers(),
                        sequencer,
                        channel,
                        replies,
                        backPressure,
                        metrics,
                        completions.pacer());
        this.recorder =
                new CommandMetricsRecorder(
                        metrics,
                        frontEnd.slowLog(),
                        session,
                        () -> formatAddress(channel.remoteAddress()));
        this.handler = frontEnd.commands().create(this, frontEnd);
        this.memory =
                new ConnectionMemory(
                        channel,
                        frontEnd.memory(),
                        usage,
                        input,
                        output,
                        handler,
                        this::resumeSoon);
    }

    public ClientSession session() {
        return session;
    }

    public ClientPermissions permissions() {
        return access;
    }

    RequestHandler handler() {
        return handler;
    }

    ReadRequestSubmitter reads() {
        return reads;
    }

    /** Returns the queue through which other threads pass results to the event loop. */
    public CompletionQueue completions() {
        return completions;
    }

    /**
     * Runs a step on the event loop, and then resumes the requests and replies that were waiting.
     * May be called from any thread. The step never runs inline, and also runs after a disconnect.
     */
    public void resumeAfter(Runnable step) {
        resumeAfter(/* heldBytes= */ 0, step);
    }

    /** Like {@link #resumeAfter(Runnable)}, for a step that holds memory until it has run. */
    public void resumeAfter(int heldBytes, Runnable step) {
        completions.enqueue(new Step(this, heldBytes, step));
        completions.flush();
    }

    private void onLoginRevoked() {
        isLoginRevoked = true;
        resumeSoon();
    }

    /** Ends the work of an outdated provisional login, before it delivers another result. */
    void beforeCompletion() {
        if (access.isProvisional()) {
            if (frontEnd.access().areProvisionalLoginsStale()) {
                handler.onUserListUnconfirmed();
            } else {
                access.reviewProvisionalLogin();
            }
        }
        if (isLoginRevoked) {
            isLoginRevoked = false;
            handler.onPermissionsChanged(/* isUserDeleted= */ false);
        }
    }

    /** Resumes the requests and replies that were waiting, but never inline. */
    public void resumeSoon() {
        resumeAfter(() -> {});
    }

    private record Step(ClientConnection connection, int heldBytes, Runnable action)
            implements EventLoopCompletion {
        @Override
        public void runOnEventLoop() {
            action.run();
        }
    }

    public EventLoop eventLoop() {
        return channel.eventLoop();
    }

    public ByteBufAllocator allocator() {
        return channel.alloc();
    }

    public PushFlowControl pushFlow() {
        return pushFlow;
    }

    /** Returns true if the client has sent more than the current request. */
    public boolean hasPendingInput() {
        return input.lengthBytes() > 0;
    }

    /** Returns the memory used by the most recently decoded request. */
    public long lastRequestBytes() {
        return input.takenBytes();
    }

    /** Like {@link #lastRequestBytes}, but during EXEC for the queued command that is running. */
    long commandBytes() {
        return queuedCommandBytes > 0 ? queuedCommandBytes : lastRequestBytes();
    }

    /**
     * Reserves memory for the objects that a command creates from its arguments.
     *
     * @param moreBytes the memory needed in addition to the arguments
     * @param neededBytes the total memory needed, for the error message
     * @return a failure if the memory budget is exhausted, or else null
     */
    public @Nullable Failure reserveMemory(long moreBytes, long neededBytes) {
        return moreBytes <= MemoryBudget.ALWAYS_ALLOWED_BYTES ? null : take(moreBytes, neededBytes);
    }

    /** Returns a failure if a transaction of this size no longer fits the budget, or else null. */
    public @Nullable Failure checkMemory(long transactionBytes) {
        return transactionBytes <= MemoryBudget.ALWAYS_ALLOWED_BYTES
                ? null
                : take(/* moreBytes= */ 0, transactionBytes);
    }

    private @Nullable Failure take(long moreBytes, long neededBytes) {
        return usage.tryReserve(moreBytes, neededBytes)
                ? null
                : new Failure.MemoryFull(neededBytes, usage.limitBytes());
    }

    /** Returns the client's address, or null after a disconnect. */
    public @Nullable SocketAddress remoteAddress() {
        return channel.remoteAddress();
    }

    /** Returns the server address that the client connected to, or null after a disconnect. */
    public @Nullable SocketAddress localAddress() {
        return channel.localAddress();
    }

    /** Formats an address as {@code host:port}, or as an empty string if it is null. */
    public static String formatAddress(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress inet
                ? inet.getAddress().getHostAddress() + ":" + inet.getPort()
                : "";
    }

    long startNanos() {
        return recorder.startNanos();
    }

    /** Returns the part of the current request that the slow log would show. */
    @Nullable Arguments request() {
        return recorder.request();
    }

    /** Returns the writer for a synchronous reply to the current command. */
    public RespWriter replyWriter() {
        return replyWriter(session.version());
    }

    /** Returns the reply writer for the protocol version in effect when the command arrived. */
    public RespWriter replyWriter(RespVersion version) {
        return replies.immediate(version);
    }

    /** Returns a running count of reply bytes; see {@link ReplyQueue#encodedBytes}. */
    public long totalReplyBytes() {
        return replies.encodedBytes();
    }

    /** Sends an error reply. {@code text} starts with the error code. */
    public void replyError(String text) {
        recorder.onErrorReply();
        String replyText =
                isTransactionCommitted ? ErrorReplies.afterCommittedTransaction(text) : text;
        frontEnd.metrics().onError(replyText);
        replyWriter().writeError(withFencingReason(replyText));
    }

    /** Returns the text to send for an error, which names the fence if this node is fenced. */
    public String withFencingReason(String error) {
        return frontEnd.node().availability().fencingReason() == null
                ? error
                : ErrorReplies.forFencedNode(error);
    }

    /** Returns true if the current command is part of a transaction whose events are committed. */
    boolean isTransactionCommitted() {
        return isTransactionCommitted;
    }

    /** Stops accepting requests, and closes the connection after the last reply. */
    public void closeAfterReplies() {
        closing = true;
    }

    /** Submits an append to its bucket. Returns a failure if it is rejected, or else null. */
    public @Nullable Failure submitAppend(PendingAppend append) {
        Failure rejection = reserveMemory(append.moreBytes(), append.lengthBytes());
        if (rejection == null) {
            beginAppendBatch();
            rejection = frontEnd.node().offer(append);
        }
        if (rejection == null) {
            backPressure.onSubmitted(append.lengthBytes());
            sequencer.onAppend(append);
            replies.add(append);
        }
        return rejection;
    }

    int leaderElsewhere(int partitionId) {
        Cluster cluster = frontEnd.node().cluster();
        return cluster == null ? -1 : cluster.remoteLeaderOf(partitionId);
    }

    Node node() {
        return frontEnd.node();
    }

    /** Hands the appends of this event loop iteration to writers and other nodes together. */
    private void beginAppendBatch() {
        if (channel.eventLoop() instanceof SingleThreadEventLoop loop && PerThreadBatch.begin()) {
            loop.executeAfterEventLoopIteration(PerThreadBatch::end);
        }
    }

    /**
     * Submits a read, which runs after the connection's earlier appends.
     *
     * @param hidden an append whose events, and all later events, the read must not see; may be
     *     null
     * @return a failure if the read is rejected, or else null
     */
    public @Nullable Failure submitRead(
            CommandDescriptor command, ClientReadRequest request, @Nullable Appended hidden) {
        Node node = frontEnd.node();
        int partitionId = request.partitionId(node);
        Failure failure = ReadAdmissionCheck.failureOf(request, partitionId, node);
        if (failure != null) {
            return failure;
        }
        PendingRead read =
                new PendingRead(
                        this, command, request, partitionId, hidden, barriers.guards(request));
        backPressure.onSubmitted(read.requestBytes());
        replies.add(read);
        reads.onRead(read);
        barriers.onRead(read);
        return null;
    }

    /** Returns the length of all input so far. */
    long receivedBytes() {
        return receivedBytes;
    }

    /** Returns the length of the input up to the end of the current request. */
    long parsedBytes() {
        return receivedBytes - input.lengthBytes();
    }

    /** Reserves a position in the reply order for a reply that is not ready yet. */
    public void enqueueReply(AsyncEncodedReply reply) {
        if (reply.mayBeOvertaken()) {
            replies.addOvertakable(reply);
        } else {
            replies.add(reply);
        }
    }

    public boolean isInputClosed() {
        return inputEnded;
    }

    public boolean hasAppendsInFlight() {
        return sequencer.hasAppends();
    }

    /** Returns true if an append is in flight, or has an unknown outcome and was not retried. */
    public boolean hasUnresolvedAppends() {
        return sequencer.hasUncertainAppends();
    }

    public boolean hasReadsInFlight() {
        return reads.hasReads();
    }

    /** Returns true if appends must wait for an in-flight read that has no watermark. */
    public boolean hasReadsWithoutWatermark() {
        return reads.hasUnboundedReads() || barriers.hasHeldReads();
    }

    /** Returns true if an EGET is in flight. Appends with explicit event ids must then wait. */
    public boolean hasEventLookupsInFlight() {
        return reads.hasEventReads();
    }

    void onAppendDone(PendingAppend append) {
        backPressure.onDone(append.lengthBytes());
        if (replies.isStreaming()) { // the events stay in memory until the client reads on
            append.block();
            replies.onBlocked(append);
        }
        boolean failed = false;
        if (append.result() instanceof Refused(var failure) && !append.isNil(failure)) {
            failed = true;
            frontEnd.metrics().onError(append.errorText(failure));
        }
        // The remaining commands of a transaction are timed from here.
        recorder.startAt(
                recorder.record(
                        append.knownCommand(), append.startNanos(), failed, append.request()));
        sequencer.onAppendDone();
    }

    void onReadDone(PendingRead read) {
        int[] needed = read.takeNeededPartitions();
        if (needed != null) {
            barriers.awaitMore(read, needed, () -> runAgain(read));
        } else if (!read.isPartlySent()) {
            backPressure.onDone(read.requestBytes());
            reads.onDone(read, read.heldBytes());
            onReplyEncoded(read);
        } else if (closed) {
            read.discard();
        } else {
            reads.onPieceDone(read);
        }
    }

    private void runAgain(PendingRead read) {
        if (read.error() == null) {
            reads.resubmit(read);
        } else {
            read.runOnEventLoop();
        }
    }

    /** Called when another thread has finished encoding a reply. */
    public void onReplyEncoded(AsyncEncodedReply reply) {
        RespBuffer encoded = reply.reply();
        String error = reply.error();
        if (error != null) {
            frontEnd.metrics().onError(error);
        }
        recorder.record(reply.command(), reply.startNanos(), error != null, reply.request());
        if (closed) {
            reply.discard();
        } else if (encoded != null) {
            replies.onEncoded(encoded);
        }
    }

    /** Sends pushes that contain {@code events} events, and takes ownership of their buffer. */
    public void sendPushMessages(PendingPushMessages pushes, int events) {
        if (closed || closing) {
            pushes.discard();
        } else {
            metrics.onEventsPushed(events);
            replies.push(pushes);
        }
    }

    /** Marks the connection as part of this completion batch; returns true if newly marked. */
    boolean markTouched() {
        boolean first = !touched;
        touched = true;
        return first;
    }

    void afterCompletions() {
        touched = false;
        releaseReplies();
    }

    /** Resumes reads that have waited in the {@link EventLoopReadLimiter}. */
    void onTurn() {
        try {
            releaseReplies();
        } catch (RuntimeException | OutOfMemoryError e) {
            closeOnError(e);
        }
    }

    /** Writes the replies that are no longer blocked, and resumes processing. */
    private void releaseReplies() {
        if (!closed) {
            replies.release();
            resume();
        }
    }

    /** Closes the connection because of an error. May be called from any thread. */
    public void closeOnError(Throwable cause) {
        channel.pipeline().fireExceptionCaught(cause);
    }

    /** Closes the connection without sending pending replies. May be called from any thread. */
    @SuppressWarnings("FutureReturnValueIgnored") // a failure to close needs no handling
    public void kill() {
        channel.close();
    }

    /** Returns true if long-running reads should be cancelled. Thread-safe. */
    boolean hasClientLeft() {
        return hasClientLeft;
    }

    /** Finishes the accepted requests and then closes. May be called from any thread. */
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

    /** Closes on shutdown, after running commands: the shutdown error promises no effect. */
    private void endIfShuttingDown() {
        if (shuttingDown && !handler.isDeferredRequestRunning()) {
            closing = true;
            handler.cancelAll(new Failure.ShuttingDown());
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
        receivedBytes += bytes.readableBytes();
        metrics.onBytesReceived(bytes.readableBytes());
        session.onActive(System.nanoTime());
        if (closing) {
            bytes.release();
        } else {
            input.add(bytes);
            processInput();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        resume();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (channel.isWritable() && !processingInput && !closed) {
            resume();
        }
    }

    /** Handles a half-close. The client may still read replies, as {@code printf … | nc} does. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            hasClientLeft = true;
            memory.onInputEnded();
            handler.stopWaiting();
            resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        closed = true;
        hasClientLeft = true;
        closing = true;
        memory.release();
        handler.cancelAll(null);
        frontEnd.connections().remove(session.id());
        replies.discard();
        input.discard();
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failure to close needs no handling
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("connection {} was lost", session.id(), cause);
        } else {
            LOG.error("closing connection {} because of an internal error", session.id(), cause);
        }
        ctx.close();
    }

    /** Dispatches reads, processes buffered requests, and flushes the replies that are ready. */
    private void resume() {
        dispatchReads();
        backPressure.tryResume();
        processInput();
        send();
    }

    /** Dispatches reads. Returns true if a read completed inline, which may unblock requests. */
    private boolean dispatchReads() {
        boolean answered = reads.dispatch();
        if (answered) {
            replies.release();
        }
        return answered;
    }

    private void processInput() {
        if (processingInput) {
            return;
        }
        processingInput = true;
        recorder.startAt(System.nanoTime());
        try {
            do {
                processRequests();
            } while (dispatchReads());
        } finally {
            processingInput = false;
        }
        input.trim();
        if (!inputEnded && channel.isOpen()) {
            // After end of input the socket is no longer polled, and enabling reads would fail.
            channel.config().setAutoRead(!backPressure.isStalled() && !isBlockedReadAheadFull());
        }
    }

    private void processRequests() {
        try {
            boolean more = true;
            while (more && canProcessInput()) {
                more = processRequest();
            }
        } catch (ProtocolException e) {
            onProtocolError(e);
        }
    }

    private boolean isBlockedReadAheadFull() {
        return handler.blocksNextRequest() && input.lengthBytes() >= BLOCKED_READ_AHEAD_BYTES;
    }

    /** Processes the next request. Returns false if no request can be processed yet. */
    private boolean processRequest() throws ProtocolException {
        if (handler.blocksNextRequest()) {
            boolean progressed = handler.retryDeferredRequest();
            endIfShuttingDown();
            endRequest();
            return progressed;
        }
        if (handler.allowsPingFastPath() && !access.isRestricted() && takePings()) {
            return true;
        }
        Arguments request = input.take();
        if (request == null) {
            return false;
        }
        recorder.onRequest(request);
        handler.handle(request);
        endRequest();
        return true;
    }

    /** Releases the request unless it is deferred. Pending replies keep their own reference. */
    private void endRequest() {
        if (!handler.hasDeferredRequest()) {
            recorder.setRequest(null);
        }
    }

    private boolean takePings() {
        int count = input.takePings(PING_BATCH);
        if (count == 0) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            replies.immediate(PingFastPath.PONG);
        }
        recorder.onPings(frontEnd.commands().pingCommand(), count);
        return true;
    }

    /** Records the metrics of a command that has been answered. */
    public void onCommandCompleted(CommandDescriptor command) {
        recorder.onAnswered(command);
    }

    /**
     * Called before each command that EXEC runs, and with a null request after the last command.
     *
     * @param afterStoring true if the transaction's events are committed
     */
    public void onQueuedCommand(@Nullable Arguments request, boolean afterStoring) {
        queuedCommandBytes = request == null ? 0 : request.heldBytes();
        isTransactionCommitted = afterStoring;
        recorder.setRequest(request);
    }

    /** Records the metrics of an append in a transaction. The slow log shows only the EXEC. */
    public void onAppended(CommandDescriptor command, long sinceNanos) {
        recorder.record(command, sinceNanos, /* failed= */ false, /* words= */ null);
    }

    /** Counts a command that was rejected before execution, or is unknown (null). */
    public void onCommandRejected(@Nullable CommandDescriptor command) {
        if (command == null) {
            metrics.onUnknownCommand();
        } else {
            metrics.onCommandRejected(command.index());
        }
    }

    private boolean canProcessInput() {
        if (closing) {
            backPressure.limitOutputOnly();
            return false;
        }
        return backPressure.admitsRequest();
    }

    private void onProtocolError(ProtocolException problem) {
        String text = problem.errorReply();
        if (text != null) {
            replyError(text);
        }
        closing = true;
    }

    private void send() {
        replies.flush();
        metrics.onBytesSent(replies.takeOutputBytes());
        if (!closed) {
            memory.update(backPressure.inFlightBytes(), pushFlow.unsentBytes());
        }
        boolean finished = closing || (inputEnded && !backPressure.isStalled());
        if (finished && !closed && replies.isEmpty() && !handler.hasDeferredRequest()) {
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }
}
