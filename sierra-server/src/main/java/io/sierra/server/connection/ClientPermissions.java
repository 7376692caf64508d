package io.sierra.server.connection;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.AccessControl;
import io.sierra.server.access.Account;
import io.sierra.server.access.AuthorizedEventReader;
import io.sierra.server.access.User;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.state.UserAccountStream;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The login state of one client connection, and the permission checks for its requests. For an
 * unrestricted client, the only check is {@link #needsAuthorization}. All clients are unrestricted
 * until users are defined.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientPermissions {
    /** The command flag that exempts a command from authentication. */
    private static final String NEEDS_NO_LOGIN = "no_auth";

    private static final String NO_LOGIN = "NOAUTH Authentication required.";
    private static final String NO_LOGIN_WITH_HELLO =
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO"
                    + " <proto> AUTH <user> <pass> option can be used to authenticate the client"
                    + " and select the RESP protocol version at the same time";
    private static final String NO_STREAM_PERMISSION = "NOPERM No permissions to access a key";

    /** The error for a channel that the client may not subscribe to. */
    public static final String NO_CHANNEL = "NOPERM No permissions to access a channel";

    /** The error of a node that may have missed a change of the users. */
    public static final String UNCONFIRMED_USERS = ErrorReplies.of(new Failure.UnconfirmedUsers());

    private final AccessControl access;
    private final boolean isTrusted;
    private final Runnable onLoginRevoked;

    /** True once the user accounts have been loaded. Never reverts to false. */
    private boolean usersLoaded;

    private boolean hasLoggedIn;

    /** The user as of a login that an unconfirmed user list has admitted, or else null. */
    @Published private volatile @Nullable User provisionalUser;

    /** The logged-in account, or null before authentication. Read by {@code CLIENT LIST}. */
    @Published private volatile @Nullable Account account;

    ClientPermissions(
            AccessControl access,
            @Nullable SocketAddress client,
            @Nullable SocketAddress server,
            Runnable onLoginRevoked) {
        this.access = access;
        this.onLoginRevoked = onLoginRevoked;
        this.isTrusted = access.protectedMode().trusts(client, server);
        this.usersLoaded = access.areUsersLoaded();
        resetLogin();
    }

    public void resetLogin() {
        Account everybody = access.accounts().defaultAccount();
        hasLoggedIn = false;
        setAccount(isTrusted && everybody.user().allowsPasswordlessLogin() ? everybody : null);
    }

    /** Sets the client's user, and returns true if the user changed. */
    public boolean logIn(Account newAccount) {
        Account old = account;
        setAccount(newAccount);
        hasLoggedIn = true;
        return old != newAccount;
    }

    private void setAccount(@Nullable Account newAccount) {
        account = newAccount;
        provisionalUser =
                newAccount != null && access.areLoginsProvisional() ? newAccount.user() : null;
    }

    boolean isProvisional() {
        return provisionalUser != null;
    }

    /** Returns true if the login is provisional, and the users are now confirmed. Thread-safe. */
    boolean needsReview() {
        return provisionalUser != null && !access.areLoginsProvisional();
    }

    /** Ends a provisional login if the confirmed list has changed or disabled its password. */
    void reviewProvisionalLogin() {
        User admitted = provisionalUser;
        Account known = account;
        if (admitted != null && known != null && needsReview()) {
            provisionalUser = null;
            if (!known.user().acceptsAllPasswordsOf(admitted)) {
                resetLogin();
                onLoginRevoked.run();
            }
        }
    }

    /**
     * Returns true unless protected mode forbids this client to log in as the user. As in Redis,
     * protected mode applies only if the default user has no password: other users without a
     * password were created deliberately.
     */
    public boolean mayLogInAs(Account wanted) {
        return isTrusted
                || !wanted.user().allowsPasswordlessLogin()
                || !access.accounts().defaultAccount().user().allowsPasswordlessLogin();
    }

    /** Returns true if the client is logged in as one of the accounts. Thread-safe. */
    boolean concerns(Set<Account> accounts) {
        Account known = account;
        return known != null && accounts.contains(known);
    }

    /** Returns the client's account, or null if the client must authenticate. */
    public @Nullable Account account() {
        return account;
    }

    /** Returns the user name. Before authentication this is the default user's, as in Redis. */
    public String userName() {
        Account known = account;
        return known == null ? User.DEFAULT : known.name();
    }

    /** Returns true if the client is restricted or unauthenticated, or users are loading. */
    public boolean isRestricted() {
        if (!areUsersKnown()) {
            return true;
        }
        Account known = account;
        return known == null || known.userIfRestricted() != null;
    }

    /**
     * Returns true if a request needs {@link #mustWaitForUsers} and {@link #authorizationError}.
     */
    public boolean needsAuthorization() {
        return isRestricted() || provisionalUser != null || !access.areUsersConfirmed();
    }

    private boolean areUsersKnown() {
        if (!usersLoaded && access.areUsersLoaded()) {
            usersLoaded = true;
            if (!hasLoggedIn) {
                resetLogin(); // the loaded users may require authentication
            }
        }
        return usersLoaded;
    }

    /** Returns the user if the user's permissions are restricted, or else null. */
    public @Nullable User userIfRestricted() {
        Account known = account;
        return known == null ? null : known.userIfRestricted();
    }

    /** Returns true if the client may read every stream except {@code $users}. */
    public boolean mayReadAllStreams() {
        User limits = userIfRestricted();
        return limits == null || limits.mayReadAllStreams();
    }

    /** Returns true if the list is not empty and the client may read all of its streams. */
    public boolean mayReadAll(List<byte[]> streams) {
        return !streams.isEmpty()
                && streams.stream()
                        .allMatch(id ->
                                StreamId.problemWith(id) == null && mayRead(StreamId.ofUtf8(id)));
    }

    /**
     * Returns true if the command cannot be authorized until the users are loaded and confirmed.
     */
    public boolean mustWaitForUsers(CommandSpec command, Arguments request) {
        String name = nameOf(command, request);
        if (name == null || command.flags().contains(NEEDS_NO_LOGIN)) {
            return false;
        }
        return areUsersKnown()
                ? access.isUserConfirmationPending() && !access.acceptsUnconfirmedUsers(name)
                : !access.isAllowedBeforeUsersLoad(name);
    }

    public boolean needsLogin() {
        if (account == null) {
            resetLogin(); // the default user's password may have been removed
        }
        return account == null;
    }

    /** Returns the error text if the client may not run the command, or else null. */
    public @Nullable String authorizationError(CommandSpec command, Arguments request) {
        if (command.flags().contains(NEEDS_NO_LOGIN)) {
            return null;
        }
        boolean isConfirmed = access.areUsersConfirmed();
        reviewProvisionalLogin();
        Account known = needsLogin() ? null : account;
        if (known == null) {
            return authRequiredError();
        }
        String name = nameOf(command, request);
        if (!isConfirmed && name != null && !access.acceptsUnconfirmedUsers(name)) {
            return UNCONFIRMED_USERS;
        }
        return name == null || known.user().mayRun(name)
                ? null
                : "NOPERM User %s has no permissions to run the '%s' command"
                        .formatted(known.name(), name);
    }

    /** Returns the "authentication required" error for HELLO, which has its own AUTH option. */
    public String helloAuthRequiredError() {
        String text = authRequiredError();
        return text.equals(NO_LOGIN) ? NO_LOGIN_WITH_HELLO : text;
    }

    public String authRequiredError() {
        if (access.isDefaultUserLocked()) {
            return "NOAUTH " + UserAccountStream.NO_PASSWORD;
        }
        return access.accounts().defaultAccount().user().allowsPasswordlessLogin()
                ? access.protectedMode().denialMessage()
                : NO_LOGIN;
    }

    /** Returns the command's ACL name, or null for an unknown subcommand (needs no permission). */
    private static @Nullable String nameOf(CommandSpec command, Arguments request) {
        CommandSpec subcommand = command.subcommandOf(request);
        if (subcommand != null) {
            return command.name() + "|" + subcommand.name();
        }
        boolean needsSubcommand = !command.subcommands().isEmpty() && !command.hasValidArity(1);
        return needsSubcommand ? null : command.name();
    }

    /** Returns the error text if the client may not append these events, or else null. */
    public @Nullable String authorizationError(Command.Write write) {
        User limits = userIfRestricted();
        if (limits != null) {
            for (NewEvent event : write.events()) {
                StreamId stream = event.streamId();
                if (!limits.mayAppendTo(
                        Deadline.isCreatedHere(event) ? Deadline.streamOf(stream) : stream)) {
                    return NO_STREAM_PERMISSION;
                }
            }
            for (StreamCheck check : write.checks()) {
                // An append reveals the version of its stream anyway.
                if (!limits.mayRead(check.streamId())
                        && (write.events().isEmpty() || !limits.mayAppendTo(check.streamId()))) {
                    return NO_STREAM_PERMISSION;
                }
            }
        }
        for (NewEvent event : write.events()) {
            String problem =
                    SystemStreamWriteGuard.problemWith(
                            event.streamId(),
                            write.partitionKey(),
                            event.name(),
                            event.payload(),
                            event.metadata(),
                            /* isCopy= */ event.id() != null && event.timestampMillis() >= 0);
            if (problem != null) {
                return "INVALIDARG " + problem;
            }
            if (Deadline.isRecord(event, write.partitionKey()) && !Deadline.isCreatedHere(event)) {
                return "INVALIDARG stream %s is a system stream: use ELATER"
                        .formatted(event.streamId());
            }
            if (access.isReservedForRetention(event.streamId())) {
                return "INVALIDARG " + SystemStreamWriteGuard.USE_ERETAIN;
            }
        }
        return null;
    }

    /** Throws if the request names a stream that the client may not read, existing or not. */
    public void requireReadable(Request request) {
        if (userIfRestricted() != null) {
            request.streams().forEach(this::requireReadable);
        }
    }

    /** Throws if the client may not read the stream, whether or not it exists. */
    public void requireReadable(StreamId stream) {
        if (!mayRead(stream)) {
            throw new CommandRejectedException(
                    "%s: this user may not read the stream %s"
                            .formatted(NO_STREAM_PERMISSION, TextExcerpt.of(stream.utf8())));
        }
    }

    public boolean mayRead(StreamId stream) {
        User limits = userIfRestricted();
        return limits == null || limits.mayRead(stream);
    }

    public EventFilter restrictToReadable(EventFilter filter) {
        Account known = account;
        if (known == null || known.userIfRestricted() == null) {
            return filter;
        }
        EventFilter visible = AuthorizedEventReader.filter(known);
        return EventFilter.ALL.equals(filter) ? visible : filter.and(visible);
    }

    public boolean maySubscribe(boolean arePatterns, Arguments request) {
        User limits = userIfRestricted();
        for (int i = 1; i < request.count() && limits != null; i++) {
            boolean isAllowed =
                    arePatterns
                            ? limits.maySubscribeToPattern(request.text(i))
                            : limits.maySubscribeToChannel(request.bytes(i));
            if (!isAllowed) {
                return false;
            }
        }
        return true;
    }

    /** Returns the error text for a failed append, without revealing a hidden stream's name. */
    String textOf(Failure failure, PartitionKey key) {
        return failure instanceof Failure.EventIdConflict(var id, var stream, _) && !mayRead(stream)
                ? "IDCONFLICT event " + id + " already exists with other content"
                : ErrorReplies.ofAppend(failure, key);
    }
}
