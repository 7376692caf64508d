package io.sierra.server.retention;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.NewTombstone;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Appends the tombstones (events that record a deletion) with which this node's retention tasks
 * delete events, and counts the events that each retention policy has deleted. Thread-safe.
 *
 * <p>Once a policy change is acknowledged, no tombstone of the old policy is written. The latest
 * policies are read just before each batch, and the reply to a change waits for any batch that has
 * passed this check; see {@link #awaitInFlight}.
 */
final class TombstoneWriter {
    /** Tombstones per batch. A batch shares one sync. */
    static final int BATCH = 256;

    private static final long MAX_WAIT_SECONDS = 15;

    private final Node node;
    private final PolicyStore policyStore;
    private final ReentrantLock writeLock = new ReentrantLock(/* fair= */ true);

    /** Expired events, by pattern, that the counts in {@code $retention} do not include yet. */
    private final Map<String, Long> unsavedCounts = new ConcurrentHashMap<>();

    /**
     * A tombstone that has not been appended yet.
     *
     * @param rule the policy that requires the tombstone; null for a system stream
     * @param events the number of events that the tombstone expires
     * @param checks the tombstone is skipped unless these conditions hold when it is appended
     */
    record PreparedTombstone(
            @Nullable RetentionPolicy rule,
            long events,
            Command.Append append,
            List<StreamCheck> checks) {
        PreparedTombstone(@Nullable RetentionPolicy rule, long events, Command.Append append) {
            this(rule, events, append, List.of());
        }

        static PreparedTombstone of(@Nullable RetentionPolicy rule, NewTombstone trim) {
            return new PreparedTombstone(
                    rule, trim.eventCount(), new Command.Append(trim.partitionKey(), trim.event()));
        }

        PreparedTombstone onlyIf(List<StreamCheck> conditions) {
            return new PreparedTombstone(rule, events, append, conditions);
        }
    }

    TombstoneWriter(Node node, PolicyStore policyStore) {
        this.node = node;
        this.policyStore = policyStore;
    }

    /** Returns true unless the partition's bucket has too many pending tombstones. */
    boolean hasCapacity(int partitionId) {
        return !node.storeStatus().hasTooManyTombstones(partitionId);
    }

    /**
     * Appends tombstones, provided that {@code rules} are still the current policies.
     *
     * @return false if the policies have changed; earlier batches may have been appended
     * @throws RetentionException if a tombstone was rejected; the rest may have been appended
     */
    boolean write(PolicySet rules, List<PreparedTombstone> tombstones)
            throws IOException, RetentionException {
        for (int i = 0; i < tombstones.size(); i += BATCH) {
            writeLock.lock();
            try {
                if (!policyStore.latest().rules().equals(rules)) {
                    return false;
                }
                append(tombstones.subList(i, Math.min(i + BATCH, tombstones.size())));
            } finally {
                writeLock.unlock();
            }
        }
        return true;
    }

    private void append(List<PreparedTombstone> tombstones) throws RetentionException {
        List<AppendResult> results =
                BlockingAppend.appendAll(node, tombstones.stream().map(this::commandOf).toList());
        Failure rejection = null;
        for (int i = 0; i < results.size(); i++) {
            RetentionPolicy rule = tombstones.get(i).rule();
            if (results.get(i) instanceof AppendResult.Refused(Failure failure)) {
                rejection = failure instanceof Failure.WrongExpectedVersion ? rejection : failure;
            } else if (rule != null) {
                unsavedCounts.merge(rule.pattern(), tombstones.get(i).events(), Long::sum);
            }
        }
        if (rejection != null) {
            throw new RetentionException(rejection);
        }
    }

    private Command.Write commandOf(PreparedTombstone tombstone) {
        Command.Append append = tombstone.append();
        NewEvent event =
                tombstone.rule() == null ? append.event() : node.markIfDeliverable(append.event());
        return new Command.AppendMany(append.partitionKey(), List.of(event), tombstone.checks());
    }

    /** Waits for the batches that were checked against the policies before this call. */
    void awaitInFlight() {
        try {
            if (writeLock.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                writeLock.unlock();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the events, by pattern, that this node has expired since {@link #storeCounts}. */
    Map<String, Long> unsavedCounts() {
        return Map.copyOf(unsavedCounts);
    }

    /** Adds the unsaved counts to the totals in {@code $retention}. Do not call concurrently. */
    void storeCounts() throws IOException, RetentionException {
        Map<String, Long> counts = unsavedCounts();
        if (!counts.isEmpty()) {
            policyStore.change(
                    SystemStreamKind.Names.GONE_COUNTED,
                    state -> state.plus(counts),
                    /* user= */ null);
            counts.forEach((pattern, events) ->
                    unsavedCounts.computeIfPresent(
                            pattern, (_, all) -> all.equals(events) ? null : all - events));
        }
    }
}
