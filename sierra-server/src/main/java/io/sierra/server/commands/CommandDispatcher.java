package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ClientCommandState.Kind;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.ClientPermissions;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ClientSession;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.ConnectionServices;
import io.sierra.server.connection.ConsumerPosition;
import io.sierra.server.connection.PendingAppend;
import io.sierra.server.connection.Request;
import io.sierra.server.connection.RequestHandler;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the commands of one client connection. It parses each request, routes it to a writer
 * thread, a reader thread or the event loop, and holds the state that outlives a request, such as
 * transactions and subscriptions.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class CommandDispatcher implements RequestHandler {
    /**
     * Estimated memory use of a command as a multiple of its argument size, covering the parsed
     * arguments and the reply. Appends are instead accounted for when they are sent to a bucket.
     */
    private static final int MEMORY_FACTOR = 6;

    private final CommandRegistry commands;
    private final ClientConnection connection;
    private final ConnectionServices frontEnd;
    private final CommandAuthorizer authorizer;
    private final AsyncCommand async;
    private final Transaction transaction;
    private final RejectedMultiGuard rejectedTransaction = new RejectedMultiGuard();

    /** The state of the command families, indexed by kind; an element is null until first used. */
    private final @Nullable ClientCommandState[] states =
            new ClientCommandState[Kind.values().length];

    private @Nullable DeferredRequest deferred;

    private @Nullable CommandDescriptor current;

    private boolean answersLater;

    /**
     * A request that cannot run yet, and blocks all later requests. When the wait ends, the request
     * is authorized and parsed again, and may be deferred again for another reason.
     *
     * @param mustWait returns true until the wait ends
     * @param precheck the lookup that was started for the request, or null
     */
    private record DeferredRequest(
            Arguments words, BooleanSupplier mustWait, @Nullable AsyncRequestPrecheck precheck) {}

    CommandDispatcher(
            CommandRegistry commands, ClientConnection connection, ConnectionServices frontEnd) {
        this.commands = commands;
        this.connection = connection;
        this.frontEnd = frontEnd;
        this.authorizer = new CommandAuthorizer(this);
        this.async = new AsyncCommand(this);
        this.transaction = new Transaction(this);
    }

    public CommandRegistry commands() {
        return commands;
    }

    public ConnectionServices connectionServices() {
        return frontEnd;
    }

    public Node node() {
        return frontEnd.node();
    }

    public SubscriptionManager subscriptions() {
        return commands.subscriptions();
    }

    public ClientConnection connection() {
        return connection;
    }

    public ClientSession session() {
        return connection.session();
    }

    /** Returns the guard for the polls and subscriptions that the client starts now. */
    public StalenessGuard stalenessGuard() {
        return node().cluster() == null || session().readsLocally()
                ? StalenessGuard.NONE
                : subscriptions().stalenessGuard();
    }

    public ClientPermissions permissions() {
        return connection.permissions();
    }

    public RespWriter replyWriter() {
        return connection.replyWriter();
    }

    public void replyOk() {
        connection.replyWriter().writeSimpleString("OK");
    }

    /** Returns the runner for work that must not block the event loop. */
    public AsyncCommand asyncCommand() {
        return async;
    }

    public Transaction transaction() {
        return transaction;
    }

    /** Returns the client's state of one kind, creating it on first use. */
    @SuppressWarnings("EnumOrdinal") // unlike an EnumMap, an array is iterated without allocation
    public <T extends ClientCommandState> T getOrCreateState(
            Kind kind, Class<T> type, Function<CommandDispatcher, T> factory) {
        ClientCommandState state = states[kind.ordinal()];
        if (state == null) {
            state = factory.apply(this);
            states[kind.ordinal()] = state;
        }
        return type.cast(state);
    }

    private boolean anyState(Predicate<ClientCommandState> condition) {
        for (ClientCommandState state : states) {
            if (state != null && condition.test(state)) {
                return true;
            }
        }
        return false;
    }

    // ---- Request dispatch

    @Override
    public void handle(Arguments request) {
        handle(request, /* finished= */ null);
    }

    /** Handles a new request, or a deferred request whose precheck, if any, has finished. */
    private void handle(Arguments request, @Nullable AsyncRequestPrecheck finished) {
        CommandEntry command = null;
        try {
            command = commandOf(request);
            detectInteractiveShell(request);
            rejectedTransaction.requireOutside(command, connection.hasPendingInput());
            authorizer.trackUser();
            if (permissions().needsAuthorization() && !authorizer.authorizes(command, request)) {
                return;
            }
            reserveMemory(command);
            requireAllowedInCurrentMode(command, request);
            session().onCommand(command);
            dispatch(command, request, commands.parse(command, request, this), finished);
        } catch (CommandRejectedException e) {
            reject(command, e.errorReply());
        }
    }

    /** Precedes authorization, because redis-cli asks only once, even if the user logs in later. */
    private void detectInteractiveShell(Arguments request) {
        if (request.count() == 2
                && request.isKeyword(0, "COMMAND")
                && request.isKeyword(1, "DOCS")) {
            session().onDocsRequested();
        }
    }

    private CommandEntry commandOf(Arguments request) {
        CommandRejectedException.throwIfPresent(request.rejection());
        if (!request.kind(0).canBeCommandName()) {
            throw new CommandRejectedException("INVALIDARG invalid type for command name");
        }
        CommandEntry command = commands.find(request.bytes(0));
        if (command == null) {
            throw new CommandRejectedException(
                    UnknownCommandError.text(request, commands.table().names()));
        }
        return command;
    }

    private void reserveMemory(CommandEntry command) {
        if (!command.isWrite()) {
            long bytes = connection.lastRequestBytes();
            Failure noMemory =
                    connection.reserveMemory((MEMORY_FACTOR - 1) * bytes, MEMORY_FACTOR * bytes);
            CommandRejectedException.throwIfPresent(noMemory);
        }
    }

    /** Rejects a command that is not allowed in subscriber mode or in a transaction. */
    private void requireAllowedInCurrentMode(CommandEntry command, Arguments request) {
        if (anyState(ClientCommandState::isInSubscriberMode)
                && !command.command().isAllowedInSubscriberMode()) {
            throw new CommandRejectedException(
                    "ERR Can't execute '"
                            + command.fullName(request)
                            + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are"
                            + " allowed in this context");
        }
        String instead = transaction.isOpen() ? command.command().transactionRejectionHint() : null;
        if (instead != null) {
            throw new CommandRejectedException(
                    "ERR Command not allowed inside a transaction: send '"
                            + (command.name() + "' before MULTI or after EXEC" + instead));
        }
    }

    private void dispatch(
            CommandEntry command,
            Arguments words,
            Request request,
            @Nullable AsyncRequestPrecheck finished) {
        if (request instanceof ClientReadRequest
                || (request instanceof Request.Follow follow && follow.isConsumer())) {
            permissions().requireReadable(request);
        }
        if (request instanceof Request.Append(var write, _)) {
            CommandRejectedException.throwIfPresent(permissions().authorizationError(write));
            if (finished != null) {
                finished.requirePassed();
            } else if (defersForKeyCheck(write, words)) {
                return;
            }
        } else if (command.command().readsUsers(words)) {
            if (finished != null) {
                finished.requirePassed();
            } else if (!frontEnd.access().areUsersAlwaysCurrent() && !session().readsLocally()) {
                defer(
                        words,
                        ReadBarrierPrecheck.await(
                                frontEnd.access().readBarrier(),
                                connection,
                                /* isPubSub= */ false));
                return;
            }
        }
        if (transaction.isOpen() && !command.command().runsImmediatelyInTransaction()) {
            transaction.add(new QueuedCommand(command, words, request));
            replyWriter().writeSimpleString("QUEUED");
            return;
        }
        BooleanSupplier mustWait = waitConditionOf(request);
        if (mustWait.getAsBoolean()) {
            deferred = new DeferredRequest(words, mustWait, finished);
            return;
        }
        if (request instanceof Request.Follow follow) {
            if (finished != null) {
                finished.requirePassed();
            } else if (defersForFirstContact(follow, words)
                    || defersForLatest(command, follow, words)) {
                return;
            }
            if (!(finished instanceof DivergencePrecheck) && defersForDivergence(follow, words)) {
                return;
            }
            requireMemory();
        }
        run(command, request, /* stored= */ null);
    }

    /** Defers an append that needs a {@link AmbiguousPartitionKeyCheck}, and returns true if so. */
    private boolean defersForKeyCheck(Command.Write write, Arguments words) {
        StreamId stream = AmbiguousPartitionKeyCheck.ambiguousStream(write, words);
        if (stream == null) {
            return false;
        }
        if (connection.hasAppendsInFlight()) { // an earlier append may create the stream
            deferred =
                    new DeferredRequest(
                            words, connection::hasAppendsInFlight, /* precheck= */ null);
        } else {
            defer(
                    words,
                    AmbiguousPartitionKeyCheck.start(
                            stream, write.partitionKey(), node(), connection));
        }
        return true;
    }

    /** Defers a consumer on a node that has just started, and returns true if so. */
    private boolean defersForFirstContact(Request.Follow follow, Arguments words) {
        CompletableFuture<Void> contact = stalenessGuard().initialConnectivity();
        if (!follow.isConsumer() || contact.isDone()) {
            return false;
        }
        deferred = new DeferredRequest(words, () -> !contact.isDone(), /* precheck= */ null);
        var _ = contact.thenRun(connection::resumeSoon);
        return true;
    }

    /** Defers a request that needs a {@link ReadBarrierPrecheck}, and returns true if so. */
    private boolean defersForLatest(CommandEntry command, Request.Follow follow, Arguments words) {
        StalenessGuard guard = stalenessGuard();
        if (StalenessGuard.NONE.equals(guard)) {
            return false;
        }
        int[] partitionIds =
                follow.latest()
                        .get()
                        .filter(node().partitioning()::hasPartition)
                        .distinct()
                        .toArray();
        if (partitionIds.length == 0) {
            return false;
        }
        boolean isPubSub = command.command().isAllowedInSubscriberMode();
        defer(
                words,
                ReadBarrierPrecheck.await(guard.readBarrier(partitionIds), connection, isPubSub));
        return true;
    }

    /** Defers a request that needs a {@link DivergencePrecheck}, and returns true if so. */
    private boolean defersForDivergence(Request.Follow follow, Arguments words) {
        DivergenceCheck check = new DivergenceCheck(node(), stalenessGuard());
        List<ConsumerPosition> positions =
                follow.positions().get().stream().filter(check::isInDoubt).toList();
        if (positions.isEmpty()) {
            return false;
        }
        defer(words, DivergencePrecheck.start(check, positions, connection));
        return true;
    }

    private void defer(Arguments words, AsyncRequestPrecheck precheck) {
        deferred = new DeferredRequest(words, precheck::isRunning, precheck);
    }

    private void requireMemory() {
        if (frontEnd.memory().isNearlyFull()) {
            throw new CommandRejectedException(frontEnd.memory().memoryFullFailure());
        }
    }

    /** Returns a condition that is true while the request must wait for earlier requests. */
    private BooleanSupplier waitConditionOf(Request request) {
        return switch (request) {
            case Request.Now now -> now.mustWait();
            case Request.Append(var write, _) ->
                    mustWait(write)
                            ? waitConditionOfAppend(hasClientEventIds(write))
                            : CommandDispatcher::never;
            case ClientReadRequest read ->
                    read.needsConsistentCut()
                            ? connection::hasAppendsInFlight
                            : CommandDispatcher::never;
            case Request.Follow _ -> this::hasRequestsInFlight;
        };
    }

    /**
     * Like {@link #mustWait}, but retains no events, whose memory is not counted while they wait.
     */
    private BooleanSupplier waitConditionOfAppend(boolean hasEventIds) {
        return () ->
                connection.hasReadsWithoutWatermark()
                        || (hasEventIds && connection.hasEventLookupsInFlight());
    }

    private static boolean never() {
        return false;
    }

    /** Returns true if an append must wait because an earlier read would see its events. */
    boolean mustWait(Command.Write write) {
        return connection.hasReadsWithoutWatermark()
                || (connection.hasEventLookupsInFlight() && hasClientEventIds(write));
    }

    /**
     * Returns true if appends or reads are in flight. A command that makes the server append or
     * erase must wait for them, because a read sees an erasure regardless of its watermark.
     */
    public boolean hasRequestsInFlight() {
        return connection.hasAppendsInFlight() || connection.hasReadsInFlight();
    }

    /** Returns true if the append has a client-chosen event id, which an earlier EGET may read. */
    private static boolean hasClientEventIds(Command.Write write) {
        for (NewEvent event : write.events()) {
            if (event.id() != null) {
                return true;
            }
        }
        return false;
    }

    /** Executes a request. Within EXEC, its reads do not see the newly {@code stored} events. */
    void run(CommandEntry command, Request request, @Nullable TransactionEvents stored) {
        CommandDescriptor outer = current; // EXEC calls this method recursively
        boolean outerAnswersLater = answersLater;
        current = command;
        answersLater = false;
        try {
            switch (request) {
                case Request.Now now -> now.answer().run();
                case Request.Append(var write, var reply) ->
                        append(new PendingAppend(write, reply, connection, command));
                case ClientReadRequest read -> read(command, read, stored);
                case Request.Follow follow -> follow.begin().run();
            }
        } catch (CommandRejectedException e) {
            connection.replyError(e.errorReply());
        }
        if (!answersLater) {
            connection.onCommandCompleted(command);
        }
        current = outer;
        answersLater = outerAnswersLater;
    }

    public @Nullable CommandDescriptor currentCommand() {
        return current;
    }

    /** Runs part of a command and turns a rejection into an error reply. */
    void answer(Runnable part) {
        try {
            part.run();
        } catch (CommandRejectedException e) {
            connection.replyError(e.errorReply());
        }
    }

    public void deferReply() {
        answersLater = true;
    }

    void append(PendingAppend append) {
        Failure rejection = connection.submitAppend(append);
        if (rejection != null) {
            append.discard();
            throw new CommandRejectedException(append.errorText(rejection));
        }
        deferReply();
    }

    private void read(
            CommandEntry command, ClientReadRequest read, @Nullable TransactionEvents stored) {
        if (stored != null && stored.has(read.eventId())) {
            replyWriter().writeNull();
            return;
        }
        Failure rejection =
                connection.submitRead(command, read, stored == null ? null : stored.all());
        CommandRejectedException.throwIfPresent(rejection);
        deferReply();
    }

    /** Sends an error for a command that was not executed, and aborts any open transaction. */
    void reject(@Nullable CommandEntry command, String text) {
        if (command != null
                && command.name().equals("multi")
                && !transaction.isOpen()
                && !permissions().needsLogin()) {
            rejectedTransaction.begin(text, connection.hasPendingInput());
        }
        transaction.onRejected(text);
        connection.replyError(text);
        connection.onCommandRejected(command);
    }

    // ---- Waiting requests

    @Override
    public boolean blocksNextRequest() {
        return hasDeferredRequest()
                || anyState(ClientCommandState::blocksNextRequest)
                || transaction.isRunning();
    }

    @Override
    public boolean retryDeferredRequest() {
        if (async.isPending()) {
            return async.finish();
        }
        DeferredRequest request = deferred;
        if (request == null || request.mustWait().getAsBoolean()) {
            return false;
        }
        deferred = null;
        handle(request.words(), request.precheck());
        return true;
    }

    @Override
    public boolean hasDeferredRequest() {
        return deferred != null || async.isPending();
    }

    @Override
    public boolean isDeferredRequestRunning() {
        return async.isPending();
    }

    @Override
    public void stopWaiting() {
        for (ClientCommandState state : states) {
            if (state != null) {
                state.stopWaiting();
            }
        }
    }

    @Override
    public boolean allowsPingFastPath() {
        return !anyState(ClientCommandState::isInSubscriberMode) && !transaction.isOpen();
    }

    // ---- State that outlives a request

    /** Returns true if a subscription, a blocked read or a transaction is unfinished. */
    boolean isBusy() {
        return anyState(ClientCommandState::isBusy)
                || transaction.isOpen()
                || transaction.isRunning();
    }

    @Override
    public long heldBytes() {
        long bytes = transaction.heldBytes();
        for (ClientCommandState state : states) {
            bytes += state == null ? 0 : state.heldBytes();
        }
        return bytes;
    }

    @Override
    public long transactionBytes() {
        return transaction.heldBytes();
    }

    @Override
    public void abortTransaction(Failure reason) {
        transaction.onRejected(ErrorReplies.of(reason));
    }

    @Override
    public void cancelAll(@Nullable Failure reason) {
        for (ClientCommandState state : states) {
            if (state != null) {
                state.cancelAll(reason);
            }
        }
        boolean hadRequest = hasDeferredRequest();
        deferred = null;
        async.drop();
        if (reason != null && hadRequest) {
            connection.replyError(ErrorReplies.of(reason));
        }
    }

    @Override
    @SuppressWarnings("EnumOrdinal") // see state()
    public void onUserListUnconfirmed() {
        ClientCommandState channels = states[Kind.CHANNELS.ordinal()];
        if (channels != null && channels.isBusy()) {
            connection.kill(); // pub/sub has no error message that client libraries report
        }
        for (ClientCommandState state : states) {
            if (state != null) {
                state.cancelAll(new Failure.UnconfirmedUsers());
            }
        }
    }

    @Override
    @SuppressWarnings("EnumOrdinal") // see state()
    public void onPermissionsChanged(boolean isUserDeleted) {
        if (!isUserDeleted && !authorizer.hasOutdatedWork()) {
            return;
        }
        if (async.isPending()) { // still reply to a user who changed their own permissions
            ClientCommandState subscriptions = states[Kind.SUBSCRIPTIONS.ordinal()];
            if (subscriptions != null) {
                subscriptions.cancelAll(/* reason= */ null);
            }
            async.closeAfterwards();
        } else {
            connection.kill();
        }
    }
}
