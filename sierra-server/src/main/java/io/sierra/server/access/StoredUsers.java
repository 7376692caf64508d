package io.sierra.server.access;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.SystemStream;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.internal.PeriodicTask;
import io.sierra.storage.read.EventView;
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
 * Users as events of the stream {@code $users}. Each event contains the new state of a user, or the
 * name of a deleted one. All nodes of a cluster follow the stream and so have the same users;
 * backups contain them too.
 *
 * <p>A copy beside the store has the users of the time when the node stopped. Without it nobody can
 * log in before the stream has been read, which may take as long as the store loads or looks for
 * its other nodes.
 */
final class StoredUsers implements UserStore {
    private static final Logger LOG = LoggerFactory.getLogger(StoredUsers.class);

    static final StreamId STREAM = OwnStreams.USERS;

    private static final String SET = "UserSet";
    private static final String DELETED = "UserDeleted";

    /** How often to poll for changes that no other node has announced. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

    private final Node node;
    private final SystemStream<RuleException> stream;
    private final int partitionId;
    private final UserLines lines;
    private final UserRules rules;
    private final Accounts accounts;
    private final byte @Nullable [] defaultPassword;
    private final @Nullable Path copy;
    private final PeriodicTask poller;
    private final CountDownLatch known = new CountDownLatch(1);

    /** Whether the stream has been read once up to its end of that time. */
    @Published private volatile boolean hasRead;

    /** Users by name, as of {@link #nextVersion} in the stream. */
    private Map<String, User> users;

    private long nextVersion;

    /** Value of {@link #nextVersion} when the accounts were last updated. */
    private long shownVersion;

    private boolean hasSaid;

    /**
     * The users of a node's store.
     *
     * @param defaultPassword of the default user, instead of that in the stream; null: none
     * @param copy the file beside the store; null: none
     */
    StoredUsers(
            Node node,
            CommandCatalog catalog,
            Accounts accounts,
            byte @Nullable [] defaultPassword,
            @Nullable Path copy) {
        this.node = node;
        this.stream =
                new SystemStream<>(
                        node,
                        STREAM,
                        STREAM.defaultPartitionKey(),
                        RETRY_BACKOFF,
                        StoredUsers::toException);
        this.partitionId = stream.partitionId();
        this.lines = new UserLines(catalog);
        this.rules = new UserRules(catalog);
        this.accounts = accounts;
        this.defaultPassword = defaultPassword;
        this.copy = copy;
        this.users = lines.none();
        this.poller = new PeriodicTask("sierra-users", POLL_INTERVAL, this::poll);
        publish();
        readCopy();
        if (node.seesLatest()) {
            tryRefresh();
        }
        node.onShow(this::onShow);
        poller.start();
    }

    /** Whether this is the id of the stream, given {@code length} bytes of {@code streamId}. */
    static boolean isStream(byte[] streamId, int length) {
        byte[] ours = STREAM.utf8();
        return streamId[0] == ours[0] && Arrays.equals(streamId, 0, length, ours, 0, ours.length);
    }

    /** Whether the users are known; until then nobody may log in. */
    boolean areKnown() {
        return known.getCount() == 0;
    }

