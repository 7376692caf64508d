package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest.Acknowledge;
import io.sierra.consumers.streamgroups.GroupRequest.AddConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.AutoClaim;
import io.sierra.consumers.streamgroups.GroupRequest.Claim;
import io.sierra.consumers.streamgroups.GroupRequest.Create;
import io.sierra.consumers.streamgroups.GroupRequest.Destroy;
import io.sierra.consumers.streamgroups.GroupRequest.Drop;
import io.sierra.consumers.streamgroups.GroupRequest.ForgetConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.GiveBack;
import io.sierra.consumers.streamgroups.GroupRequest.Offer;
import io.sierra.consumers.streamgroups.GroupRequest.ReadAgain;
import io.sierra.consumers.streamgroups.GroupRequest.SetPosition;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine of one stream's consumer groups. Every node applies the same log of
 * requests and reaches the same state, so it uses no clock, settings or I/O.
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
        sizeBytes += GroupHeapEstimator.ofGroup(name) + group.contentBytes();
    }

    /**
     * Applies the log event at {@code version}, and returns the outcome of each request. Announces
     * before each request how large the state may become. If {@code reserve} throws, the event is
     * partly applied and this state must be discarded.
     */
    List<GroupRequestResult> apply(long version, GroupRequestBatch event, LongConsumer reserve) {
        Map<String, Offer> offers = new HashMap<>();
        List<GroupRequestResult> outcomes = new ArrayList<>(event.all().size());
        for (GroupRequest request : event.all()) {
            StreamGroup group = groups.get(request.group());
            long entries =
                    forcedEntries(request) + takenEntries(request, offers.get(request.group()));
            reserve.accept(
                    sizeBytes
                            + newNameBytes(request)
                            + (entries * GroupHeapEstimator.PENDING_BYTES));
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
                outcomes.add(GroupRequestResult.of(1));
            } else {
                outcomes.add(GroupRequestResult.REJECTED);
            }
        }
        return outcomes;
    }

    /** Returns the size of the group or consumer that a request creates, or 0. */
    long newNameBytes(GroupRequest request) {
        StreamGroup group = groups.get(request.group());
        if (group == null) {
            return request instanceof Create ? GroupHeapEstimator.ofGroup(request.group()) : 0;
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
                : GroupHeapEstimator.ofConsumer(consumer);
    }

    /** Returns how many entries a request with {@code FORCE} makes pending, at most. */
    long forcedEntries(GroupRequest request) {
        StreamGroup group = groups.get(request.group());
        List<TrackedEntry> entries =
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

    private GroupRequestResult apply(
            GroupRequest request,
            StreamGroup group,
            GroupRequestApplier change,
            long version,
            Map<String, Offer> offers) {
        return switch (request) {
            case Create _ -> GroupRequestResult.REJECTED;
            case Destroy(var name) -> {
                groups.remove(name);
                sizeBytes -= GroupHeapEstimator.ofGroup(name) + group.contentBytes();
                yield GroupRequestResult.of(1);
            }
            case SetPosition(_, var position) -> {
                group.setTo(position, version);
                yield GroupRequestResult.of(1);
            }
            case AddConsumer(_, var consumer) -> change.addConsumer(consumer);
            case ForgetConsumer(_, var consumer) -> change.forgetConsumer(consumer);
            case Offer offer -> {
                offers.put(offer.group(), offer);
                yield GroupRequestResult.of(Math.max(0, group.position().next() - offer.first()));
            }
            case Take take -> change.take(take, offers.get(take.group()));
            case ReadAgain read -> change.readAgain(read);
            case AutoClaim claim -> change.autoClaim(claim);
            case Claim claim -> change.claim(claim);
            case Acknowledge(_, var entries) ->
                    GroupRequestResult.of(group.pending().removeAll(entries));
            case GiveBack back -> change.nack(back);
            case Drop(_, var entries) -> {
                long count = group.pending().removeAll(entries);
                group.onDropped(count);
                yield GroupRequestResult.of(count);
            }
        };
    }
}
