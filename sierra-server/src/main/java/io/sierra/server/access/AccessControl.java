package io.sierra.server.access;

import io.sierra.cluster.Node;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.node.Cluster;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.state.UserAccountStream;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server's access control: the user accounts, their storage and the password checks. All
 * connections share one instance.
 */
public final class AccessControl implements AutoCloseable {
    /** Timeout for a client that waits for the user accounts to load. */
    public static final long PATIENCE_MILLIS = 10_000;

    /** Error reply for a client that has waited {@link #PATIENCE_MILLIS} for the user accounts. */
    public static final String UNKNOWN_USERS = UserAccountStream.NOT_LOADED;

    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    private static final List<String> PRE_LOAD_RULES =
            List.of("+@connection", "-@dangerous", "+info", "+role", "+cluster", "+time");

    private static final String RECOVERY_COMMAND = "erecover";

    private final ProtectedMode protectedMode;
    private final AclCommandCatalog commands;

    /** Commands that any client may run before the user accounts are loaded. */
    private final CommandPermissions preLoadPermissions;

    private final AccountRegistry accounts;
    private final PasswordVerifier logins;
    private final UserStore store;

    private final UserStream stream;
    private final boolean hasUsersFile;
    private final UserListConfirmation confirmation;
    private final Node node;

    /** Whether the default user was locked at the last change of the stream. */
    private boolean wasDefaultLocked;

    /**
     * Opens a node's user accounts, whose memory counts against {@code budget}. Throws, with the
     * location, if the users file is invalid.
     *
     * @param readsLocally true if the node relies on its last known users without a confirmation
     */
    public AccessControl(
            Node node,
            AccessControlOptions options,
            boolean readsLocally,
            CommandTable table,
            StateMemoryBudget budget)
            throws IOException {
        this.node = node;
        protectedMode = ProtectedMode.of(options.isProtected());
        commands = new AclCommandCatalog(table);
        preLoadPermissions = preLoadPermissionsOf(commands);
        accounts = new AccountRegistry(User.initialDefault(commands), budget);
        Path usersFile = options.usersFile();
        hasUsersFile = usersFile != null;
        Cluster cluster = node.cluster();
        confirmation =
                new UserListConfirmation(
                        cluster == null ? null : cluster.userListTracker(),
                        readsLocally || hasUsersFile);
        AclFileFormat lines = new AclFileFormat(commands);
        UserCacheFile cache = new UserCacheFile(options.cacheFile(), lines);
        stream = new UserStream(node, lines, cache, confirmation);
        if (usersFile == null) {
            store =
                    new SystemStreamUserStore(
                            stream, commands, accounts, confirmation, options.passwordBytes());
        } else {
            confirmation.onApplied(UserListTracker.UNTRACKED, accounts.all());
            store = new FileUserStore(usersFile, stream, commands, accounts);
        }
        logins = new PasswordVerifier(accounts);
        if (store.requiresLogin()) {
            stream.requireLogin();
        }
        stream.start(this::onStreamChanged);
    }

    private void onStreamChanged() {
        store.refreshAccounts();
        boolean isLocked = store.isDefaultUserLocked();
        if (isLocked && !wasDefaultLocked) {
            LOG.warn(
                    "the default user cannot log in: {} (docs/operate/security.md)",
                    UserAccountStream.NO_PASSWORD);
        }
        wasDefaultLocked = isLocked;
    }

    private static CommandPermissions preLoadPermissionsOf(AclCommandCatalog commands) {
        CommandPermissions permissions = CommandPermissions.NONE;
        for (String rule : PRE_LOAD_RULES) {
            permissions = Objects.requireNonNull(permissions.with(rule, commands), rule);
        }
        return permissions;
    }

    /** Logs a warning if every client that can reach {@code address} has full access. */
    public void warnIfUnprotected(InetAddress address) {
        if (!protectedMode.isOn()
                && !address.isLoopbackAddress()
                && accounts.defaultAccount().user().allowsPasswordlessLogin()) {
            LOG.warn(
                    "no password is set and protected mode is off: every client that can connect"
                            + " may read and write all data (docs/operate/security.md)");
        }
    }

    public AclCommandCatalog commands() {
        return commands;
    }

    public AccountRegistry accounts() {
        return accounts;
    }

