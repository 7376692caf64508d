package io.sierra.server.groups;

import io.sierra.server.groups.Group.Share;
import io.sierra.server.groups.internal.Rejection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Combines an acknowledgement and its rejections into one state, so that no stored checkpoint
 * passes a rejected event whose stream is not parked.
 *
 * <p>A rejection takes effect only if its own acknowledgement passes the event. A repeated or
 * outdated request therefore parks nothing. Use one instance for one change.
 */
final class RejectionApplier {
    private final Group before;
    private final List<Share> shares;
    private final Map<String, RejectionNote> notes;
    private final GroupOptions options;
    private final long nowMillis;

    /** Counts the streams of both states, so that a redelivered stream always keeps its place. */
    private long parkedCount;

    /** Takes the states before and after the acknowledgement. */
    RejectionApplier(Group before, Group acknowledged, GroupOptions options, long nowMillis) {
        this.before = before;
        this.shares = new ArrayList<>(acknowledged.partitions());
        this.notes = new HashMap<>(options.notes());
        this.options = options;
        this.nowMillis = nowMillis;
        this.parkedCount = before.parkedStreams().count();
    }

    /**
     * Returns the new state.
     *
     * @param restarts true to restart the readers of the partitions. False only if the rejecting
     *     member owns the partitions and stays, because it then keeps its other in-flight events
     */
    Group apply(List<RejectedEvent> events, boolean restarts) {
        events.stream()
                .sorted(Comparator.comparingLong(each -> each.request().sequence()))
                .forEach(each -> shares.set(each.request().partitionId(), with(each, restarts)));
        if (parkedCount >= SetAside.MAX_STREAMS) {
            // So many failures indicate an outage, which must not leave streams to an operator.
            long retryAt = nowMillis + RedeliveryBackoff.longestMillis(options.backoffMillis());
            notes.replaceAll((_, note) -> note.isExhausted() ? note.retriedAt(retryAt) : note);
        }
        return before.withShares(shares);
    }

    /** Returns the options to store with the result of {@link #apply}. */
    GroupOptions options() {
        return options.withNotes(notes);
    }

    private Share with(RejectedEvent rejected, boolean restarts) {
        int id = rejected.request().partitionId();
        Share old = before.partitions().get(id);
        Share share = shares.get(id);
        Unacknowledged.Event event = rejected.event();
        if (event == null || !old.isOpen(event.stream(), event.sequence())) {
            // The member has skipped the later events of the stream, which must not count as
            // handled.
            return old.restarted();
        }
        if (share.isOpen(event.stream(), event.sequence())) {
            return share;
        }
        AsideStream previous = old.aside().find(event.stream());
        RejectionNote note = previous == null ? null : options.noteOf(id, previous);
        boolean continuesCount =
                note != null && note.sequence() == event.sequence() && note.retryAtMillis() != 0;
        int deliveries =
                old.aside().deliveriesWith(event)
                        + (note != null && continuesCount ? note.deliveries() : 0);
        if (previous == null && parkedCount >= SetAside.MAX_STREAMS) {
            long backoff =
                    RedeliveryBackoff.delayMillis(
                            options.backoffMillis(), deliveries, before.maxDeliveries());
            SetAside aside = share.aside();
            long round = Math.max(aside.round() + 1, nowMillis + backoff);
            return new Share(
                    event.sequence(),
                    share.owner(),
                    new SetAside(
                            round,
                            aside.suspectsEnd(),
                            event.sequence(),
                            deliveries,
                            aside.streams()));
        }
        parkedCount += previous == null ? 1 : 0;
        // Receipts tell two parkings of a stream apart by their times.
        long atMillis = previous == null ? nowMillis : Math.max(nowMillis, previous.atMillis() + 1);
        SetAside aside = share.aside().with(event, atMillis);
        String key = RejectionNote.keyOf(id, aside.streams().getLast());
        boolean wasHeldBack = previous == null && deliveries > 1 && old.aside().blamesRejection();
        notes.put(key, noteOf(rejected, deliveries, wasHeldBack));
        Share parked = new Share(share.next(), share.owner(), aside);
        return restarts ? parked.restarted() : parked;
    }

    private RejectionNote noteOf(RejectedEvent rejected, int deliveries, boolean wasHeldBack) {
        // Rejections at the limit of parked streams have not had the long delay for an outage.
        int failures =
                wasHeldBack && before.maxDeliveries() > 1
                        ? Math.min(deliveries, before.maxDeliveries() - 1)
                        : deliveries;
        long backoffMillis =
                RedeliveryBackoff.streamDelayMillis(
                        options.backoffMillis(), failures, before.maxDeliveries());
        long delay = rejected.request().delayMillis();
        boolean isExhausted =
                delay == Rejection.BACKOFF
                        && before.maxDeliveries() > 0
                        && failures >= before.maxDeliveries();
        long retryAt =
                isExhausted || delay == Rejection.PARK
                        ? 0
                        : nowMillis + (delay == Rejection.BACKOFF ? backoffMillis : delay);
        return new RejectionNote(
                rejected.request().sequence(),
                deliveries,
                retryAt,
                isExhausted,
                rejected.reasonSequence());
    }
}
