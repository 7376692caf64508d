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

/**
 * The state machine of a stream's consumer groups. The state depends only on the request log: no
 * clock, settings or I/O.
 */
final class GroupStateMachine {
    private final NavigableMap<String, StreamGroup> groups = new TreeMap<>();

    NavigableMap<String, StreamGroup> groups() {
        return groups;
    }

    /** Applies the log event at {@code version}; returns the outcome of each request. */
    List<Outcome> apply(long version, RequestBatch event) {
        Map<String, Offer> offers = new HashMap<>();
        List<Outcome> outcomes = new ArrayList<>(event.all().size());
        for (GroupRequest request : event.all()) {
            StreamGroup group = groups.get(request.group());
            if (group != null) {
                outcomes.add(
                        apply(
                                request,
                                group,
                                new GroupRequestApplier(group, event),
                                version,
                                offers));
            } else if (request instanceof Create(var name, var position)) {
                groups.put(
                        name,
                        new StreamGroup(position, version, /* dropped= */ 0, /* sweptHour= */ 0));
                outcomes.add(Outcome.of(1));
            } else {
                outcomes.add(Outcome.REFUSED);
            }
        }
        return outcomes;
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
