package io.sierra.server.access;

import io.sierra.cluster.Node;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.spec.CommandTable;
import io.sierra.storage.Features;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** State about users that the connections of a server share. */
public final class Access implements AutoCloseable {
    /** Longest time that a client waits for the users to be known. */
    public static final long PATIENCE_MILLIS = 10_000;

    /** Error after that time. */
    public static final String UNKNOWN_USERS =
            "TRYAGAIN this node has not loaded the user accounts yet; nothing was done, try again";

    private static final Logger LOG = LoggerFactory.getLogger(Access.class);

    private static final List<String> HARMLESS =
            List.of("+@connection", "-@dangerous", "+info", "+role", "+cluster", "+time");

    private final boolean isProtected;
    private final CommandCatalog commands;

    /** Commands that anybody may run while the users are not known. */
    private final CommandRights harmless;

    private final Accounts accounts;
    private final Logins logins;
    private final HiddenStreams hidden = new HiddenStreams();
    private final UserStore store;

    /** The same as {@link #store} if users are in the store of the node. */
    private final @Nullable StoredUsers stored;

    private final Node node;

    private Access(Node node, AccessOptions options, CommandTable table) throws IOException {
        this.node = node;
        isProtected = options.isProtected();
        commands = new CommandCatalog(table);
        harmless = harmlessOf(commands);
        accounts = new Accounts(User.everybody(commands));
        if (options.usersFile() == null) {
            stored =
                    new StoredUsers(
                            node,
                            commands,
                            accounts,
                            options.passwordBytes(),
                            options.copyOfUsers());
            store = stored;
        } else {
            stored = null;
            store = new FileUsers(options.usersFile(), commands, accounts);
        }
        logins = new Logins(accounts);
    }

    /**
     * The users of a node.
     *
     * @throws IOException if their file cannot be read or understood; its message says where
     */
    public static Access open(Node node, AccessOptions options, CommandTable table)
            throws IOException {
        return new Access(node, options, table);
    }

    private static CommandRights harmlessOf(CommandCatalog commands) {
        CommandRights rights = CommandRights.NONE;
        for (String rule : HARMLESS) {
            rights = Objects.requireNonNull(rights.with(rule, commands), rule);
        }
        return rights;
    }

    /** Whether this is the stream of the users, whose events may contain passwords. */
    public static boolean isStreamOfUsers(byte[] streamId) {
        return Arrays.equals(streamId, StoredUsers.STREAM.utf8());
    }

    /** Filter for the events of that stream. For one thread at a time. */
    public static EventFilter eventsOfUsers() {
        StreamNameBuffer name = new StreamNameBuffer();
        return name::isOfUsers;
    }

    /** Logs a warning if everybody who reaches {@code address} may do everything. */
    public void warnOfOpenDoor(InetAddress address) {
        if (!isProtected && !address.isLoopbackAddress() && accounts.everybody().user().isOpen()) {
            LOG.warn(
                    "no password is set and protected mode is off: every client that can connect"
                            + " may read and write all data (docs/operate/security.md)");
        }
    }

    /** Commands that users can have rights to. */
    public CommandCatalog commands() {
        return commands;
    }

    /** Accounts that can log in. */
    public Accounts accounts() {
        return accounts;
    }

    /** Checks passwords. */
    public Logins logins() {
        return logins;
    }

    /** Replaces streams that a user may not see. */
    public HiddenStreams hidden() {
        return hidden;
    }

    /** Whether the users are known; until then nobody may read or append events. */
    public boolean areUsersKnown() {
        return stored == null || stored.areKnown();
    }

    /** Whether a command reveals and changes no data, so that it need not wait for the users. */
    public boolean isHarmless(String command) {
        return harmless.allow(command);
    }

    /** Waits until the users are known; returns whether they are. Not for event loops. */
    public boolean awaitUsers(long millis) {
        return stored == null || stored.awaitKnown(millis);
    }

    /**
     * Whether a client may do without a login what local clients may do without. A client is local
     * if its address is the server's.
     */
    public boolean trusts(@Nullable SocketAddress client, @Nullable SocketAddress server) {
        return !isProtected
                || !(client instanceof InetSocketAddress from)
                || from.getAddress().isLoopbackAddress()
                || (server instanceof InetSocketAddress to
                        && from.getAddress().equals(to.getAddress()));
    }

    /**
     * Changes a user by rules, or creates the user. May wait for the disk.
     *
     * @throws RuleException if nothing was done; says why
     */
    public void change(String name, List<byte[]> rules) throws RuleException {
        if (name.isEmpty() || name.chars().anyMatch(c -> c <= ' ' || c == 0x7f)) {
            throw new RuleException("Usernames can't contain spaces or null characters");
        }
        store.change(name, rules);
    }

    /**
     * Deletes a user. May wait for the disk.
     *
     * @return whether there was one
     * @throws RuleException if nothing was done; says why
     */
    public boolean delete(String name) throws RuleException {
        if (name.equals(User.DEFAULT)) {
            throw new RuleException("The 'default' user cannot be removed");
        }
        return store.delete(name);
    }

    /** Writes the file of users. */
    public void save() throws RuleException, IOException {
        store.save();
    }

    /** Reads the file of users again. */
    public void load() throws RuleException, IOException {
        store.load();
    }

    @Override
    public void close() {
        logins.close();
        store.close();
    }

    /**
     * Whether this is the name of the stream of the rules, and the store may have some. Until then
     * programs of earlier releases go on with their stream of that name.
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
