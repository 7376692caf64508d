package io.sierra.server.access;

import static io.sierra.protocol.id.SystemStreamKind.Names.LOGIN_REQUIRED;
import static io.sierra.protocol.id.SystemStreamKind.Names.LOGIN_WAIVED;
import static io.sierra.server.text.ExceptionMessageSimplifier.withoutClassNames;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.node.Cluster;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.state.SystemStream;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows and appends to the system stream {@code $users}, which holds the stored users and
 * remembers whether the store requires a login. Every node follows the stream, even with a users
 * file, and backups include it. Thread-safe.
 *
 * <p>The {@link UserCacheFile} holds the list as of the last shutdown. Without it, logins must wait
 * until the stream is readable, that is, until the store has loaded and the node has found its
 * cluster.
 */
final class UserStream implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(UserStream.class);

    static final StreamId ID = SystemStreams.USERS;

    /** How often to poll for changes that no other node has announced. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

    private static final long ANY_VERSION = 0;

    private static final String NO_DETAILS = "{}";

    private final Node node;
    private final SystemStream<AclRuleException> stream;
    private final int partitionId;
    private final UserListBuilder events;
    private final UserCacheFile cache;
    private final PendingLoginRequirement pendingLogin;
    private final UserListConfirmation confirmation;
    private final PeriodicTask poller;
    private final CountDownLatch loaded = new CountDownLatch(1);

    /** True once the stream has been read to its end for the first time. */
    @Published private volatile boolean hasRead;

    /** The list of the cache file until {@link #hasRead}, and then that of the stream. */
    @Published private volatile UserList applied;

    private Runnable listener = () -> {};
    private boolean hasWarned;

    /** The poller's read barrier in flight, or null. */
    private @Nullable Barrier barrier;

    private record Barrier(CompletableFuture<@Nullable Failure> outcome, Runnable confirm) {}

    /** Computes an event's payload from the latest list; null if no event is needed. */
    interface PayloadSupplier {
        @Nullable String textFor(UserList latest) throws AclRuleException;
    }

    UserStream(
            Node node, AclFileFormat lines, UserCacheFile cache, UserListConfirmation confirmation)
            throws IOException {
        this.node = node;
        this.stream =
                new SystemStream<>(
                        node, ID, ID.defaultPartitionKey(), RETRY_BACKOFF, UserStream::toException);
        this.partitionId = stream.partitionId();
        this.events = new UserListBuilder(lines);
        this.cache = cache;
        this.pendingLogin = new PendingLoginRequirement(node.directory());
        this.confirmation = confirmation;
        this.poller = new PeriodicTask("sierra-users", POLL_INTERVAL, this::poll);
        this.applied =
                new UserList(
                        lines.defaultUsers(),
                        /* isLoginRequired= */ false,
                        UserListTracker.UNKNOWN);
        cache.read().ifPresent(cached -> applied = cached);
    }

    /** Returns true if the first {@code length} bytes of {@code streamId} are {@code $users}. */
    static boolean hasId(byte[] streamId, int length) {
        byte[] ours = ID.utf8();
        return streamId[0] == ours[0] && Arrays.equals(streamId, 0, length, ours, 0, ours.length);
    }

    /**
     * Starts to follow the stream.
     *
     * @param onChange runs now, and after each change of the {@link #list}, but never concurrently
     */
    void start(Runnable onChange) {
        synchronized (this) {
            listener = onChange;
            listener.run();
        }
        if (applied.version() != UserListTracker.UNKNOWN) {
            loaded.countDown();
        }
        Cluster cluster = node.cluster();
        if (cluster == null) {
            poll();
        } else {
            cluster.onVisibilityRequest(this::onVisibilityRequest);
        }
        poller.start();
    }

    UserList list() {
        // In this order, because the requirement is cleared after the list has recorded it.
        return pendingLogin.isSet() ? applied.withLoginRequired() : applied;
    }

    /** Returns true once the list comes from the stream instead of the cache file. */
    boolean hasRead() {
        return hasRead;
    }

    /** Returns true once the list is loaded, from the stream or the cache file. */
    boolean isLoaded() {
        return loaded.getCount() == 0;
    }

    /** Blocks until the list is loaded; returns false on timeout. */
    boolean awaitLoaded(long millis) {
        try {
            return loaded.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void poll() {
        if (node.cluster() != null) {
            pollBarrier();
        }
        long latestVersion = confirmation.latestVersion();
        if (hasRead || node.cluster() == null) {
            var _ = tryRefresh(ANY_VERSION);
        } else if (isLoaded() && latestVersion > applied.version()) {
            // The cache is outdated, and a replica may have the changes even without a quorum.
            var _ = tryRefresh(latestVersion);
        }
        if (hasRead) {
            tryRecordPendingLogin();
            loaded.countDown();
        }
    }

    /** Reads up to the leader's last event at startup, and while heartbeats confirm nothing. */
    private void pollBarrier() {
        Barrier started = barrier;
        if (started == null) {
            barrier = !hasRead || confirmation.needsBarrier() ? startBarrier() : null;
        } else if (started.outcome.isDone()) {
            barrier = null;
            if (started.outcome.join() == null && tryRefresh(ANY_VERSION)) {
                started.confirm.run();
            }
        }
    }

    private Barrier startBarrier() {
        Runnable confirm = confirmation.ofBarrier();
        CompletableFuture<@Nullable Failure> outcome = node.readBarrier(new int[] {partitionId});
        var _ = outcome.thenRun(poller::wake);
        return new Barrier(outcome, confirm);
    }

    /** Blocks until the list reflects all acknowledged changes; returns a failure, or null. */
    @Nullable Failure catchUp() {
        Failure failure = node.readBarrier(new int[] {partitionId}).join();
        return failure != null || tryRefresh(ANY_VERSION)
                ? failure
                : new Failure.PartitionUnreachable(partitionId);
    }

    /** Like {@link #catchUp}, but throws the failure. */
    void requireLatest() throws AclRuleException {
        Failure failure = catchUp();
        if (failure != null) {
            throw toException(failure);
        }
    }

    private void onVisibilityRequest(int changedPartition) {
        if (changedPartition == partitionId) {
            var _ = tryRefresh(ANY_VERSION);
        }
    }

    /** Like {@link #refresh}, but returns false after a failure, which changes no user. */
    private synchronized boolean tryRefresh(long minVersion) {
        try {
            refresh(minVersion);
            hasWarned = false;
            return true;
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
        return false;
    }

    /** Reads new events, and applies them if they reach {@code minVersion}. */
    private synchronized void refresh(long minVersion) throws IOException {
        var _ = stream.refresh(node.reader(), this::readNewEvents);
        long version = events.nextVersion();
        if (version >= minVersion && (version > applied.version() || !hasRead)) {
            if (!hasRead && events.hasLostLoginOf(applied)) {
                pendingLogin.set();
            }
            applied = events.build();
            hasRead = true;
            cache.write(applied);
            listener.run();
        }
        if (hasRead && applied.isLoginRequired() && pendingLogin.isSet()) {
            pendingLogin.clear();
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
                                ID,
                                ID.defaultPartitionKey(),
                                events.nextVersion(),
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                watermark,
                                events::onEvent);
    }

    /** Makes the store require a login: on this node at once, and on the others when possible. */
    void requireLogin() {
        synchronized (this) {
            pendingLogin.set();
            listener.run();
        }
        if (hasRead) {
            tryRecordPendingLogin();
        }
    }

    /** Ends the store's requirement of a login, until a node's settings require one again. */
    void waiveLogin() throws AclRuleException {
        requireLatest();
        recordPendingLogin();
        var _ = append(LOGIN_WAIVED, latest -> latest.isLoginRequired() ? NO_DETAILS : null);
    }

    private void tryRecordPendingLogin() {
        try {
            if (pendingLogin.isSet() && node.availability().knowsLeaderOf(partitionId)) {
                recordPendingLogin();
            }
        } catch (AclRuleException e) {
            LOG.debug("cannot record yet that the store requires a login", e);
        }
    }

    private void recordPendingLogin() throws AclRuleException {
        if (pendingLogin.isSet()) {
            // A refresh clears the requirement if the stream has it already.
            var _ = append(LOGIN_REQUIRED, _ -> pendingLogin.isSet() ? NO_DETAILS : null);
        }
    }

    /**
     * Appends an event, and waits until all nodes that respond see it.
     *
     * @return false if no event was needed
     */
    boolean append(String eventName, PayloadSupplier payload) throws AclRuleException {
        try {
            boolean isWritten = stream.compareAndAppend(() -> prepare(eventName, payload));
            refresh(ANY_VERSION);
            // Not under the lock: another node may be waiting for this node at the same time.
            Cluster cluster = node.cluster();
            if (cluster != null) {
                cluster.awaitVisibleOnAllNodes(partitionId, node.reader().watermark(partitionId));
            }
            return isWritten;
        } catch (IOException e) {
            throw new AclRuleException("Users cannot be read now: " + e.getMessage());
        }
    }

    private synchronized SystemStream.@Nullable Change prepare(
            String eventName, PayloadSupplier payload) throws IOException, AclRuleException {
        refresh(ANY_VERSION);
        String text = payload.textFor(applied);
        return text == null
                ? null
                : new SystemStream.Change(eventName, text.getBytes(UTF_8), applied.version() - 1);
    }

    private static AclRuleException toException(Failure failure) {
        return new AclRuleException(
                failure instanceof Failure.WrongExpectedVersion
                        ? "Another client is changing the user accounts, try again"
                        : "Users cannot be changed now: " + ErrorReplies.of(failure));
    }

    @Override
    public void close() {
        var _ = poller.stop();
    }
}
