package io.sierra.server.access;

import io.sierra.cluster.Node;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.internal.StateBudget;
import io.sierra.server.internal.UserAccountStream;
import io.sierra.server.spec.CommandTable;
import io.sierra.storage.Features;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The authentication and authorization state that all connections of a server share. */
public final class Access implements AutoCloseable {
    /** Timeout for a client that waits for the user accounts to load. */
    public static final long PATIENCE_MILLIS = 10_000;

    /** Error reply for a client that has waited {@link #PATIENCE_MILLIS} for the user accounts. */
    public static final String UNKNOWN_USERS = UserAccountStream.NOT_LOADED;

    private static final Logger LOG = LoggerFactory.getLogger(Access.class);

    private static final List<String> PRE_LOAD_RULES =
            List.of("+@connection", "-@dangerous", "+info", "+role", "+cluster", "+time");

    private final boolean isProtected;
    private final CommandCatalog commands;

    /** Commands that any client may run before the user accounts are loaded. */
    private final CommandRights preLoadPermissions;

    private final Accounts accounts;
    private final Logins logins;
    private final HiddenStreams hidden = new HiddenStreams();
    private final UserStore store;

    /** The same object as {@link #store}, or null if the users come from a file. */
    private final @Nullable StreamUserStore stored;

    private final Node node;

    private Access(Node node, AccessOptions options, CommandTable table, StateBudget budget)
            throws IOException {
        this.node = node;
        isProtected = options.isProtected();
        commands = new CommandCatalog(table);
        preLoadPermissions = preLoadPermissionsOf(commands);
        accounts = new Accounts(User.initialDefault(commands), budget);
        if (options.usersFile() == null) {
            stored =
                    new StreamUserStore(
                            node,
                            commands,
                            accounts,
                            options.passwordBytes(),
                            options.copyOfUsers());
            store = stored;
        } else {
            stored = null;
            store = new FileUserStore(options.usersFile(), commands, accounts);
        }
        logins = new Logins(accounts);
    }

    /** Opens a node's user accounts. Throws, with the location, if the users file is invalid. */
    public static Access open(Node node, AccessOptions options, CommandTable table)
            throws IOException {
        return open(node, options, table, new StateBudget(Long.MAX_VALUE));
    }

    /** Also takes the budget that limits the users. */
    @Internal
    public static Access open(
            Node node, AccessOptions options, CommandTable table, StateBudget budget)
            throws IOException {
        return new Access(node, options, table, budget);
    }

    private static CommandRights preLoadPermissionsOf(CommandCatalog commands) {
        CommandRights permissions = CommandRights.NONE;
        for (String rule : PRE_LOAD_RULES) {
            permissions = Objects.requireNonNull(permissions.with(rule, commands), rule);
        }
        return permissions;
    }

    /** Returns true for the {@code $users} stream, whose events may contain passwords. */
    public static boolean isStreamOfUsers(byte[] streamId) {
        return UserAccountStream.hasId(streamId);
    }

    /** Returns a filter, for use by one thread, that matches the events of {@code $users}. */
    public static EventFilter eventsOfUsers() {
        StreamNameBuffer name = new StreamNameBuffer();
        return name::isUsersStream;
    }

    /** Logs a warning if every client that can reach {@code address} has full access. */
    public void warnOfOpenDoor(InetAddress address) {
        if (!isProtected && !address.isLoopbackAddress() && accounts.everybody().user().isOpen()) {
            LOG.warn(
                    "no password is set and protected mode is off: every client that can connect"
                            + " may read and write all data (docs/operate/security.md)");
        }
    }

    public CommandCatalog commands() {
        return commands;
    }

    public Accounts accounts() {
        return accounts;
    }

    public Logins logins() {
        return logins;
    }

    /** Returns the mapper that makes unreadable streams appear not to exist. */
    public HiddenStreams hidden() {
        return hidden;
    }

    /** Returns true once the accounts are loaded. Until then, no client may read or append. */
    public boolean areUsersKnown() {
        return stored == null || stored.isLoaded();
    }

    /** Returns true if a command touches no data, so it may run before accounts are loaded. */
    public boolean isHarmless(String command) {
        return preLoadPermissions.allows(command);
    }

    /** Blocks until the accounts are loaded; returns false on timeout. Not for event loops. */
    public boolean awaitUsers(long millis) {
        return stored == null || stored.awaitLoaded(millis);
    }

    /**
     * Returns true if protected mode lets a client work without a login: the mode is off, or the
     * client connects from a loopback address or from the server's own address.
     */
    public boolean trusts(@Nullable SocketAddress client, @Nullable SocketAddress server) {
        return !isProtected
                || !(client instanceof InetSocketAddress from)
                || from.getAddress().isLoopbackAddress()
                || (server instanceof InetSocketAddress to
                        && from.getAddress().equals(to.getAddress()));
    }

    /** Applies ACL rules to a new or existing user, or throws without a change. May block. */
    public void change(String name, List<byte[]> rules) throws RuleException {
        if (name.isEmpty() || name.chars().anyMatch(c -> c <= ' ' || c == 0x7f)) {
            throw new RuleException("Usernames can't contain spaces or null characters");
        }
        accounts.memory().requireRoomFor(rules);
        store.change(name, rules);
    }

    /** Deletes a user, or throws without a change; returns true if the user existed. May block. */
    public boolean delete(String name) throws RuleException {
        if (name.equals(User.DEFAULT)) {
            throw new RuleException("The 'default' user cannot be removed");
        }
        return store.delete(name);
    }

    /** Writes the users file ({@code ACL SAVE}). */
    public void save() throws RuleException, IOException {
        store.save();
    }

    /** Reloads the users file ({@code ACL LOAD}). */
    public void load() throws RuleException, IOException {
        store.load();
    }

    @Override
    public void close() {
        logins.close();
        store.close();
    }

    /**
     * Returns true if the stream is {@code $retention} and the store has retention enabled. Until
     * then, applications written for earlier releases may keep using a stream of that name.
     */
    public boolean isTakenForRules(StreamId stream) {
        return stream.utf8()[0] == '$'
                && stream.equals(OwnStreams.RETENTION)
                && node.features().contains(Features.EXPIRED);
    }

    /**
     * @deprecated Use {@link #open(Node, AccessOptions, CommandTable)}.
     */
    @Deprecated
    public static Access open(
            Node node, AccessOptions options, io.sierra.server.command.CommandTable table)
            throws IOException {
        return open(node, options, table.unwrap());
    }
}
