package io.sierra.server.access;

import io.sierra.cluster.health.UserListTracker;
import io.sierra.storage.concurrent.Published;
import java.time.Duration;
import java.util.Collection;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node may rely on its list of users. A cluster node needs a recent confirmation
 * from the {@link UserListTracker}, unless it reads locally or the store has no logins.
 * Thread-safe.
 */
final class UserListConfirmation {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    /** Null on a single server. */
    private final @Nullable UserListTracker tracker;

    private final boolean readsLocally;
    private final long openedNanos = System.nanoTime();

    @Published private volatile boolean hasLogins = true;

    /** True while only the cache file says that clients need no login. */
    @Published private volatile boolean isOpenByCache;

    UserListConfirmation(@Nullable UserListTracker tracker, boolean readsLocally) {
        this.tracker = tracker;
        this.readsLocally = readsLocally;
    }

    /** Records the users that this node applies, and would apply after a restart. */
    void onApplied(long version, Collection<Account> accounts) {
        hasLogins = accounts.size() > 1 || !accounts.stream().allMatch(this::isOpenToAll);
        if (tracker != null) {
            tracker.announce(version);
        }
    }

    void setOpenByCache(boolean isOpen) {
        isOpenByCache = isOpen;
    }

    /** The first password may have been set while this node was down. */
    private boolean awaitsFirstRead() {
        return isOpenByCache && !readsLocally && hasJustStarted();
    }

    private boolean hasJustStarted() {
        return tracker != null
                && System.nanoTime() - openedNanos < tracker.maxStaleness().toNanos();
    }

    private boolean isOpenToAll(Account account) {
        return account.user().allowsPasswordlessLogin() && account.userIfRestricted() == null;
    }

    boolean isConfirmed() {
        return tracker == null
                || (!awaitsFirstRead() && (isExempt(tracker) || tracker.isConfirmed()));
    }

    /** Returns true if a login needs a later review: even a list without logins may be outdated. */
    boolean areLoginsProvisional() {
        return tracker != null && !readsLocally && (awaitsFirstRead() || !tracker.isConfirmed());
    }

    /** Returns true if new events can reach this node before it has heard of a change of users. */
    boolean isRejoining() {
        return tracker != null && areLoginsProvisional() && tracker.isAwaitingVersionReport();
    }

    private boolean isExempt(UserListTracker versions) {
        return readsLocally || (!hasLogins && versions.latestVersion() <= versions.ownVersion());
    }

    /** Returns true if the list is unconfirmed, but the node has started less than a bound ago. */
    boolean isPending() {
        return !isConfirmed() && hasJustStarted();
    }

    /** Blocks while the confirmation {@link #isPending}. */
    void awaitFirst() {
        var _ = await(() -> !isPending());
    }

    boolean needsBarrier() {
        return tracker != null && !isExempt(tracker) && tracker.needsBarrier();
    }

    /** See {@link UserListTracker#beginBarrierConfirmation}. */
    Runnable ofBarrier() {
        return tracker == null ? () -> {} : tracker.beginBarrierConfirmation();
    }

    /** Returns the latest version of the list that any node has reported. */
    long latestVersion() {
        return tracker == null ? UserListTracker.UNKNOWN : tracker.latestVersion();
    }

    /** Blocks until a majority of the nodes has this node's list; returns false after the bound. */
    boolean awaitMajority() {
        if (tracker == null) {
            return true;
        }
        long version = tracker.ownVersion();
        return await(() -> tracker.isKnownToMajority(version));
    }

    private boolean await(BooleanSupplier condition) {
        long timeoutNanos = tracker == null ? 0 : tracker.maxStaleness().toNanos();
        long startNanos = System.nanoTime();
        try {
            while (!condition.getAsBoolean()) {
                if (System.nanoTime() - startNanos >= timeoutNanos) {
                    return false;
                }
                Thread.sleep(POLL_INTERVAL);
            }
            return true;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
