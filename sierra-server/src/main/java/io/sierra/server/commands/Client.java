package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.follow.ClientChannels;
import io.sierra.server.commands.follow.ClientPoll;
import io.sierra.server.commands.follow.ClientSubscriptions;
import io.sierra.server.commands.internal.ClientState;
import io.sierra.server.commands.internal.ClientState.Kind;
import io.sierra.server.commands.workers.ClientCalls;
import io.sierra.server.connection.ClientAccess;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.FrontEnd;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.connection.PendingAppend;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.connection.RequestHandler;
import io.sierra.server.connection.Session;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client, as the commands see it. Hands each request to its command and the result to where it is
 * carried out, and keeps what earlier requests have left behind.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class Client implements RequestHandler {
    /**
     * Approximate memory of a command as a multiple of its arguments: for the streams that they
     * name, their texts, and the reply. Appends are counted when they go to their buckets.
     */
    private static final int GROWTH = 6;

    private final Commands commands;
    private final ClientConnection connection;
    private final FrontEnd frontEnd;
    private final Authorizer authorizer;
    private final AsyncCommand async;
    private final LatestStart latest;
    private final Transaction transaction;

    /** The state of the command families, indexed by kind; an element is null until first used. */
    private final @Nullable ClientState[] states = new ClientState[Kind.values().length];

    /** A request that waits for earlier ones, or for the position of LATEST. */
    private @Nullable Arguments parked;

    /** Whether it has to wait still. */
    private BooleanSupplier obstacle = Client::never;

    /** The command that is being carried out. */
    private @Nullable KnownCommand current;

    /** Whether its answer comes later. */
    private boolean answersLater;

    Client(Commands commands, ClientConnection connection, FrontEnd frontEnd) {
        this.commands = commands;
        this.connection = connection;
        this.frontEnd = frontEnd;
        this.authorizer = new Authorizer(this);
        this.async = new AsyncCommand(this);
        this.latest = new LatestStart(frontEnd.node(), connection);
        this.transaction = new Transaction(this);
    }

    /** All commands, and the objects that they share. */
    public Commands commands() {
        return commands;
    }

    /** Objects that all connections share. */
    public FrontEnd frontEnd() {
        return frontEnd;
    }

    /** The node that serves the client. */
    public Node node() {
        return frontEnd.node();
    }

    /** The client's connection. */
    public ClientConnection connection() {
        return connection;
    }

    /** The client's session. */
    public Session session() {
        return connection.session();
    }

    /** The client's user and rights. */
    public ClientAccess access() {
        return connection.access();
    }

    /** Writer for the reply to the current command. */
    public RespWriter reply() {
        return connection.reply();
    }

    /** Answers the current command with OK. */
    public void replyOk() {
        connection.reply().simple("OK");
    }

    /** Work of commands that no event loop may do. */
    public AsyncCommand async() {
        return async;
    }

    /** The transaction between MULTI and EXEC. */
    public Transaction transaction() {
        return transaction;
    }

    /**
     * @deprecated Use {@link ClientSubscriptions#of}.
     */
    @Deprecated
    public ClientSubscriptions subscriptions() {
        return ClientSubscriptions.of(this);
    }

    /**
     * @deprecated Use {@link ClientChannels#of}.
     */
    @Deprecated
    public ClientChannels channels() {
        return ClientChannels.of(this);
    }

    /**
     * @deprecated Use {@link ClientPoll#of}.
     */
    @Deprecated
    public ClientPoll poll() {
        return ClientPoll.of(this);
    }

    /**
     * @deprecated Use {@link ClientCalls#of}.
     */
    @Deprecated
    public ClientCalls calls() {
        return ClientCalls.of(this);
    }

    /** Returns the client's state of one kind, creating it on first use. Not public API. */
    public <T extends ClientState> T state(Kind kind, Class<T> type, Function<Client, T> factory) {
        ClientState state = states[kind.ordinal()];
        if (state == null) {
            state = factory.apply(this);
            states[kind.ordinal()] = state;
        }
        return type.cast(state);
    }

    private boolean anyState(Predicate<ClientState> condition) {
        for (ClientState state : states) {
            if (state != null && condition.test(state)) {
                return true;
            }
        }
        return false;
    }

    // ---- Requests

    @Override
    public void handle(Arguments request) {
        CommandEntry command = null;
        try {
            command = commandOf(request);
            if (access().isLimited() && !authorizer.authorizes(command, request)) {
                return;
            }
            requireRoom(command);
            requirePlace(command, request);
            session().onCommand(command);
            handle(command, request, commands.parse(command, request, this));
        } catch (RefusedException e) {
            reject(command, e.text());
        }
    }

    private CommandEntry commandOf(Arguments request) {
        String refusal = request.refusal();
        if (refusal != null) {
            throw new RefusedException(refusal);
        }
        if (!request.kind(0).canBeName()) {
            throw new RefusedException("INVALIDARG invalid type for command name");
        }
        CommandEntry command = commands.find(request.bytes(0));
        if (command == null) {
            throw new RefusedException(UnknownCommand.text(request, commands.table().names()));
        }
        return command;
    }

    private void requireRoom(CommandEntry command) {
        if (!command.isWrite()) {
            long bytes = connection.requestBytes();
            Failure noMemory = connection.takeMemory((GROWTH - 1) * bytes, GROWTH * bytes);
            if (noMemory != null) {
                throw new RefusedException(noMemory);
            }
        }
    }

    /** Refuses a command that cannot come where it does. */
    private void requirePlace(CommandEntry command, Arguments request) {
        if (anyState(ClientState::isRestricted) && !command.command().goesWithMessages()) {
            throw new RefusedException(
                    "ERR Can't execute '"
                            + command.fullName(request)
                            + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are"
                            + " allowed in this context");
        }
        String instead = transaction.isOpen() ? command.command().insteadInTransaction() : null;
        if (instead != null) {
            throw new RefusedException(
                    "ERR Command not allowed inside a transaction: send '"
                            + (command.name() + "' before MULTI or after EXEC" + instead));
        }
    }

    private void handle(CommandEntry command, Arguments words, Request parsed) {
        Request request = parsed;
        User limits = access().limits();
        if (limits != null && parsed instanceof Read read) {
            request = read.seenBy(limits, frontEnd.access().hidden());
        } else if (parsed instanceof Request.Append(var write, _)) {
            String refusal = access().refusal(write);
            if (refusal != null) {
                throw new RefusedException(refusal);
            }
        }
        if (transaction.isOpen() && !command.command().isNeverQueued()) {
            requireMemory();
            transaction.add(new QueuedCommand(command, words, request));
            reply().simple("QUEUED");
            return;
        }
        obstacle = obstacleTo(request);
        if (obstacle.getAsBoolean()) {
            parked = words;
            return;
        }
        if (request instanceof Request.Follow) {
            requireMemory();
        }
        run(command, request, /* stored= */ null);
    }

    private void requireMemory() {
        if (frontEnd.memory().isExceeded()) {
            throw new RefusedException(frontEnd.memory().full());
        }
    }

    /** Tells whether a request has to wait, now and later. */
    private BooleanSupplier obstacleTo(Request request) {
        return switch (request) {
            case Request.Now now -> now.mustWait();
            case Request.Append(var write, _) ->
                    mustWait(write) ? () -> mustWait(write) : Client::never;
            case Read read -> read.isOfOneInstant() ? connection::hasAppends : Client::never;
            case Request.Follow follow ->
                    hasRequestsUnderWay() || latest.isReached(follow.latest())
                            ? this::hasRequestsUnderWay
                            : latest::isSearching;
        };
    }

    private static boolean never() {
        return false;
    }

    /** Whether an append has to wait, because a read before it would see its events. */
    boolean mustWait(Command.Write write) {
        return connection.hasUnboundedReads() || (connection.hasEventReads() && hasGivenIds(write));
    }

    /**
     * Whether earlier appends or reads are under way. A command that has the server append or erase
     * waits for them: a read sees an erasure whatever its watermark.
     */
    public boolean hasRequestsUnderWay() {
        return connection.hasAppends() || connection.hasReads();
    }

    /** Whether an EGET may look for one of the events; nobody can know generated ids before. */
    private static boolean hasGivenIds(Command.Write write) {
        for (NewEvent event : write.events()) {
            if (event.id() != null) {
                return true;
            }
        }
        return false;
    }

    /**
     * Carries a request out.
     *
     * @param stored events of its transaction, which reads do not see; null if there are none
     */
    void run(CommandEntry command, Request request, @Nullable StoredEvents stored) {
        KnownCommand outer = current; // EXEC carries out others
        boolean outerAnswersLater = answersLater;
        current = command;
        answersLater = false;
        try {
            switch (request) {
                case Request.Now now -> now.answer().run();
                case Request.Append(var write, var reply) ->
                        append(new PendingAppend(write, reply, connection, command));
                case Read read -> read(command, read, stored);
                case Request.Follow follow -> follow.begin().run();
            }
        } catch (RefusedException e) {
            connection.replyError(e.text());
        }
        if (!answersLater) {
            connection.onAnswered(command);
        }
        current = outer;
        answersLater = outerAnswersLater;
    }

    /** The command that is being carried out; null if none is. */
    public @Nullable KnownCommand current() {
        return current;
    }

    /** Runs a part of a command, which may end with an error reply. */
    void answer(Runnable part) {
        try {
            part.run();
        } catch (RefusedException e) {
            connection.replyError(e.text());
        }
    }

    /** Notes that the command that is being carried out gets its reply from elsewhere. */
    public void answerLater() {
        answersLater = true;
    }

    /** Hands an append to its bucket. */
    void append(PendingAppend append) {
        Failure refusal = connection.append(append);
        if (refusal != null) {
            append.discard();
            throw new RefusedException(append.errorText(refusal));
        }
        answerLater();
    }

    private void read(CommandEntry command, Read read, @Nullable StoredEvents stored) {
        if (stored != null && stored.has(read.eventId())) {
            reply().nullValue();
            return;
        }
        Failure refusal = connection.read(command, read, stored == null ? null : stored.all());
        if (refusal != null) {
            throw new RefusedException(refusal);
        }
        answerLater();
    }

    /** Answers a command that is not carried out, which ends a transaction as well. */
    void reject(@Nullable CommandEntry command, String text) {
        transaction.onRejected();
        connection.replyError(text);
        connection.onRejected(command);
    }

    // ---- Requests that wait

    @Override
    public boolean isWaiting() {
        return keepsRequest() || anyState(ClientState::isWaiting) || transaction.isRunning();
    }

    @Override
    public boolean retry() {
        if (async.isPending()) {
            return async.finish();
        }
        Arguments request = parked;
        if (request == null || obstacle.getAsBoolean()) {
            return false;
        }
        parked = null;
        handle(request);
        return true;
    }

    @Override
    public boolean keepsRequest() {
        return parked != null || async.isPending();
    }

    @Override
    public boolean isWorking() {
        return async.isPending();
    }

    @Override
    public boolean dropRequest() {
        boolean had = keepsRequest();
        parked = null;
        latest.drop();
        async.drop();
        return had;
    }

    @Override
    public void endWait() {
        for (ClientState state : states) {
            if (state != null) {
                state.endWait();
            }
        }
    }

    @Override
    public boolean answersPings() {
        return !anyState(ClientState::isRestricted) && !transaction.isOpen();
    }

    // ---- What requests leave behind

    @Override
    public long heldBytes() {
        long bytes = transaction.heldBytes();
        for (ClientState state : states) {
            bytes += state == null ? 0 : state.heldBytes();
        }
        return bytes;
    }

    @Override
    public void end(@Nullable Failure reason) {
        for (ClientState state : states) {
            if (state != null) {
                state.end(reason);
            }
        }
        boolean hadRequest = dropRequest();
        if (reason != null && hadRequest) {
            connection.replyError(ErrorReplies.of(reason));
        }
    }

    @Override
    public void onChangedRights(boolean isGone) {
        boolean isBusy =
                anyState(ClientState::isBusy) || transaction.isOpen() || transaction.isRunning();
        if (!isGone && !isBusy) {
            return;
        }
        if (async.isPending()) { // a user who changed his own rights gets his answer
            ClientState subscriptions = states[Kind.SUBSCRIPTIONS.ordinal()];
            if (subscriptions != null) {
                subscriptions.end(/* reason= */ null);
            }
            async.closeAfterwards();
        } else {
            connection.kill();
        }
    }
}
