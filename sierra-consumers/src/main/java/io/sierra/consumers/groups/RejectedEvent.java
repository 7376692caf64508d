package io.sierra.consumers.groups;

import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.RejectedPage;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An event that a consumer group member has rejected (nacked): the member's request, together with
 * the event's stream and version as read from the store.
 *
 * @param event null if the event is unreadable, or is deleted and its stream is unknown
 * @param reasonSequence the sequence of the reason's record in the event's partition, if stored
 */
record RejectedEvent(
        Rejection request,
        UnacknowledgedEvents.@Nullable Event event,
        OptionalLong reasonSequence) {
    private static final int MAX_TOMBSTONES = 1_000;

    private RejectedEvent(Rejection request, UnacknowledgedEvents.@Nullable Event event) {
        this(request, event, OptionalLong.empty());
    }

    RejectedEvent withReasonAt(long sequence) {
        return new RejectedEvent(request, event, OptionalLong.of(sequence));
    }

    /**
     * Reads the rejected events of a page. A retry needs no read, because the page already has its
     * stream and version, even if the event has since been deleted.
     */
    static List<RejectedEvent> readAll(
            RejectedPage page, boolean mayBeUnavailable, Node node, long startMillis)
            throws GroupException, IOException {
        Map<Map.Entry<Integer, Long>, UnacknowledgedEvents.Event> retries = new HashMap<>();
        for (RetriedEvent each : page.retries()) {
            retries.put(
                    Map.entry(each.partitionId(), each.sequence()),
                    new UnacknowledgedEvents.Event(
                            each.partitionId(),
                            each.sequence(),
                            each.progress().stream(),
                            each.version()));
        }
        List<RejectedEvent> events = new ArrayList<>();
        for (Rejection each : page.rejections()) {
            UnacknowledgedEvents.Event retry =
                    retries.get(Map.entry(each.partitionId(), each.sequence()));
            if (retry != null) {
                events.add(new RejectedEvent(each, retry));
            } else {
                events.add(
                        mayBeUnavailable
                                ? readIfAvailable(each, node, startMillis)
                                : read(each, node, startMillis));
            }
        }
        return events;
    }

    /**
     * Like {@link #read}, but returns a rejection without an event if the partition is unavailable.
     * The request then succeeds, and the page's events of that partition are delivered again.
     */
    static RejectedEvent readIfAvailable(Rejection request, Node node, long startMillis) {
        try {
            return read(request, node, startMillis);
        } catch (GroupException | IOException _) {
            return new RejectedEvent(request, /* event= */ null);
        }
    }

    /** Reads the event as a group with this start sees it. May block. */
    static RejectedEvent read(Rejection request, Node node, long startMillis)
            throws GroupException, IOException {
        int id = request.partitionId();
        long sequence = request.sequence();
        EventReader reader = node.reader().since(startMillis).withoutRetries();
        if (sequence >= reader.watermark(id)) {
            GroupStateStream.awaitLatest(node, id);
        }
        Optional<RejectedEvent> found =
                FirstEventReader.readFromPartition(
                        reader,
                        id,
                        ScanRange.ascending(sequence, sequence),
                        reader.watermark(id),
                        event ->
                                new RejectedEvent(
                                        request,
                                        new UnacknowledgedEvents.Event(
                                                id,
                                                sequence,
                                                streamIdOf(event).toString(),
                                                event.streamVersion())));
        return found.isPresent() ? found.get() : ofDeleted(request, reader);
    }

    /**
     * Describes a rejected event that no longer exists. If exactly one trim covers the event, that
     * tombstone names the stream, which then resumes without a delay. Otherwise, the stream is
     * unknown, and the result has no event.
     */
    private static RejectedEvent ofDeleted(Rejection request, EventReader reader)
            throws IOException {
        int id = request.partitionId();
        long sequence = request.sequence();
        List<Tombstone> covering = new ArrayList<>();
        boolean[] isComplete = {false};
        long next =
                reader.scanStream(
                        Tombstone.STREAM,
                        Tombstone.partitionKeyOf(id),
                        new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true),
                        MAX_TOMBSTONES,
                        reader.watermark(id),
                        event -> {
                            Tombstone tombstone = EventFieldCopier.tombstoneOf(event);
                            if (tombstone != null
                                    && tombstone.expiry() != null
                                    && ((tombstone.firstSequence() <= sequence
                                                    && sequence <= tombstone.lastSequence())
                                            || removesSnapshots(tombstone))) {
                                covering.add(tombstone);
                            }
                            isComplete[0] = event.partitionSequence() < sequence;
                            return !isComplete[0];
                        });
        if ((!isComplete[0] && next != ScanRange.NO_MORE)
                || covering.size() != 1
                || !(covering.getFirst().expiry() instanceof Expiry.Trim)
                || removesSnapshots(covering.getFirst())) {
            return new RejectedEvent(request, /* event= */ null);
        }
        Tombstone trim = covering.getFirst();
        return new RejectedEvent(
                request.isRelease()
                        ? request
                        : new Rejection(id, sequence, request.reason(), /* delayMillis= */ 0),
                new UnacknowledgedEvents.Event(
                        id, sequence, trim.streamId().toString(), trim.lastVersion()));
    }

    private static boolean removesSnapshots(Tombstone tombstone) {
        return tombstone.expiry() instanceof Expiry.Trim trim && trim.snapshotsEnd() != 0;
    }
}
