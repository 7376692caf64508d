package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.internal.InFlightTracker;
import io.sierra.server.commands.internal.InFlightTracker.GroupInstruction;
import io.sierra.server.commands.internal.InFlightTracker.Snapshot;
import io.sierra.server.commands.internal.TrackedMember;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.groups.Group;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.Groups;
import io.sierra.server.groups.Unacknowledged;
import io.sierra.server.groups.internal.NamedMember;
import io.sierra.server.internal.PollerRegistry;
import io.sierra.server.internal.PollerRegistry.MemberKey;
import io.sierra.server.internal.PollerStatus;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.Published;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One membership of an {@code EFEED GROUP} consumer. It has at most one poll and one unacknowledged
 * page. A poll that cannot continue the membership starts another one, which takes over the
 * partitions. The group thus treats a missing acknowledgement like the disconnection of a
 * subscriber.
 *
 * <p>Polls and the group's thread share this object under its lock. Nothing blocks under the lock.
 */
final class PollingMember extends TrackedMember implements NamedMember, PollerRegistry.GroupPoller {
    /** A poll's claim on a member. {@code resume} makes the poll read again. */
    record Poller(PollerStatus.Origin origin, Runnable resume) {}

    private final MemberKey key;
    private final UUID id;
    private final PollerRegistry registry;
    private final int partitionCount;
    private final long maxPageEvents;
    private final ReadProblems readProblems = new ReadProblems(System::nanoTime);

    /** The token of the joining poll. Confined to the group's thread. */
    private @Nullable GroupToken inherited;

    // ---- Guarded by this

    /** The latest poll, which is in flight if {@link #isPolling}. */
    private Poller poller;

    private boolean isPolling = true;
    private long lastPollNanos;
    private long cursor;
    private int lastPageEvents;
    private boolean hasEnded;

    @Published private volatile boolean isBalanced;

    /** Creates a member for a poll, which must then {@link #join}. */
    PollingMember(
            FeedArguments arguments,
            Poller poller,
            Groups groups,
            PollerRegistry registry,
            PageLimit limit) {
        super(
                Objects.requireNonNull(arguments.member()).group(),
                groups,
                arguments.asSubscription());
        this.key = Objects.requireNonNull(arguments.member());
        this.id = newId(key.consumer());
        this.registry = registry;
        this.partitionCount = groups.node().partitioning().partitionCount();
        this.maxPageEvents = limit.bytes() / EventHeader.FIXED_BYTES;
        this.inherited = arguments.ack();
        this.poller = poller;
    }

    /**
     * Returns an id whose high bits derive from the name. They distinguish the consumer from a
     * subscriber of the same name, without a field that an older release would drop from the state.
     */
    private static UUID newId(String consumer) {
        return new UUID(
                UUID.nameUUIDFromBytes(consumer.getBytes(UTF_8)).getMostSignificantBits(),
                UUID.randomUUID().getLeastSignificantBits());
    }

    // ---- Called by polls

    ReadProblems readProblems() {
        return readProblems;
    }

    /**
     * Applies an acknowledgement, and makes a poll the member's only poll. Returns false if the
     * poll needs a new member: a page is unacknowledged, or the consumer has had another member
     * since.
     */
    synchronized boolean tryAttach(Poller next, @Nullable GroupToken ack) {
        if (hasEnded || (ack != null && !ack.member().equals(id))) {
            return false;
        }
        if (ack != null && ack.cursor() == cursor) {
            tracker.acknowledge(cursor - 1);
        }
        lastPollNanos = System.nanoTime();
        if (tracker.snapshot().waiting() != null) {
            return false;
        }
        wakePoll(); // it fails, because it has lost its claim
        poller = next;
        isPolling = true;
        return true;
    }

    /**
     * Returns the partitions to read.
     *
     * @throws RefusedException if the poll has lost its claim
     */
    synchronized MemberAssignment assignment(Poller caller) {
        requireAttached(caller);
        return new MemberAssignment(id, tracker.snapshot(), cursor, isBalanced);
    }

