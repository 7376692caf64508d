package io.sierra.client.internal.projection;

import io.sierra.client.MissedEvents;
import io.sierra.client.MissedEventsException;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records in the checkpoint store which events a starting processor handles. If an earlier release
 * of the application skipped some of them, finds those events and applies the {@link MissedEvents}
 * policy.
 */
public final class SelectionRegistrar {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** The most missed events that are handled late. Each is parked until it is handled. */
    private static final int MAX_MISSED = 1_000;

    private static final long CONNECT_MILLIS = 200;

    final ProcessorSelection own;
    final CheckpointDivergenceCheck history;
    private final ClientContext context;
    private final CheckpointStore store;
    private final String processor;
    private final MissedEvents policy;
    private final boolean startsFromNow;

    /** True if the store may have {@link #own} as an unchecked selection. */
    private boolean mayBeUnchecked;

    /** The request for the start of a new processor. */
    private @Nullable CompletableFuture<Long> timeRequest;

    public SelectionRegistrar(
            ClientContext context,
            CheckpointStore store,
            String processor,
            ProcessorSelection own,
            MissedEvents policy,
            boolean startsFromNow,
            String divergenceAdvice) {
        this.context = context;
        this.store = store;
        this.processor = processor;
        this.own = own;
        this.history =
                new CheckpointDivergenceCheck(context.dispatcher(), processor, divergenceAdvice);
        this.policy = policy;
        this.startsFromNow = startsFromNow;
    }

    /** See {@link ProcessorStart#millis}. */
    long startMillis() throws Exception {
        return ProcessorStart.millis(store, this::serverMillis);
    }

