package io.sierra.client.internal.connection;

import io.sierra.client.resp.StoreIdentity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds the store that most listed addresses lead to, at a client's start. Not thread-safe. */
final class StoreVote {
    private final List<NodeAddress> listed;

    /** The answers so far; empty for an address that is unreachable or not ready. */
    private final Map<NodeAddress, Optional<StoreIdentity>> answers = new HashMap<>();

    StoreVote(List<NodeAddress> listed) {
        this.listed = listed;
    }

    /** Records an answer. An address that has led to a store keeps that vote. */
    void record(NodeAddress address, Optional<StoreIdentity> store) {
        answers.merge(address, store, (first, later) -> first.or(() -> later));
    }

    /** Returns true if the missing answers cannot change the result. */
    boolean isDecided() {
        long missing = listed.stream().filter(address -> !answers.containsKey(address)).count();
        if (missing == 0) {
            return true;
        }
        List<StoreIdentity> leaders = leaders();
        if (leaders.size() != 1) {
            return false;
        }
        StoreIdentity leader = leaders.get(0);
        long runnerUp =
                votes().stream()
                        .filter(store -> !store.isSameAs(leader))
                        .mapToLong(this::votesFor)
                        .max()
                        .orElse(0);
        return votesFor(leader) > runnerUp + missing;
    }

    /** Returns the winner, or nothing after a tie. A tie without ids goes to the first listed. */
    Optional<StoreIdentity> winner() {
        List<StoreIdentity> leaders = leaders();
        boolean isTie = leaders.size() > 1 && leaders.stream().allMatch(StoreIdentity::hasId);
        return isTie ? Optional.empty() : leaders.stream().findFirst();
    }

    String describeTie() {
        return listed.stream()
                .flatMap(
                        address -> storeAt(address).map(store -> store + " at " + address).stream())
                .collect(
                        Collectors.joining(
                                ", ",
                                "the listed addresses lead to different stores: ",
                                ". List only the nodes of one store"));
    }

    /** Returns the stores with the most votes, in the order of their addresses. */
    private List<StoreIdentity> leaders() {
        long most = votes().stream().mapToLong(this::votesFor).max().orElse(0);
        List<StoreIdentity> leaders = new ArrayList<>();
        for (StoreIdentity store : votes()) {
            if (votesFor(store) == most && leaders.stream().noneMatch(store::isSameAs)) {
                leaders.add(store);
            }
        }
        return leaders;
    }

    private long votesFor(StoreIdentity store) {
        return votes().stream().filter(store::isSameAs).count();
    }

    private List<StoreIdentity> votes() {
        return listed.stream().flatMap(address -> storeAt(address).stream()).toList();
    }

    private Optional<StoreIdentity> storeAt(NodeAddress address) {
        return answers.getOrDefault(address, Optional.empty());
    }
}
