package io.sierra.server.streams;

import io.sierra.server.streams.GroupRequest.Acknowledge;
import io.sierra.server.streams.GroupRequest.AddConsumer;
import io.sierra.server.streams.GroupRequest.AutoClaim;
import io.sierra.server.streams.GroupRequest.Claim;
import io.sierra.server.streams.GroupRequest.Create;
import io.sierra.server.streams.GroupRequest.Destroy;
import io.sierra.server.streams.GroupRequest.Drop;
import io.sierra.server.streams.GroupRequest.ForgetConsumer;
import io.sierra.server.streams.GroupRequest.GiveBack;
import io.sierra.server.streams.GroupRequest.Offer;
import io.sierra.server.streams.GroupRequest.ReadAgain;
import io.sierra.server.streams.GroupRequest.SetPosition;
import io.sierra.server.streams.GroupRequest.Take;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a stream's consumer groups. The state depends only on the request log: no
 * clock, settings or I/O.
 */
final class GroupStateMachine {
    private final NavigableMap<String, StreamGroup> groups = new TreeMap<>();
    private long sizeBytes;

    NavigableMap<String, StreamGroup> groups() {
        return groups;
    }

    /** Returns the estimated memory use, which never affects the outcome of a request. */
    long sizeBytes() {
        return sizeBytes;
    }

    void add(String name, StreamGroup group) {
        groups.put(name, group);
        sizeBytes += StateSizes.ofGroup(name) + group.contentBytes();
    }

    /** Applies the log event at {@code version}; returns the outcome of each request. */
    List<Outcome> apply(long version, RequestBatch event) {
        return apply(version, event, _ -> {});
    }

    /**
     * Applies a log event, and announces before each request how large the state may become. If
     * {@code reserve} throws, the event is partly applied and this state must be discarded.
     */
    List<Outcome> apply(long version, RequestBatch event, LongConsumer reserve) {
        Map<String, Offer> offers = new HashMap<>();
        List<Outcome> outcomes = new ArrayList<>(event.all().size());
        for (GroupRequest request : event.all()) {
            StreamGroup group = groups.get(request.group());
            long entries =
                    forcedEntries(request) + takenEntries(request, offers.get(request.group()));
            reserve.accept(
                    sizeBytes + newNameBytes(request) + (entries * StateSizes.PENDING_BYTES));
            if (group != null) {
                long before = group.contentBytes();
                outcomes.add(
                        apply(
                                request,
                                group,
                                new GroupRequestApplier(group, event),
                                version,
                                offers));
                sizeBytes += group.contentBytes() - before;
            } else if (request instanceof Create(var name, var position)) {
                add(name, new StreamGroup(position, version, /* dropped= */ 0, /* sweptHour= */ 0));
                outcomes.add(Outcome.of(1));
            } else {
                outcomes.add(Outcome.REFUSED);
            }
        }
        return outcomes;
    }

    /** Returns the size of the group or consumer that a request creates, or 0. */
    long newNameBytes(GroupRequest request) {
        StreamGroup group = groups.get(request.group());
        if (group == null) {
            return request instanceof Create ? StateSizes.ofGroup(request.group()) : 0;
        }
        String consumer =
                switch (request) {
                    case AddConsumer add -> add.consumer();
                    case Take take -> take.consumer();
                    case ReadAgain read -> read.consumer();
                    case AutoClaim claim -> claim.consumer();
                    case Claim claim -> claim.consumer();
                    default -> null;
                };
        return consumer == null || group.consumers().containsKey(consumer)
                ? 0
                : StateSizes.ofConsumer(consumer);
    }

    /** Returns how many entries a request with {@code FORCE} makes pending, at most. */
    long forcedEntries(GroupRequest request) {
        StreamGroup group = groups.get(request.group());
        List<Entry> entries =
                switch (request) {
                    case Claim claim -> claim.entries();
                    case GiveBack back -> back.entries();
                    default -> List.of();
                };
        return group == null || entries.isEmpty()
                ? 0
                : entries.stream()
                        .filter(entry -> entry.size() > 0 && group.pending().find(entry) == null)
                        .count();
    }

    /** Returns how many offered entries a request makes pending, at most. */
    private long takenEntries(GroupRequest request, @Nullable Offer offer) {
        StreamGroup group = groups.get(request.group());
        if (group == null
                || offer == null
                || !(request instanceof Take take)
                || take.needsNoAck()) {
            return 0;
        }
        long left = Math.clamp(offer.end() - group.position().next(), 0, offer.entries().size());
        return Math.min(take.limit().count(), left);
    }

    private Outcome apply(
            GroupRequest request,
            StreamGroup group,
            GroupRequestApplier change,
            long version,
            Map<String, Offer> offers) {
        return switch (request) {
            case Create _ -> Outcome.REFUSED;
            case Destroy(var name) -> {
                groups.remove(name);
                sizeBytes -= StateSizes.ofGroup(name) + group.contentBytes();
                yield Outcome.of(1);
            }
            case SetPosition(_, var position) -> {
                group.setTo(position, version);
                yield Outcome.of(1);
            }
            case AddConsumer(_, var consumer) -> change.addConsumer(consumer);
            case ForgetConsumer(_, var consumer) -> change.forgetConsumer(consumer);
            case Offer offer -> {
                offers.put(offer.group(), offer);
                yield Outcome.of(Math.max(0, group.position().next() - offer.first()));
            }
            case Take take -> change.take(take, offers.get(take.group()));
            case ReadAgain read -> change.readAgain(read);
            case AutoClaim claim -> change.autoClaim(claim);
            case Claim claim -> change.claim(claim);
            case Acknowledge(_, var entries) -> Outcome.of(group.pending().removeAll(entries));
            case GiveBack back -> change.nack(back);
            case Drop(_, var entries) -> {
                long count = group.pending().removeAll(entries);
                group.onDropped(count);
                yield Outcome.of(count);
            }
        };
    }
}
