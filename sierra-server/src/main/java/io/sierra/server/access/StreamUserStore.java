package io.sierra.server.access;

import static io.sierra.server.text.internal.ExceptionText.withoutClassNames;
import static io.sierra.storage.read.internal.EventViews.nameOf;
import static io.sierra.storage.read.internal.EventViews.payloadOf;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.SystemStream;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.internal.PeriodicTask;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps users as events of the system stream {@code $users}. Each event holds the new state of a
 * user, or the name of a deleted user. Every node follows the stream, so all nodes have the same
 * users, and backups include them.
 *
 * <p>A cache file next to the store holds the users as of the last shutdown. Without the cache,
 * logins must wait until the stream is readable, that is, until the store has loaded and the node
 * has found its cluster.
 */
final class StreamUserStore implements UserStore {
    private static final Logger LOG = LoggerFactory.getLogger(StreamUserStore.class);

    static final StreamId STREAM = OwnStreams.USERS;

    private static final String SET = SystemStreamKind.Names.USER_SET;
    private static final String DELETED = SystemStreamKind.Names.USER_DELETED;

    /** How often to poll for changes that no other node has announced. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

    private final Node node;
    private final SystemStream<RuleException> stream;
    private final int partitionId;
    private final AclFileFormat lines;
    private final AclRuleParser rules;
    private final Accounts accounts;
    private final byte @Nullable [] defaultPassword;
    private final @Nullable Path cacheFile;
    private final PeriodicTask poller;
    private final CountDownLatch loaded = new CountDownLatch(1);

    /** True once the {@code $users} stream has been read to its end for the first time. */
    @Published private volatile boolean hasRead;

    /** Users by name, as of {@link #nextVersion} in the stream. */
    private Map<String, User> users;

    private long nextVersion;

    /** Value of {@link #nextVersion} when the accounts were last updated. */
    private long publishedVersion;

    private boolean hasWarned;

    /**
     * Loads the users of a node's store and starts to follow changes.
     *
     * @param defaultPassword overrides the default user's stored password; null for no override
     * @param cacheFile the cache file; null for no cache
     */
    StreamUserStore(
            Node node,
            CommandCatalog catalog,
            Accounts accounts,
            byte @Nullable [] defaultPassword,
            @Nullable Path cacheFile) {
        this.node = node;
        this.stream =
                new SystemStream<>(
                        node,
                        STREAM,
                        STREAM.defaultPartitionKey(),
                        RETRY_BACKOFF,
                        StreamUserStore::toException);
        this.partitionId = stream.partitionId();
        this.lines = new AclFileFormat(catalog);
        this.rules = new AclRuleParser(catalog);
        this.accounts = accounts;
        this.defaultPassword = defaultPassword;
        this.cacheFile = cacheFile;
        this.users = lines.defaultUsers();
        this.poller = new PeriodicTask("sierra-users", POLL_INTERVAL, this::poll);
        publish();
        readCacheFile();
        if (node.seesLatest()) {
            tryRefresh();
        }
        node.onShow(this::onShow);
        poller.start();
    }

    /** Returns true if the first {@code length} bytes of {@code streamId} are {@code $users}. */
    static boolean isStream(byte[] streamId, int length) {
        byte[] ours = STREAM.utf8();
        return streamId[0] == ours[0] && Arrays.equals(streamId, 0, length, ours, 0, ours.length);
    }

    /** Returns true once the users are loaded. Until then, no client can log in. */
    boolean isLoaded() {
        return loaded.getCount() == 0;
    }

