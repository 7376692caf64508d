package io.sierra.server.streams;

import io.sierra.server.streams.GroupRequest.AutoClaim;
import io.sierra.server.streams.GroupRequest.Claim;
import io.sierra.server.streams.GroupRequest.GiveBack;
import io.sierra.server.streams.GroupRequest.Offer;
import io.sierra.server.streams.GroupRequest.ReadAgain;
import io.sierra.server.streams.GroupRequest.Take;
import io.sierra.server.streams.Outcome.Delivery;
import io.sierra.server.streams.StreamGroup.Consumer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which one request gives entries out or takes them back. They are part of the format
 * of {@link Requests}: a node with other rules would give an entry to a second worker.
 */
final class GroupChange {
    private static final long HOUR_MILLIS = 3_600_000;

    /** Time after which a consumer without entries is forgotten. */
    private static final long UNUSED_MILLIS = 24 * HOUR_MILLIS;

    private final StreamGroup group;
    private final PendingList list;
    private final long nowMillis;
    private final long maxDeliveries;
    private final List<Delivery> deliveries = new ArrayList<>();
    private final List<Entry> setAside = new ArrayList<>();
    private long deliveredSize;

    /** Whether an entry was left out because of the limit. */
    private boolean isFull;

    GroupChange(StreamGroup group, Requests event) {
        this.group = group;
        this.list = group.pending();
        this.nowMillis = event.millis();
        this.maxDeliveries = event.maxDeliveries();
    }

    Outcome addConsumer(String name) {
        boolean isNew = !group.consumers().containsKey(name);
        if (isNew) {
            see(name);
        }
        return Outcome.of(isNew ? 1 : 0);
    }

    Outcome forgetConsumer(String name) {
        List<Pending> own = List.copyOf(list.of(name).values());
        for (Pending old : own) {
            list.put(new Pending(old.entry(), null, nowMillis, old.deliveries(), old.isSetAside()));
        }
        group.consumers().remove(name);
        return Outcome.of(own.size());
    }

    Outcome take(Take take, @Nullable Offer offer) {
        if (take.minIdleMillis() != GroupRequest.NONE) {
            Iterable<Pending> due = list.due(nowMillis, take.minIdleMillis(), maxDeliveries == 0);
            giveAgain(due, take.consumer(), take.limit(), /* isDelivery= */ true);
        }
        // An offer that begins later was made before the position was set back.
        if (!isFull && offer != null && offer.first() <= group.position().next()) {
            giveNew(take, offer);
        }
        return end(take.consumer(), /* cursor= */ null);
    }

    private void giveNew(Take take, Offer offer) {
        Position before = group.position();
        Entry last = before.last();
        long next = Math.max(before.next(), offer.end());
        List<Entry> offered = offer.entries();
        int found =
                Collections.binarySearch(
                        offered,
                        new Entry(0, before.next()),
                        Comparator.comparingLong(Entry::version));
        for (Entry entry : offered.subList(found < 0 ? -found - 1 : found, offered.size())) {
            if (!deliver(
                    new Delivery(entry, /* idleMillis= */ 0, /* earlier= */ 0), take.limit())) {
                next = entry.version();
                break;
            }
            last = entry;
            if (!take.needsNoAck()) {
                list.put(
                        new Pending(entry, take.consumer(), nowMillis, 1, /* isSetAside= */ false));
            }
        }
        if (next > before.next()) {
            group.moveTo(before.movedTo(next, last));
        }
    }

    Outcome readAgain(ReadAgain read) {
        Iterable<Pending> own = list.of(read.consumer()).tailMap(read.first(), true).values();
        giveAgain(own, read.consumer(), read.limit(), /* isDelivery= */ true);
        return end(read.consumer(), /* cursor= */ null);
    }

    Outcome autoClaim(AutoClaim claim) {
        Iterable<Pending> due =
                list.dueFrom(claim.first(), nowMillis, claim.minIdleMillis(), maxDeliveries == 0);
        giveAgain(due, claim.consumer(), claim.limit(), claim.isDelivery());
        boolean mayHaveMore =
                !deliveries.isEmpty() && (isFull || deliveries.size() == claim.limit().count());
        Map.Entry<Long, Pending> next =
                mayHaveMore ? list.all().higherEntry(deliveries.getLast().entry().version()) : null;
        return end(claim.consumer(), next == null ? null : next.getValue().entry());
    }

