package io.sierra.cluster.clone;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds a node whose data files this empty node can copy (a donor). Asks the other nodes for an
 * offer, and remembers those that are unsuitable.
 */
final class CloneDonorFinder {
    private static final long RETRY_MILLIS = 100;

    private final CloneContext context;
    private final PendingRequests calls;
    private final Map<Integer, PendingRequests.Call> asked = new HashMap<>();
    private final Set<Integer> excluded = new HashSet<>();

    /** By node: why the node has made no usable offer. */
    private final Map<Integer, String> reasons = new TreeMap<>();

    private long askMillis = Long.MIN_VALUE;
    private boolean isStoreTooSmall;

    CloneDonorFinder(CloneContext context, PendingRequests calls) {
        this.context = context;
        this.calls = calls;
    }

    /** Returns the first usable offer of the candidates, or null if there is none yet. */
    CloneReply.@Nullable Offer poll(IntPredicate isCandidate) {
        boolean mayAsk = context.now() >= askMillis;
        if (mayAsk) {
            askMillis = context.now() + RETRY_MILLIS;
        }
        for (CloneClusterView.Peer peer : context.cluster().peers()) {
            if (isCandidate.test(peer.node()) && !isExcluded(peer.node())) {
                CloneReply.Offer offer = takeOffer(peer.node());
                if (offer != null) {
                    asked.values().forEach(PendingRequests.Call::cancel);
                    asked.clear();
                    return offer;
                }
                if (mayAsk && !isExcluded(peer.node())) {
                    ask(peer);
                }
            }
        }
        return null;
    }

    private void ask(CloneClusterView.Peer peer) {
        if (!peer.isUp()) {
            reasons.put(peer.node(), "not reachable");

        } else if (!asked.containsKey(peer.node())) {
            reasons.putIfAbsent(peer.node(), "no reply");
            asked.put(peer.node(), calls.ask(peer.node(), new CloneRequest.Describe()));
        }
    }

    private CloneReply.@Nullable Offer takeOffer(int node) {
        PendingRequests.Call call = asked.get(node);
        CloneReply reply = call == null ? null : call.reply();
        if (reply != null) {
            asked.remove(node);
        }
        if (reply instanceof CloneReply.Offer offer) {
            String problem =
                    context.options().bucketCountProblem().apply(offer.source().bucketCount());
            if (problem == null) {
                return offer;
            }
            exclude(node, problem);
        } else if (reply instanceof CloneReply.Rejection rejection) {
            isStoreTooSmall |= rejection.cause() == CloneReply.Cause.TOO_SMALL;
            reasons.put(node, rejection.reason());
            if (rejection.cause() != CloneReply.Cause.UNAVAILABLE) {
                excluded.add(node);
            }
        }
        return null;
    }

    void exclude(int node, String reason) {
        excluded.add(node);
        reasons.put(node, reason);
    }

    boolean isExcluded(int node) {
        return excluded.contains(node);
    }

    /** Returns true if no further waiting can find a donor. */
    boolean isExhausted() {
        return isStoreTooSmall
                || context.cluster().peers().stream().allMatch(peer -> isExcluded(peer.node()));
    }

    String describe() {
        return reasons.entrySet().stream()
                .filter(entry -> !isStoreTooSmall || isExcluded(entry.getKey()))
                .map(entry -> "node %d: %s".formatted(entry.getKey(), entry.getValue()))
                .collect(Collectors.joining("; ", "no node qualifies as a donor (", ")"));
    }
}