    /** Blocks until the users are loaded; returns false on timeout. */
    boolean awaitLoaded(long millis) {
        try {
            return loaded.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void poll() {
        if (hasRead || node.seesLatest()) {
            tryRefresh();
        } else {
            refreshFromLeader();
        }
    }

    private void onShow(int changedPartition) {
        if (changedPartition == partitionId) {
            tryRefresh();
        }
    }

    /** Reloads the users up to the leader's last event, as this node may lag or lack a replica. */
    private void refreshFromLeader() {
        CompletableFuture<Boolean> found = new CompletableFuture<>();
        node.readIndex(partitionId, (_, failure) -> found.complete(failure == null));
        boolean isRunning = true;
        while (isRunning && !found.isDone()) {
            isRunning = poller.sleep(RETRY_BACKOFF);
        }
        if (found.getNow(false)) {
            tryRefresh();
        }
    }

    /** Applies new events. After a failure, the users stay unchanged until a later attempt. */
    private synchronized void tryRefresh() {
        try {
            refresh();
            hasWarned = false;
        } catch (PartitionLoadingException | PartitionUnreachableException _) {
            // Not logged: every reader of this partition gets the same error anyway.
        } catch (IOException | RuntimeException e) {
            if (!hasWarned && !poller.isStopped()) {
                LOG.warn(
                        "cannot read changes to the user accounts: {}",
                        withoutClassNames(e.toString()));
            }
            hasWarned = true;
        }
    }

    private void refresh() throws IOException {
        assert Thread.holdsLock(this);
        if (!stream.refresh(node.reader(), this::readNewEvents)) {
            return;
        }
        if (nextVersion > publishedVersion || !hasRead) {
            publishedVersion = nextVersion;
            boolean isStartup = !hasRead;
            hasRead = true;
            publish();
            if (isStartup) {
                TrimPermissionWarning.log(accounts.all());
            }
            loaded.countDown();
            writeCacheFile();
        }
    }

    private void readNewEvents(long watermark) throws IOException {
        if (node.failureOf(partitionId) instanceof Failure.PartitionFailed failed) {
            // The partition may look empty, which would leave only the open default user.
            throw new PartitionFailedException(partitionId, failed.reason(), /* cause= */ null);
        }
        var _ =
                node.reader()
                        .scanStream(
                                STREAM,
                                STREAM.defaultPartitionKey(),
                                nextVersion,
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                watermark,
                                this::onEvent);
    }

    private boolean onEvent(EventView event) {
        nextVersion = event.streamVersion() + 1;
        String text = new String(payloadOf(event), StandardCharsets.UTF_8);
        switch (new String(nameOf(event), StandardCharsets.UTF_8)) {
            case SET -> set(text);
            case DELETED -> {
                if (!text.equals(User.DEFAULT)) { // the default user always exists
                    users.remove(text);
                }
            }
            default -> {} // older releases let clients append to $users
        }
        return true;
    }

    /** Applies a user line. An unparsable line comes from a newer release and disables the user. */
    private void set(String line) {
        try {
            User user = lines.parseLine(line);
            users.put(user.name(), user);
        } catch (RuleException e) {
            LOG.warn(
                    "cannot parse the user account in event {} of {}, so the user cannot log in on"
                            + " this node: {}",
                    nextVersion - 1,
                    STREAM,
                    e.getMessage());
            String[] words = line.split(" ", 3);
            if (words.length > 1 && users.containsKey(words[1])) {
                users.put(words[1], User.blank(words[1]));
            }
        }
    }

    private void publish() {
        Map<String, User> effective = new LinkedHashMap<>(users);
        byte[] password = defaultPassword;
        User defaultUser = effective.get(User.DEFAULT);
        if (password != null && defaultUser != null) {
            effective.put(User.DEFAULT, defaultUser.withPassword(password));
        }
        accounts.replace(effective);
    }

    private void readCacheFile() {
        if (cacheFile == null || !Files.exists(cacheFile)) {
            return;
        }
        try {
            users = lines.parse(UserCacheFile.read(cacheFile));
            publish();
            loaded.countDown();
        } catch (IOException | RuleException e) {
            LOG.warn(
                    "ignoring the cached user accounts in {}: {}",
                    cacheFile,
                    withoutClassNames(e.toString()));
        }
        users = lines.defaultUsers(); // the stream is replayed from its start
    }

    private void writeCacheFile() {
        if (cacheFile == null) {
            return;
        }
        try {
            UserCacheFile.write(cacheFile, users.values());
        } catch (IOException e) {
            LOG.warn(
                    "cannot write the cached user accounts to {}: {}",
                    cacheFile,
                    withoutClassNames(e.toString()));
        }
    }

    @Override
    public void change(String name, List<byte[]> changes) throws RuleException {
        var _ =
                write(
                        SET,
                        () -> {
                            User user = users.getOrDefault(name, User.blank(name));
                            User changed =
                                    defaultPassword != null && name.equals(User.DEFAULT)
                                            ? changeWithPassword(user, changes, defaultPassword)
                                            : rules.apply(user, changes);
                            return accounts.memory().admit(users.get(name), changed).line();
                        });
    }

    /** Rejects changes to the default user's password, which comes from the settings. */
    private User changeWithPassword(User user, List<byte[]> changes, byte[] password)
            throws RuleException {
        User effective = user.withPassword(password);
        User changed = rules.apply(effective, changes);
        if (changed.needsNoPassword() || !changed.passwords().equals(effective.passwords())) {
            throw new RuleException("The password of the default user is set by access.password");
        }
        return changed.withPasswords(user.needsNoPassword(), user.passwords());
    }

    @Override
    public boolean delete(String name) throws RuleException {
        return write(DELETED, () -> users.containsKey(name) ? name : null);
    }

    /** Computes an event's payload from the current users; null if no event is needed. */
    private interface PayloadSupplier {
        @Nullable String text() throws RuleException;
    }

    /** Stores a change and waits until all nodes see it; returns false if no event was needed. */
    private boolean write(String eventName, PayloadSupplier change) throws RuleException {
        boolean isWritten = appendChange(eventName, change);
        // Not under the lock: another node may be waiting for this node at the same time.
        node.awaitVisibleOnAllNodes(partitionId, node.reader().watermark(partitionId));
        return isWritten;
    }

    /** Appends the event for a change; returns false if no event was needed. */
    private synchronized boolean appendChange(String eventName, PayloadSupplier change)
            throws RuleException {
        if (!hasRead) {
            throw new RuleException("This node has not loaded the user accounts yet, try again");
        }
        try {
            boolean isWritten =
                    stream.compareAndAppend(() -> {
                        refresh();
                        String text = change.text();
                        return text == null
                                ? null
                                : new SystemStream.Change(
                                        eventName,
                                        text.getBytes(StandardCharsets.UTF_8),
                                        nextVersion - 1);
                    });
            refresh();
            return isWritten;
        } catch (IOException e) {
            throw new RuleException("Users cannot be read now: " + e.getMessage());
        }
    }

    private static RuleException toException(Failure failure) {
        return new RuleException(
                failure instanceof Failure.WrongExpectedVersion
                        ? "Another client is changing the user accounts, try again"
                        : "Users cannot be changed now: " + ErrorReplies.of(failure));
    }

    @Override
    public void save() throws RuleException {
        throw noFile();
    }

    @Override
    public void load() throws RuleException {
        throw noFile();
    }

    private static RuleException noFile() {
        return new RuleException(
                "This server is not configured to use an ACL file (access.users_file): user"
                        + " accounts are kept in the store, and every change is saved immediately");
    }

    @Override
    public void close() {
        var _ = poller.stop();
    }
}
