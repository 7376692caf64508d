package io.sierra.client.internal.connection;

import io.sierra.client.resp.StoreIdentity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides which store a client uses, from the answers of its addresses. A client never moves to an
 * unrelated store. It moves to a successor at a listed address when all listed addresses lead
 * there, or when no node of its own store answers. Not thread-safe.
 */
final class StoreChoice {
    private final List<NodeAddress> listed;
    private final List<StoreIdentity> left = new ArrayList<>();

    /** The listed and discovered addresses that have led to the client's store. */
    private final Set<NodeAddress> ownAddresses = new LinkedHashSet<>();

    /** The latest answers; empty for an address that is unreachable or not ready. */
    private final Map<NodeAddress, Optional<StoreIdentity>> answers = new HashMap<>();

    private StoreIdentity own;

    StoreChoice(List<NodeAddress> listed, StoreIdentity own) {
        this.listed = listed;
        this.own = own;
    }

    StoreIdentity own() {
        return own;
    }

    /** Returns the addresses whose answers {@link #followSuccessor} depends on. */
    List<NodeAddress> addresses() {
        return Stream.concat(listed.stream(), ownAddresses.stream()).distinct().toList();
    }

    void record(NodeAddress address, Optional<StoreIdentity> answer) {
        boolean isOwn = answer.filter(own::isSameAs).isPresent();
        boolean isNewStore = answer.isPresent() && !answer.equals(answers.get(address));
        if (isOwn) {
            ownAddresses.add(address);
            own = own.hasId() ? own : answer.orElseThrow();
        } else if (isNewStore || leadsTo(address, own)) {
            // A node that was down may be back, so only later failures justify a move.
            answers.values().removeIf(Optional::isEmpty);
        }
        answers.put(address, answer);
    }

    boolean leadsToSuccessor(NodeAddress address) {
        return storeAt(address).filter(store -> isSuccessor(address, store)).isPresent();
    }

    boolean hasSuccessor() {
        return successors().findAny().isPresent();
    }

    /**
     * Moves to a successor if the rule allows it, and returns true if it did.
     *
     * @param connected the addresses that have a working connection to the client's store
     */
    boolean followSuccessor(Set<NodeAddress> connected) {
        Optional<StoreIdentity> next =
                successors().filter(store -> mayFollow(store, connected)).findFirst();
        if (next.isEmpty()) {
            return false;
        }
        left.add(own);
        own = next.get();
        ownAddresses.clear();
        listed.stream().filter(address -> leadsTo(address, own)).forEach(ownAddresses::add);
        return true;
    }

    private boolean mayFollow(StoreIdentity successor, Set<NodeAddress> connected) {
        boolean hasAllListed =
                listed.stream()
                        .allMatch(address ->
                                leadsTo(address, successor) && !connected.contains(address));
        boolean isOwnGone =
                connected.isEmpty()
                        && addresses().stream()
                                .allMatch(address ->
                                        answers.containsKey(address) && !leadsTo(address, own));
        return hasAllListed || isOwnGone;
    }

    private Stream<StoreIdentity> successors() {
        return listed.stream()
                .filter(this::leadsToSuccessor)
                .flatMap(address -> storeAt(address).stream());
    }

    private boolean isSuccessor(NodeAddress address, StoreIdentity store) {
        if (store.isSameAs(own) || left.stream().anyMatch(store::isSameAs)) {
            return false;
        }
        return (store.hasId() && own.hasId())
                ? store.isSuccessorOf(own)
                : ownAddresses.contains(address);
    }

    private boolean leadsTo(NodeAddress address, StoreIdentity store) {
        return storeAt(address).filter(store::isSameAs).isPresent();
    }

    private Optional<StoreIdentity> storeAt(NodeAddress address) {
        return answers.getOrDefault(address, Optional.empty());
    }
}