    /**
     * Records a page as sent. Returns false if the assignment has changed since the page was read.
     *
     * @param only the page's event if it has exactly one; otherwise null
     * @throws RefusedException if the poll has lost its claim
     */
    synchronized boolean tryRecord(
            Poller caller,
            MemberAssignment read,
            FeedPage page,
            Unacknowledged.@Nullable Event only) {
        requireAttached(caller);
        if (tracker.snapshot().instructions() != read.state().instructions()) {
            return false;
        }
        if (only != null) {
            tracker.onSent(cursor++, only);
        } else {
            for (FeedPage.Entry event : page.events()) {
                tracker.onSent(cursor++, event.partitionId(), event.sequence());
            }
        }
        read.partitionIds().forEach(each -> tracker.onRead(each, page.token().next()[each]));
        lastPageEvents = page.events().size();
        return true;
    }

    private void requireAttached(Poller caller) {
        if (hasEnded || !poller.equals(caller)) {
            throw new RefusedException(
                    ("TRYAGAIN consumer '%s' was removed from group '%s', or another poll uses its"
                                    + " name: poll again, and give each process its own name")
                            .formatted(key.consumer(), key.group()));
        }
    }

    /** Records the end of a poll, from which the member's idle time counts. */
    synchronized void detach(Poller caller) {
        if (poller.equals(caller)) {
            poller = new Poller(caller.origin(), () -> {}); // do not retain the poll
            isPolling = false;
            lastPollNanos = System.nanoTime();
        }
    }

    /** Ends the membership at the consumer's request. */
    void resign() {
        exclude();
        leave();
    }

    private void wakePoll() {
        poller.resume().run();
    }

    @Override
    public synchronized PollerStatus status() {
        Snapshot state = tracker.snapshot();
        long[] next = new long[partitionCount];
        Arrays.setAll(next, each -> state.positions().getOrDefault(each, PollerStatus.NOT_OWNED));
        return new PollerStatus(
                key.consumer(),
                key.group(),
                poller.origin(),
                next,
                cursor,
                state.waiting() == null ? 0 : lastPageEvents,
                isPolling,
                lastPollNanos);
    }

    // ---- Called by the group

    @Override
    public UUID id() {
        return id;
    }

    @Override
    public String name() {
        return key.consumer();
    }

    @Override
    public boolean replaces(Member other) {
        return other.id().getMostSignificantBits() == id.getMostSignificantBits()
                && other.name().equals(name());
    }

    @Override
    public Map<Integer, Long> acknowledgedFor(UUID predecessor, Group group) {
        GroupToken token = inherited;
        return token != null && token.member().equals(predecessor)
                ? token.positionsIn(group)
                : Map.of();
    }

    @Override
    protected synchronized void deliver(GroupInstruction instruction) {
        if (tracker.snapshot().instructions() == 0) { // the join is stored
            inherited = null;
            if (registry.members().put(key, this) instanceof PollingMember predecessor) {
                predecessor.exclude();
            }
        }
        if (tracker.apply(instruction) != null) {
            wakePoll();
        }
    }

    @Override
    protected @Nullable String readProblemOf(int partitionId) {
        Failure failure = readProblems.last(partitionId);
        return failure == null ? null : ErrorReplies.of(failure);
    }

    @Override
    public void setBalanced(boolean isNowBalanced) {
        isBalanced = isNowBalanced;
    }

    @Override
    public synchronized long lastPollNanos() {
        return isPolling ? System.nanoTime() : lastPollNanos;
    }

    @Override
    public @Nullable Wait currentWait() {
        InFlightTracker.AcknowledgementWait waiting = tracker.snapshot().waiting();
        return waiting == null
                ? null
                : new Wait(name(), waiting.sinceMillis(), waiting.sinceNanos(), lastPollNanos());
    }

    /** The tracker's queue holds one long for each event, and doubles when it grows. */
    @Override
    public long extraBytes() {
        return 2 * Long.BYTES * maxPageEvents;
    }

    @Override
    public synchronized void exclude() {
        hasEnded = true;
        registry.members().remove(key, this);
        wakePoll();
    }

    @Override
    public void timeOut(Duration timeout) {
        exclude();
    }
}
