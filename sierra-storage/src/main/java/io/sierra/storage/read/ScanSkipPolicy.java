package io.sierra.storage.read;

import io.sierra.storage.selection.IndexQuery;
import org.jspecify.annotations.Nullable;

/**
 * Which events a partition scan may skip through the index, and how long it may step over expired
 * events. Skipping is optional, so the visitor may still receive all events.
 *
 * @param query the events that the scan must not skip
 * @param listener called only if the query excludes events
 * @param budget for the steps before the scan's first event; null if the scan must not pause
 * @param budgetAfterEvent likewise, for the later steps on this node
 */
public record ScanSkipPolicy(
        IndexQuery query,
        Listener listener,
        @Nullable ScanSkipBudget budget,
        @Nullable ScanSkipBudget budgetAfterEvent) {

    /** Skips no event, and never pauses. */
    public static final ScanSkipPolicy NONE = of(IndexQuery.ALL);

    /** Receives the ranges that a scan skips, in order with the events of its visitor. */
    @FunctionalInterface
    public interface Listener {
        /**
         * Receives the first skipped sequence and the next sequence, in scan direction; returns
         * true to continue the scan.
         */
        boolean onSkipped(long first, long end);
    }

    /** Returns a policy that skips the events outside a query, and never pauses. */
    public static ScanSkipPolicy of(IndexQuery query) {
        return of(query, (_, _) -> true);
    }

    /** Like {@link #of(IndexQuery)}, and reports what it skips. */
    public static ScanSkipPolicy of(IndexQuery query, Listener listener) {
        return new ScanSkipPolicy(
                query, listener, /* budget= */ null, /* budgetAfterEvent= */ null);
    }

    /** Returns a copy that pauses the scan once a budget is spent. */
    public ScanSkipPolicy withBudget(ScanSkipBudget newBudget) {
        return new ScanSkipPolicy(query, listener, newBudget, newBudget);
    }

    public ScanSkipPolicy withListener(Listener newListener) {
        return new ScanSkipPolicy(query, newListener, budget, budgetAfterEvent);
    }
}