    /** Waits only briefly for a lazy client's first connection, and keeps the request. */
    private long serverMillis() throws Exception {
        if (timeRequest == null || timeRequest.isCompletedExceptionally()) {
            timeRequest = context.serverMillis();
        }
        try {
            if (!startsFromNow && !context.dispatcher().hasConnected()) {
                return timeRequest.get(CONNECT_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (ExecutionException | TimeoutException e) {
            var unused = context.dispatcher().partitions(); // throws if no node has responded
        }
        return context.dispatcher().await(timeRequest);
    }

    /** Creates the checkpoints of a processor that starts from now, unless it has checkpoints. */
    void createStart() throws Exception {
        if (startsFromNow) {
            ProcessorStart.createAtEnd(store, context);
        }
    }

    /** Returns the id of the processor's latest reset, or an empty string. */
    String latestReset() throws Exception {
        return store.transact(changes -> changes.note(ProjectionReset.NOTE));
    }

    /** See {@link CheckpointStore#awaitRewind}. */
    boolean awaitRewind(String reset) throws InterruptedException {
        return store.awaitRewind(reset);
    }

    /** Registers this processor's selection as unchecked if needed, and returns all selections. */
    SelectionRegistry renew() throws Exception {
        while (true) {
            SelectionRegistry present = store.transact(CheckpointStore.Operations::selections);
            mayBeUnchecked = !present.allows(own);
            if (present.allows(own) || present.unchecked().contains(own)) {
                return present;
            }
            if (!present.checked().isEmpty()) {
                var unused = replace(present, present.withUnchecked(own), List.of());
            } else if (replace(present, present.withChecked(own), List.of())
                    && !settledPositions().isEmpty()) {
                LOG.log(
                        Level.INFO,
                        "{0} has checkpoints but no recorded event selection; assuming that they"
                                + " apply to {1}",
                        processor,
                        own);
            }
        }
    }

    /**
     * Searches for missed events and applies the {@link MissedEvents} policy, normally marking the
     * selection as checked. Changes nothing if another instance changes the selections meanwhile.
     *
     * @param gaps decides whether deleted events stop the search, because they may have been missed
     * @param closing aborts the search when it reaches zero
     * @throws MissedEventsException if missed events can be neither handled nor skipped
     */
    void check(
            SelectionRegistry present,
            DeletionPolicy deletions,
            GapPolicy gaps,
            CountDownLatch closing)
            throws Exception {
        List<StoredEvent> missed = find(present, deletions, gaps, closing);
        if (closing.getCount() == 0) {
            return;
        }
        if (missed.isEmpty()) {
            var unused = replace(present, present.withChecked(own), List.of());
            return;
        }
        StoredEvent first = missed.get(0);
        String what =
                "%s selects events that an earlier release of the application skipped, starting with event %d of stream %s (%s)"
                        .formatted(
                                processor, first.version(), first.stream(), first.originalName());
        if (policy == MissedEvents.FAIL || missed.size() > MAX_MISSED) {
            // Withdraw the selection, so that older application versions can continue.
            if (replace(present, present.withoutUnchecked(own), List.of())) {
                throw new MissedEventsException(what + ". " + advice());
            }
        } else if (policy == MissedEvents.SKIP) {
            // Logged first, because a transaction that fails may have committed.
            LOG.log(Level.WARNING, "{0}; ignoring these events", what);
            var unused = replace(present, present.withChecked(own), List.of());
        } else if (replace(present, present.withChecked(own), missed)) {
            LOG.log(Level.WARNING, "{0}; handling all {1} of them now", what, missed.size());
        }
    }

    /** Withdraws a still unchecked selection, so that older application versions can continue. */
    void end() throws Exception {
        while (mayBeUnchecked) {
            SelectionRegistry present = store.transact(CheckpointStore.Operations::selections);
            mayBeUnchecked =
                    present.unchecked().contains(own)
                            && !replace(present, present.withoutUnchecked(own), List.of());
        }
    }

    private String advice() {
        return policy == MissedEvents.FAIL
                ? "Increase the version of the processor to replay all events, or choose"
                        + " missedEvents(HANDLE) or missedEvents(SKIP)"
                : "More than %d events were missed, too many to handle late: increase the version of the processor to replay all events"
                        .formatted(MAX_MISSED);
    }

    /** Replaces the selections; returns false if another instance changed them first. */
    private boolean replace(
            SelectionRegistry present, SelectionRegistry next, List<StoredEvent> missed)
            throws Exception {
        return store.transact(changes -> {
            if (!changes.lockSelections().equals(present)) {
                return false;
            }
            changes.setSelections(next);
            for (StoredEvent event : missed) {
                changes.park(DeadLetterFactory.behind(event.stream(), event));
                changes.retryFirstOf(event.partition(), event.stream());
            }
            return true;
        });
    }

    /** Returns the non-zero checkpoints, once updates based on older selections have finished. */
    private Map<Integer, Long> settledPositions() throws Exception {
        Map<Integer, Long> positions =
                new TreeMap<>(store.transact(CheckpointStore.Operations::lockPositions));
        positions.values().removeIf(position -> position == 0);
        return positions;
    }

    /** Scans the events before the checkpoints, until enough missed events are found to decide. */
    private List<StoredEvent> find(
            SelectionRegistry present,
            DeletionPolicy deletions,
            GapPolicy gaps,
            CountDownLatch closing)
            throws Exception {
        List<String> names =
                own.versions().keySet().stream()
                        .filter(name -> !present.wasSelected(own.prefixes(), name))
                        .toList();
        List<String> prefixes =
                own.byPrefix()
                        .filter(part -> !present.wasSelected(part))
                        .map(part -> part.prefixes().common())
                        .toList();
        Map<Integer, Long> ends = prefixes.isEmpty() ? Map.of() : settledPositions();
        if (ends.isEmpty()) {
            return List.of();
        }
        // Checkpoints from another store would never be reached. The processor reports them later.
        Map<Integer, Long> stored = context.dispatcher().await(context.endPositions()).next();
        ends.keySet().retainAll(stored.keySet());
        ends.replaceAll((partition, end) -> Math.min(end, stored.getOrDefault(partition, 0L)));

        EventSearch search =
                new EventSearch(
                        context,
                        history,
                        processor + ", which selects more events than before,",
                        policy == MissedEvents.SKIP ? GapPolicy.ALLOW_ALL : gaps,
                        context.dispatcher().await(context.serverMillis()));
        EventSearch.Scope scope =
                new EventSearch.Scope(
                        new StreamPrefixes(prefixes),
                        deletions.widen(names),
                        ProcessorStart.read(store),
                        ends);
        int enough = policy == MissedEvents.HANDLE ? MAX_MISSED + 1 : 1;
        List<StoredEvent> missed = new CopyOnWriteArrayList<>();
        Consumer<StoredEvent> collector =
                event -> {
                    if (isMissed(event, present) && missed.size() < enough) {
                        missed.add(withoutContents(event));
                    }
                };
        var unused =
                search.run(
                        scope, collector, () -> missed.size() >= enough || closing.getCount() == 0);
        return List.copyOf(missed);
    }

    private boolean isMissed(StoredEvent event, SelectionRegistry present) {
        return !event.isErased() && own.selects(event) && !present.wasSelected(event);
    }

    private static StoredEvent withoutContents(StoredEvent event) {
        return new StoredEvent(
                event.id(),
                event.partition(),
                event.sequence(),
                event.version(),
                event.timestampMillis(),
                event.stream(),
                event.name(),
                /* metadata= */ new byte[0],
                /* payload= */ new byte[0],
                event.formerName());
    }
}
