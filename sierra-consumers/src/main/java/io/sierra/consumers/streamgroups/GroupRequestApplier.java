package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest.AutoClaim;
import io.sierra.consumers.streamgroups.GroupRequest.Claim;
import io.sierra.consumers.streamgroups.GroupRequest.GiveBack;
import io.sierra.consumers.streamgroups.GroupRequest.Offer;
import io.sierra.consumers.streamgroups.GroupRequest.ReadAgain;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import io.sierra.consumers.streamgroups.GroupRequestResult.Delivery;
import io.sierra.consumers.streamgroups.StreamGroup.Consumer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Applies one request to a consumer group: delivers, claims or releases entries. This logic is part
 * of the stored format of {@link GroupRequestBatch}, because a node with different logic would
 * deliver an entry to a second consumer.
 */
final class GroupRequestApplier {
    private static final long HOUR_MILLIS = 3_600_000;

    /** Idle time after which a consumer without pending entries is removed. */
    private static final long CONSUMER_EXPIRY_MILLIS = 24 * HOUR_MILLIS;

    private final StreamGroup group;
    private final PendingEntriesList list;
    private final long nowMillis;
    private final long maxDeliveries;
    private final List<Delivery> deliveries = new ArrayList<>();
    private final List<TrackedEntry> parked = new ArrayList<>();
    private long deliveredSize;

    /** True if the request's limit has excluded an entry. */
    private boolean isFull;

    GroupRequestApplier(StreamGroup group, GroupRequestBatch event) {
        this.group = group;
        this.list = group.pending();
        this.nowMillis = event.millis();
        this.maxDeliveries = event.maxDeliveries();
    }

    GroupRequestResult addConsumer(String name) {
        boolean isNew = !group.consumers().containsKey(name);
        if (isNew) {
            touchConsumer(name);
        }
        return GroupRequestResult.of(isNew ? 1 : 0);
    }

    GroupRequestResult forgetConsumer(String name) {
        List<UnackedEntry> own = List.copyOf(list.entriesOf(name).values());
        for (UnackedEntry old : own) {
            list.put(
                    new UnackedEntry(
                            old.entry(), null, nowMillis, old.deliveries(), old.isSetAside()));
        }
        group.remove(name);
        return GroupRequestResult.of(own.size());
    }

    GroupRequestResult take(Take take, @Nullable Offer offer) {
        if (take.minIdleMillis() != GroupRequest.NONE) {
            Iterable<UnackedEntry> due =
                    list.due(nowMillis, take.minIdleMillis(), maxDeliveries == 0);
            redeliver(due, take.consumer(), take.limit(), /* isDelivery= */ true);
        }
        // An offer that starts later was made before the group's position was rewound.
        if (!isFull && offer != null && offer.first() <= group.position().next()) {
            deliverNew(take, offer);
        }
        return end(take.consumer(), /* cursor= */ null);
    }

    private void deliverNew(Take take, Offer offer) {
        GroupDeliveryPosition before = group.position();
        String consumer = group.sharedName(take.consumer());
        TrackedEntry last = before.last();
        long next = Math.max(before.next(), offer.end());
        List<TrackedEntry> offered = offer.entries();
        int found =
                Collections.binarySearch(
                        offered,
                        new TrackedEntry(0, before.next()),
                        Comparator.comparingLong(TrackedEntry::version));
        for (TrackedEntry entry : offered.subList(found < 0 ? -found - 1 : found, offered.size())) {
            if (!deliver(
                    new Delivery(entry, /* idleMillis= */ 0, /* earlier= */ 0), take.limit())) {
                next = entry.version();
                break;
            }
            last = entry;
            if (!take.needsNoAck()) {
                list.put(new UnackedEntry(entry, consumer, nowMillis, 1, /* isSetAside= */ false));
            }
        }
        if (next > before.next()) {
            group.moveTo(before.movedTo(next, last));
        }
    }

    GroupRequestResult readAgain(ReadAgain read) {
        Iterable<UnackedEntry> own =
                list.entriesOf(read.consumer()).tailMap(read.first(), true).values();
        redeliver(own, read.consumer(), read.limit(), /* isDelivery= */ true);
        return end(read.consumer(), /* cursor= */ null);
    }

    GroupRequestResult autoClaim(AutoClaim claim) {
        Iterable<UnackedEntry> due =
                list.claimableFrom(
                        claim.first(), nowMillis, claim.minIdleMillis(), maxDeliveries == 0);
        redeliver(due, claim.consumer(), claim.limit(), claim.isDelivery());
        boolean mayHaveMore =
                !deliveries.isEmpty() && (isFull || deliveries.size() == claim.limit().count());
        Map.Entry<Long, UnackedEntry> next =
                mayHaveMore ? list.all().higherEntry(deliveries.getLast().entry().version()) : null;
        return end(claim.consumer(), next == null ? null : next.getValue().entry());
    }

