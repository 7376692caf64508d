package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest.Offer;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import io.sierra.consumers.streamgroups.StreamGroupMemoryBudget.Purpose;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * A batch of Redis Streams consumer group commands, such as XREADGROUP and XACK, on one stream.
 * Their changes are stored together in one event. The batch tracks how many entries its reads ask
 * of each group, and reserves the memory that it adds to the groups' state.
 */
public final class CallBatch {
    private final LoadedConsumerGroups groups;
    private final long nowMillis;
    private final Map<String, DeliveryLimit> demand = new LinkedHashMap<>();
    private final Set<String> claimed = new HashSet<>();

    /** How many of the demanded entries would become pending, by group. */
    private final Map<String, Long> pendingDemand = new HashMap<>();

    /** How many of those entries have their memory reserved, by group. */
    private final Map<String, Long> reservedEntries = new HashMap<>();

    /** The memory that is reserved for the batch, in addition to the state. */
    private long addedBytes;

    CallBatch(LoadedConsumerGroups groups) {
        this.groups = groups;
        this.nowMillis = groups.clock().millis();
    }

    public LoadedConsumerGroups groups() {
        return groups;
    }

    public long nowMillis() {
        return nowMillis;
    }

    /** Returns true if the group has an entry left for {@code take} after earlier reads. */
    public boolean hasEntryFor(Take take) {
        StreamGroup group = groups.group(take.group());
        if (group == null) {
            return false;
        }
        DeliveryLimit before = demand.get(take.group());
        long unclaimed =
                groups.stream().nextVersion()
                        - group.position().next()
                        - (before == null ? 0 : before.count());
        return unclaimed > 0 || (!claimed.contains(take.group()) && dueMillis(take) <= nowMillis);
    }

    /** Returns the size of the first entry that {@code take} would get, or 0 if there is none. */
    public long firstEntryBytes(Take take) throws IOException {
        StreamGroup group = Objects.requireNonNull(groups.group(take.group()));
        if (dueMillis(take) <= nowMillis) {
            return group.pending()
                    .due(nowMillis, take.minIdleMillis(), !groups.parks())
                    .iterator()
                    .next()
                    .entry()
                    .sizeBytes();
        }
        List<TrackedEntry> offered =
                groups.stream()
                        .offer(
                                take.group(),
                                group.position().next(),
                                new DeliveryLimit(1, 1),
                                /* spare= */ 0)
                        .entries();
        return offered.isEmpty() ? 0 : offered.getFirst().sizeBytes();
    }

    /** Returns true if the group's pending list is full and {@code take} can claim no old entry. */
    public boolean isPendingLimitReached(Take take) {
        StreamGroup group = groups.group(take.group());
        return group != null
                && !take.needsNoAck()
                && freeCapacity(group) <= 0
                && dueMillis(take) > nowMillis;
    }

    private long freeCapacity(StreamGroup group) {
        return groups.maxPending() - group.pending().size();
    }

    /** Returns when {@code take} can claim a pending entry, or {@link Long#MAX_VALUE} for never. */
    long dueMillis(Take take) {
        StreamGroup group = groups.group(take.group());
        return group == null ? Long.MAX_VALUE : groups.dueMillis(group, take);
    }

    /**
     * Adds a request to the batch.
     *
     * @throws StateMemoryExceededException if the request would grow the state beyond the budget
     */
    void add(GroupRequest request) {
        long nameBytes = groups.state().newNameBytes(request);
        long entries = groups.state().forcedEntries(request);
        if (request instanceof Take take && !take.needsNoAck() && dueMillis(take) > nowMillis) {
            entries = 1; // the offer reserves any further entries
        }
        long bytes = nameBytes + (entries * GroupHeapEstimator.PENDING_BYTES);
        Purpose purpose = entries > 0 ? Purpose.DELIVER : Purpose.CREATE;
        if (bytes > 0
                && !groups.memory().tryReserve(groups.sizeBytes() + addedBytes + bytes, purpose)) {
            throw groups.memory()
                    .cannotAdd(
                            entries > 0
                                    ? "more pending entries"
                                    : request instanceof GroupRequest.Create
                                            ? "another consumer group"
                                            : "another consumer");
        }
        addedBytes += bytes;
        if (request instanceof Take take) {
            if (!take.needsNoAck()) {
                pendingDemand.merge(take.group(), take.limit().count(), Long::sum);
                reservedEntries.merge(take.group(), entries, Long::sum);
            }
            demand.merge(
                    take.group(),
                    take.limit(),
                    (a, b) -> new DeliveryLimit(a.count() + b.count(), a.size() + b.size()));
            if (take.minIdleMillis() != GroupRequest.NONE) {
                claimed.add(take.group());
            }
        }
    }

    /** Reads the demanded entries that fit the limits, plus {@code spare} more. */
    List<Offer> offers(long spare) throws IOException {
        List<Offer> offers = new ArrayList<>();
        long left = groups.memory().maxBatchEntries();
        for (Map.Entry<String, DeliveryLimit> takes : demand.entrySet()) {
            if (left <= 0) {
                break; // the other reads are planned again
            }
            StreamGroup group = Objects.requireNonNull(groups.group(takes.getKey()));
            DeliveryLimit limit =
                    new DeliveryLimit(
                            Math.min(takes.getValue().count(), left), takes.getValue().size());
            Offer offer =
                    groups.stream()
                            .offer(
                                    takes.getKey(),
                                    group.position().next(),
                                    limit,
                                    Math.min(spare, left));
            offers.add(withinLimits(offer, group));
            left -= offer.entries().size();
        }
        return offers;
    }

    /**
     * Reserves memory for the entries that will become pending, and omits the entries that do not
     * fit.
     */
    private Offer withinLimits(Offer offer, StreamGroup group) {
        List<TrackedEntry> entries = offer.entries();
        long wanted = Math.min(pendingDemand.getOrDefault(offer.group(), 0L), entries.size());
        long allowed = Math.clamp(freeCapacity(group), 0, wanted);
        long reserved = Math.min(reservedEntries.getOrDefault(offer.group(), 0L), allowed);
        long added =
                groups.memory().reserveEntries(groups.sizeBytes() + addedBytes, allowed - reserved);
        addedBytes += added * GroupHeapEstimator.PENDING_BYTES;
        int count = (int) (reserved + added);
        return count == wanted
                ? offer
                : new Offer(
                        offer.group(),
                        offer.first(),
                        entries.get(count).version(),
                        entries.subList(0, count));
    }
}