    /** Gives pending entries to a consumer, and sets aside those that were given out too often. */
    private void giveAgain(
            Iterable<Pending> candidates, String consumer, Limit limit, boolean isDelivery) {
        List<Pending> changed = new ArrayList<>();
        for (Pending old : candidates) {
            if (maxDeliveries > 0 && old.isSetAside()) {
                continue;
            }
            if (isTooOften(old.deliveries())) {
                setAside.add(old.entry());
                changed.add(
                        new Pending(
                                old.entry(),
                                old.consumer(),
                                old.sinceMillis(),
                                old.deliveries(),
                                /* isSetAside= */ true));
            } else if (deliver(deliveryOf(old), limit)) {
                long count = isDelivery ? old.nextDeliveries() : old.deliveries();
                changed.add(
                        new Pending(
                                old.entry(), consumer, nowMillis, count, /* isSetAside= */ false));
            } else {
                break;
            }
        }
        changed.forEach(list::put);
    }

    Outcome claim(Claim claim) {
        if (claim.atLeast().next() > group.position().next()) {
            group.moveTo(group.position().movedTo(claim.atLeast().next(), claim.atLeast().last()));
        }
        for (Entry entry : claim.entries()) {
            Pending old = findOrForce(entry, /* count= */ 1);
            if (old == null || !old.isDue(nowMillis, claim.minIdleMillis())) {
                continue;
            }
            if (!deliver(deliveryOf(old), claim.limit())) {
                break;
            }
            long counted = claim.isDelivery() ? old.nextDeliveries() : old.deliveries();
            long count = claim.deliveries() == GroupRequest.NONE ? counted : claim.deliveries();
            list.put(
                    new Pending(
                            old.entry(),
                            claim.consumer(),
                            claim.deliveredMillis(),
                            count,
                            /* isSetAside= */ false));
        }
        return end(claim.consumer(), /* cursor= */ null);
    }

    Outcome giveBack(GiveBack back) {
        long given = 0;
        for (Entry entry : back.entries()) {
            Pending old = findOrForce(entry, /* count= */ 0);
            if (old == null) {
                continue;
            }
            long counted =
                    back.undoesDelivery() ? Math.max(0, old.deliveries() - 1) : old.deliveries();
            long count = back.deliveries() == GroupRequest.NONE ? counted : back.deliveries();
            boolean isSetAside = count == GiveBack.FATAL || isTooOften(count);
            if (isSetAside && !old.isSetAside()) {
                setAside.add(old.entry());
            }
            list.put(new Pending(old.entry(), null, nowMillis, count, isSetAside));
            given++;
        }
        return new Outcome(/* isRefused= */ false, given, List.of(), setAside, /* cursor= */ null);
    }

    /** The pending entry, or one with so many deliveries if the request may make it pending. */
    private @Nullable Pending findOrForce(Entry entry, long count) {
        Pending known = list.find(entry);
        return known == null && entry.size() > 0
                ? new Pending(entry, null, nowMillis, count, /* isSetAside= */ false)
                : known;
    }

    private boolean isTooOften(long count) {
        return maxDeliveries > 0 && count >= maxDeliveries;
    }

    private Delivery deliveryOf(Pending old) {
        return new Delivery(old.entry(), old.idleMillis(nowMillis), old.deliveries());
    }

    /** Adds a delivery; returns false if the limit leaves no room for it. */
    private boolean deliver(Delivery delivery, Limit limit) {
        isFull = !limit.admits(delivery.entry(), deliveries.size(), deliveredSize);
        if (!isFull) {
            deliveries.add(delivery);
            deliveredSize += delivery.entry().size();
        }
        return !isFull;
    }

    private Outcome end(String consumer, @Nullable Entry cursor) {
        see(consumer);
        return new Outcome(/* isRefused= */ false, deliveries.size(), deliveries, setAside, cursor);
    }

    /** Notes a request of a consumer, and once an hour forgets those that are unused. */
    private void see(String name) {
        Consumer known = group.consumers().get(name);
        long before = known == null ? Consumer.NEVER : known.activeMillis();
        group.consumers()
                .put(
                        name,
                        new Consumer(name, nowMillis, deliveries.isEmpty() ? before : nowMillis));
        if (nowMillis / HOUR_MILLIS != group.sweptHour()) {
            group.onSwept(nowMillis / HOUR_MILLIS);
            group.consumers()
                    .values()
                    .removeIf(other ->
                            nowMillis - other.seenMillis() > UNUSED_MILLIS
                                    && list.of(other.name()).isEmpty());
        }
    }
}