    /** Redelivers pending entries to a consumer, and parks entries with too many deliveries. */
    private void redeliver(
            Iterable<UnackedEntry> candidates,
            String consumer,
            DeliveryLimit limit,
            boolean isDelivery) {
        String owner = group.sharedName(consumer);
        List<UnackedEntry> changed = new ArrayList<>();
        for (UnackedEntry old : candidates) {
            if (maxDeliveries > 0 && old.isSetAside()) {
                continue;
            }
            if (exceedsMaxDeliveries(old.deliveries())) {
                parked.add(old.entry());
                changed.add(
                        new UnackedEntry(
                                old.entry(),
                                old.consumer(),
                                old.sinceMillis(),
                                old.deliveries(),
                                /* isSetAside= */ true));
            } else if (deliver(deliveryOf(old), limit)) {
                long count = isDelivery ? old.nextDeliveries() : old.deliveries();
                changed.add(
                        new UnackedEntry(
                                old.entry(), owner, nowMillis, count, /* isSetAside= */ false));
            } else {
                break;
            }
        }
        changed.forEach(list::put);
    }

    GroupRequestResult claim(Claim claim) {
        if (claim.atLeast().next() > group.position().next()) {
            group.moveTo(group.position().movedTo(claim.atLeast().next(), claim.atLeast().last()));
        }
        for (TrackedEntry entry : claim.entries()) {
            UnackedEntry old = findOrForce(entry, /* count= */ 1);
            if (old == null || !old.isClaimable(nowMillis, claim.minIdleMillis())) {
                continue;
            }
            if (!deliver(deliveryOf(old), claim.limit())) {
                break;
            }
            long counted = claim.isDelivery() ? old.nextDeliveries() : old.deliveries();
            long count = claim.deliveries() == GroupRequest.NONE ? counted : claim.deliveries();
            list.put(
                    new UnackedEntry(
                            old.entry(),
                            group.sharedName(claim.consumer()),
                            claim.deliveredMillis(),
                            count,
                            /* isSetAside= */ false));
        }
        return end(claim.consumer(), /* cursor= */ null);
    }

    GroupRequestResult nack(GiveBack nack) {
        long released = 0;
        for (TrackedEntry entry : nack.entries()) {
            UnackedEntry old = findOrForce(entry, /* count= */ 0);
            if (old == null) {
                continue;
            }
            long counted =
                    nack.undoesDelivery() ? Math.max(0, old.deliveries() - 1) : old.deliveries();
            long count = nack.deliveries() == GroupRequest.NONE ? counted : nack.deliveries();
            boolean isSetAside = count == GiveBack.FATAL || exceedsMaxDeliveries(count);
            if (isSetAside && !old.isSetAside()) {
                parked.add(old.entry());
            }
            list.put(new UnackedEntry(old.entry(), null, nowMillis, count, isSetAside));
            released++;
        }
        return new GroupRequestResult(
                /* isRejected= */ false, released, List.of(), parked, /* cursor= */ null);
    }

    /**
     * Returns the pending entry. If the entry is not pending but the request forces it (size above
     * 0), returns a new one with {@code count} deliveries.
     */
    private @Nullable UnackedEntry findOrForce(TrackedEntry entry, long count) {
        UnackedEntry known = list.find(entry);
        return known == null && entry.size() > 0
                ? new UnackedEntry(entry, null, nowMillis, count, /* isSetAside= */ false)
                : known;
    }

    private boolean exceedsMaxDeliveries(long count) {
        return maxDeliveries > 0 && count >= maxDeliveries;
    }

    private Delivery deliveryOf(UnackedEntry old) {
        return new Delivery(old.entry(), old.idleMillis(nowMillis), old.deliveries());
    }

    /** Adds a delivery; returns false if that would exceed the limit. */
    private boolean deliver(Delivery delivery, DeliveryLimit limit) {
        isFull = !limit.admits(delivery.entry(), deliveries.size(), deliveredSize);
        if (!isFull) {
            deliveries.add(delivery);
            deliveredSize += delivery.entry().size();
        }
        return !isFull;
    }

    private GroupRequestResult end(String consumer, @Nullable TrackedEntry cursor) {
        touchConsumer(consumer);
        return new GroupRequestResult(
                /* isRejected= */ false, deliveries.size(), deliveries, parked, cursor);
    }

    /** Records a consumer's activity, and once an hour removes idle consumers. */
    private void touchConsumer(String name) {
        Consumer known = group.consumers().get(name);
        long before = known == null ? Consumer.NEVER : known.activeMillis();
        group.put(
                new Consumer(
                        group.sharedName(name),
                        nowMillis,
                        deliveries.isEmpty() ? before : nowMillis));
        if (nowMillis / HOUR_MILLIS != group.sweptHour()) {
            group.onSwept(nowMillis / HOUR_MILLIS);
            group.consumers().values().stream()
                    .filter(other ->
                            nowMillis - other.seenMillis() > CONSUMER_EXPIRY_MILLIS
                                    && list.entriesOf(other.name()).isEmpty())
                    .map(Consumer::name)
                    .toList()
                    .forEach(group::remove);
        }
    }
}