    /** Waits until the users are known; returns whether they are. */
    boolean awaitKnown(long millis) {
        try {
            return known.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void poll() {
        if (hasRead || node.seesLatest()) {
            tryRefresh();
        } else {
            askOthers();
        }
    }

    private void onShow(int shownPartition) {
        if (shownPartition == partitionId) {
            tryRefresh();
        }
    }

    /** Asks other nodes for the end: this one may lack changes, or a copy of the partition. */
    private void askOthers() {
        CompletableFuture<Boolean> found = new CompletableFuture<>();
        node.readIndex(partitionId, (_, failure) -> found.complete(failure == null));
        boolean goesOn = true;
        while (goesOn && !found.isDone()) {
            goesOn = poller.sleep(RETRY_BACKOFF);
        }
        if (found.getNow(false)) {
            tryRefresh();
        }
    }

    /** Reads changes. After a failure the users stay as they are until a later attempt. */
    private synchronized void tryRefresh() {
        try {
            refresh();
            hasSaid = false;
        } catch (PartitionLoadingException | PartitionUnreachableException _) {
            // The partition reports this to everybody who reads there.
        } catch (IOException | RuntimeException e) {
            if (!hasSaid && !poller.isStopped()) {
                LOG.warn("cannot read changes to the user accounts: {}", e.toString());
            }
            hasSaid = true;
        }
    }

    private void refresh() throws IOException {
        assert Thread.holdsLock(this);
        if (!stream.refresh(node.reader(), this::readNewEvents)) {
            return;
        }
        if (nextVersion > shownVersion || !hasRead) {
            shownVersion = nextVersion;
            boolean isStartup = !hasRead;
            hasRead = true;
            publish();
            if (isStartup) {
                TrimPermissionWarning.log(accounts.all());
            }
            known.countDown();
            writeCopy();
        }
    }

    private void readNewEvents(long watermark) throws IOException {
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
        byte[] name = new byte[event.nameLengthBytes()];
        event.copyName(name, 0);
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        String text = new String(payload, StandardCharsets.UTF_8);
        switch (new String(name, StandardCharsets.UTF_8)) {
            case SET -> set(text);
            case DELETED -> {
                if (!text.equals(User.DEFAULT)) { // the default user always exists
                    users.remove(text);
                }
            }
            default -> {} // an event of an older stream with this name
        }
        return true;
    }

    /** Stores a user. A line that cannot be read is from a newer release, and blocks its user. */
    private void set(String line) {
        try {
            User user = lines.parseLine(line);
            users.put(user.name(), user);
        } catch (RuleException e) {
            LOG.warn("event {} of {}: {}", nextVersion - 1, STREAM, e.getMessage());
            String[] words = line.split(" ", 3);
            if (words.length > 1 && users.containsKey(words[1])) {
                users.put(words[1], User.blank(words[1]));
            }
        }
    }

    private void publish() {
        Map<String, User> shown = new LinkedHashMap<>(users);
        byte[] password = defaultPassword;
        User everybody = shown.get(User.DEFAULT);
        if (password != null && everybody != null) {
            shown.put(User.DEFAULT, everybody.withPassword(password));
        }
        accounts.replace(shown);
    }

    private void readCopy() {
        if (copy == null || !Files.exists(copy)) {
            return;
        }
        try {
            users = lines.parse(Files.readString(copy, StandardCharsets.UTF_8));
            publish();
            known.countDown();
        } catch (IOException | RuleException e) {
            LOG.warn("ignoring the cached user accounts in {}: {}", copy, e.toString());
        }
        users = lines.none(); // the stream is read from its beginning
    }

    private void writeCopy() {
        if (copy == null) {
            return;
        }
        String text =
                UserLines.format(
                        users.values(),
                        "Cached copy of the user accounts, which the server reads at startup.",
                        "Do not edit: the server overwrites this file. Use ACL SETUSER instead.");
        try {
            if (!Files.exists(copy) || !Files.readString(copy).equals(text)) {
                PrivateFile.write(copy, text);
            }
        } catch (IOException e) {
            LOG.warn("cannot write the cached user accounts to {}: {}", copy, e.toString());
        }
    }

    @Override
    public void change(String name, List<byte[]> changes) throws RuleException {
        var _ =
                write(
                        SET,
                        () -> {
                            User user = users.getOrDefault(name, User.blank(name));
                            return (defaultPassword != null && name.equals(User.DEFAULT)
                                            ? changeWithPassword(user, changes, defaultPassword)
                                            : rules.apply(user, changes))
                                    .line();
                        });
    }

    /** Refuses changes of the default user's password: it is not in the store. */
    private User changeWithPassword(User user, List<byte[]> changes, byte[] password)
            throws RuleException {
        User shown = user.withPassword(password);
        User changed = rules.apply(shown, changes);
        if (changed.needsNoPassword() || !changed.passwords().equals(shown.passwords())) {
            throw new RuleException("The password of the default user is set by access.password");
        }
        return changed.withPasswords(user.needsNoPassword(), user.passwords());
    }

    @Override
    public boolean delete(String name) throws RuleException {
        return write(DELETED, () -> users.containsKey(name) ? name : null);
    }

    /** Text of an event, given all events before it; null if no event is needed. */
    private interface Change {
        @Nullable String text() throws RuleException;
    }

    /** Makes a change count on all nodes; returns whether an event was needed. */
    private boolean write(String eventName, Change change) throws RuleException {
        boolean isWritten = writeHere(eventName, change);
        // Without the lock: another node may wait for this one in the same way.
        node.awaitVisibleOnAllNodes(partitionId, node.reader().watermark(partitionId));
        return isWritten;
    }

    /** Appends an event if one is needed; returns whether it was. */
    private synchronized boolean writeHere(String eventName, Change change) throws RuleException {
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
        var _ = poller.stop(); // the store is closed next
    }
}
