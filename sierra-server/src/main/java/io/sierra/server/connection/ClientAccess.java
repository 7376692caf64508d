package io.sierra.server.connection;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.OwnEvents;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.Access;
import io.sierra.server.access.Account;
import io.sierra.server.access.AuthorizedReader;
import io.sierra.server.access.User;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.spec.CommandSpec;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * User and rights of a client. For a client that may do everything, only {@link #isLimited} is
 * checked; as long as there are no users, that is every client.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientAccess {
    /** Flag of commands that need no login. */
    private static final String NEEDS_NO_LOGIN = "no_auth";

    private static final String NO_LOGIN = "NOAUTH Authentication required.";
    private static final String NO_LOGIN_WITH_HELLO =
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO"
                    + " <proto> AUTH <user> <pass> option can be used to authenticate the client"
                    + " and select the RESP protocol version at the same time";
    private static final String NO_STREAM = "NOPERM No permissions to access a key";

    /** Error for a channel that the client may not listen to. */
    public static final String NO_CHANNEL = "NOPERM No permissions to access a channel";

    /** Names the three ways out in one sentence. */
    private static final String PROTECTED =
            "DENIED this server has no password, so it accepts only local clients: set a password"
                + " (access.password), listen only on loopback (--client-address 127.0.0.1:9090),"
                + " or allow all clients (access.protected_mode = false).";

    private final Access access;
    private final boolean isTrusted;

    /** Whether the users are known; they stay so. */
    private boolean knowsUsers;

    private boolean hasLoggedIn;

    /** Null until the client has logged in, if it has to. {@code CLIENT LIST} reads it too. */
    @Published private volatile @Nullable Account account;

    ClientAccess(Access access, @Nullable SocketAddress client, @Nullable SocketAddress server) {
        this.access = access;
        this.isTrusted = access.trusts(client, server);
        this.knowsUsers = access.areUsersKnown();
        begin();
    }

    /** Resets the login to that of a new connection. */
    public void begin() {
        Account everybody = access.accounts().everybody();
        hasLoggedIn = false;
        account = isTrusted && everybody.user().isOpen() ? everybody : null;
    }

    /** Sets the client's user; returns whether it was another one before. */
    public boolean logIn(Account newAccount) {
        Account old = account;
        account = newAccount;
        hasLoggedIn = true;
        return old != newAccount;
    }

    /**
     * Whether a login as this user counts for this client. As with Redis, only a server whose
     * default user needs no password is protected: other users without one were made on purpose.
     */
    public boolean accepts(Account wanted) {
        return isTrusted
                || !wanted.user().isOpen()
                || !access.accounts().everybody().user().isOpen();
    }

    /** Whether the client depends on the rights of one of these. Any thread. */
    boolean concerns(Set<Account> accounts) {
        Account known = account;
        return known != null && accounts.contains(known);
    }

    /** The client's user; null if it has to log in. */
    public @Nullable Account account() {
        return account;
    }

    /** The user's name; before a login the default user's, who may do nothing then, as in Redis. */
    public String userName() {
        Account known = account;
        return known == null ? User.DEFAULT : known.name();
    }

    /** Whether there is something that the client may not do, or not yet. */
    public boolean isLimited() {
        if (!areUsersKnown()) {
            return true;
        }
        Account known = account;
        return known == null || known.limits() != null;
    }

    private boolean areUsersKnown() {
        if (!knowsUsers && access.areUsersKnown()) {
            knowsUsers = true;
            if (!hasLoggedIn) {
                begin(); // the client may have to log in now
            }
        }
        return knowsUsers;
    }

    /** The user if his rights are limited, else null. For readers of events. */
    public @Nullable User limits() {
        Account known = account;
        return known == null ? null : known.limits();
    }

    /** Whether the client may see every stream except that of the users. */
    public boolean seesEveryStream() {
        User limits = limits();
        return limits == null || limits.seesEveryStream();
    }

    /** Whether the client may see these streams, of which there is at least one. */
    public boolean seesAll(List<byte[]> streams) {
        User limits = limits();
        return !streams.isEmpty()
                && streams.stream()
                        .allMatch(id ->
                                StreamId.problemWith(id) == null
                                        && (limits == null || limits.sees(StreamId.ofUtf8(id))));
    }

    /** Whether the right to run a command depends on users that are not known yet. */
    public boolean mustWait(CommandSpec command, Arguments request) {
        String name = nameOf(command, request);
        return !areUsersKnown()
                && name != null
                && !command.flags().contains(NEEDS_NO_LOGIN)
                && !access.isHarmless(name);
    }

    /** Whether the client has to log in before anything else. */
    public boolean needsLogin() {
        if (account == null) {
            begin(); // the default user's password may have been removed
        }
        return account == null;
    }

    /** Why the client may not run a command, as text of an error; null if it may. */
    public @Nullable String refusal(CommandSpec command, Arguments request) {
        if (command.flags().contains(NEEDS_NO_LOGIN)) {
            return null;
        }
        Account known = needsLogin() ? null : account;
        if (known == null) {
            return noLogin();
        }
        String name = nameOf(command, request);
        return name == null || known.user().mayRun(name)
                ? null
                : "NOPERM User %s has no permissions to run the '%s' command"
                        .formatted(known.name(), name);
    }

    /** The same as {@link #noLogin} for HELLO, which is a way to log in. */
    public String noLoginWithHello() {
        String text = noLogin();
        return text.equals(NO_LOGIN) ? NO_LOGIN_WITH_HELLO : text;
    }

    /** Why a client that has not logged in is not served. */
    public String noLogin() {
        return access.accounts().everybody().user().isOpen() ? PROTECTED : NO_LOGIN;
    }

    /** The name to check; null if there is no such subcommand, which any client may learn. */
    private static @Nullable String nameOf(CommandSpec command, Arguments request) {
        CommandSpec subcommand = command.subcommandOf(request);
        if (subcommand != null) {
            return command.name() + "|" + subcommand.name();
        }
        boolean needsSubcommand = !command.subcommands().isEmpty() && !command.acceptsCount(1);
        return needsSubcommand ? null : command.name();
    }

    /** Why events may not be appended, as text of an error; null if they may. */
    public @Nullable String refusal(Command.Write write) {
        User limits = limits();
        if (limits != null) {
            for (NewEvent event : write.events()) {
                if (!limits.mayAppendTo(event.streamId())) {
                    return NO_STREAM;
                }
            }
            for (StreamCheck check : write.checks()) {
                if (!limits.sees(check.streamId())) {
                    return NO_STREAM;
                }
            }
        }
        for (NewEvent event : write.events()) {
            String problem =
                    OwnEvents.problemWith(
                            event.streamId(),
                            write.partitionKey(),
                            event.name(),
                            event.payload(),
                            event.metadata(),
                            /* isCopy= */ event.id() != null && event.timestampMillis() >= 0);
            if (problem != null) {
                return "INVALIDARG " + problem;
            }
            if (access.isTakenForRules(event.streamId())) {
                return "INVALIDARG " + OwnEvents.USE_ERETAIN;
            }
        }
        return null;
    }

    /** The poll to carry out instead, for which hidden streams do not exist. */
    public Poll seen(Poll command) {
        User limits = limits();
        return limits == null ? command : access.hidden().seenBy(limits, command);
    }

    /** The same for a subscription; the given one if there is nothing to hide. */
    public Subscribe seen(Subscribe command) {
        User limits = limits();
        return limits == null ? command : access.hidden().seenBy(limits, command);
    }

    /** A filter for those events of the given one that the client may see. */
    public EventFilter seen(EventFilter filter) {
        Account known = account;
        if (known == null || known.limits() == null) {
            return filter;
        }
        EventFilter visible = AuthorizedReader.filter(known);
        return filter == EventFilter.ALL
                ? visible
                : event -> filter.matches(event) && visible.matches(event);
    }

    /** Whether the client may subscribe to all channels, or patterns of them, in a request. */
    public boolean mayHear(boolean arePatterns, Arguments request) {
        User limits = limits();
        for (int i = 1; i < request.count() && limits != null; i++) {
            boolean may =
                    arePatterns
                            ? limits.mayHearAll(request.text(i))
                            : limits.mayHear(request.bytes(i));
            if (!may) {
                return false;
            }
        }
        return true;
    }

    /** The text of an append's error; a hidden stream is not named in it. */
    String textOf(Failure failure, PartitionKey key) {
        User limits = limits();
        return limits != null
                        && failure instanceof Failure.EventIdConflict(var id, var stream, _)
                        && !limits.sees(stream)
                ? "IDCONFLICT event " + id + " already exists with other content"
                : ErrorReplies.ofAppend(failure, key);
    }
}