    public PasswordVerifier passwordVerifier() {
        return logins;
    }

    /** Returns true once the accounts are loaded. Until then, no client may read or append. */
    public boolean areUsersLoaded() {
        return !store.dependsOnUserStream() || stream.isLoaded();
    }

    /** Returns true if the store requires a login, but this node has no default password. */
    public boolean isDefaultUserLocked() {
        return store.isDefaultUserLocked();
    }

    /** Returns true if a command touches no data, so it may run before accounts are loaded. */
    public boolean isAllowedBeforeUsersLoad(String command) {
        return preLoadPermissions.allows(command);
    }

    /** Returns false if this node may have missed a change that is older than the bound. */
    public boolean areUsersConfirmed() {
        return confirmation.isConfirmed();
    }

    /** Returns true if a login must be reviewed once other nodes have confirmed the users. */
    public boolean areLoginsProvisional() {
        return confirmation.areLoginsProvisional();
    }

    /** Returns true if a provisional login may be outdated, and must get no further events. */
    public boolean areProvisionalLoginsStale() {
        return !confirmation.isConfirmed() || confirmation.isRejoining();
    }

    /** Returns true if a node that has just started still expects its users to be confirmed. */
    public boolean isUserConfirmationPending() {
        return confirmation.isPending();
    }

    /** Returns true if the last known users may run a command while they are unconfirmed. */
    public boolean acceptsUnconfirmedUsers(String command) {
        return isAllowedBeforeUsersLoad(command)
                || command.equals("discard")
                || command.equals(RECOVERY_COMMAND);
    }

    /** Returns true if a user may diagnose or recover a node, and so may log in unconfirmed. */
    public static boolean isOperator(User user) {
        return user.mayRun("info") || user.mayRun(RECOVERY_COMMAND);
    }

    /** Blocks until the accounts are loaded; returns false on timeout. Not for event loops. */
    public boolean awaitUsers(long millis) {
        return !store.dependsOnUserStream() || stream.awaitLoaded(millis);
    }

    /** Blocks while {@link #isUserConfirmationPending}. */
    public void awaitUserConfirmation() {
        confirmation.awaitFirst();
    }

    /** Returns true if the accounts always reflect all acknowledged changes. */
    public boolean areUsersAlwaysCurrent() {
        return hasUsersFile || node.cluster() == null;
    }

    /** Completes with null once the accounts reflect all acknowledged changes. Never blocks. */
    public CompletableFuture<@Nullable Failure> readBarrier() {
        CompletableFuture<@Nullable Failure> done = new CompletableFuture<>();
        Thread.startVirtualThread(() -> done.complete(hasUsersFile ? null : stream.catchUp()));
        return done;
    }

    public ProtectedMode protectedMode() {
        return protectedMode;
    }

    /** Applies ACL rules to a new or existing user, or throws without a change. May block. */
    public void setUser(String name, List<byte[]> rules) throws AclRuleException {
        if (name.isEmpty() || name.chars().anyMatch(c -> c <= ' ' || c == 0x7f)) {
            throw new AclRuleException("Usernames can't contain spaces or null characters");
        }
        accounts.memory().requireRoomFor(rules);
        store.setUser(name, rules);
    }

    /** Deletes a user, or throws without a change; returns true if the user existed. May block. */
    public boolean deleteUser(String name) throws AclRuleException {
        if (name.equals(User.DEFAULT)) {
            throw new AclRuleException("The 'default' user cannot be removed");
        }
        return store.deleteUser(name);
    }

    /** Writes the users file ({@code ACL SAVE}). */
    public void saveUsersFile() throws AclRuleException, IOException {
        store.saveUsersFile();
    }

    /** Reloads the users file ({@code ACL LOAD}). */
    public void loadUsersFile() throws AclRuleException, IOException {
        store.loadUsersFile();
    }

    @Override
    public void close() {
        logins.close();
        stream.close();
    }

    /**
     * Returns true if the stream is {@code $retention} and the store has retention enabled. Until
     * then, applications written for earlier releases may keep using a stream of that name.
     */
    public boolean isReservedForRetention(StreamId stream) {
        return stream.utf8()[0] == '$'
                && stream.equals(SystemStreams.RETENTION)
                && node.features().contains(FormatFeatures.EXPIRED);
    }
}
