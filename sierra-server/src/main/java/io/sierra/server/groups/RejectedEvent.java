package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.streamIdOf;

import io.sierra.cluster.Node;
import io.sierra.server.groups.internal.RejectedPage;
import io.sierra.server.groups.internal.Rejection;
import io.sierra.server.groups.internal.RetriedEvent;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A rejection, with what the group needs from its event.
 *
 * @param event null if the event has been deleted since its delivery, or is unreadable
 * @param reasonSequence the sequence of the reason's record in the event's partition, if stored
 */
record RejectedEvent(
        Rejection request, Unacknowledged.@Nullable Event event, OptionalLong reasonSequence) {
    private RejectedEvent(Rejection request, Unacknowledged.@Nullable Event event) {
        this(request, event, OptionalLong.empty());
    }

    RejectedEvent withReasonAt(long sequence) {
        return new RejectedEvent(request, event, OptionalLong.of(sequence));
    }

    /** Reads the events of a page, except the retries, which are known even if they are deleted. */
    static List<RejectedEvent> readAll(RejectedPage page, boolean mayBeUnavailable, Node node)
            throws GroupException, IOException {
        Map<Map.Entry<Integer, Long>, Unacknowledged.Event> retries = new HashMap<>();
        for (RetriedEvent each : page.retries()) {
            retries.put(
                    Map.entry(each.partitionId(), each.sequence()),
                    new Unacknowledged.Event(
                            each.partitionId(),
                            each.sequence(),
                            each.progress().stream(),
                            each.version()));
        }
        List<RejectedEvent> events = new ArrayList<>();
        for (Rejection each : page.rejections()) {
            Unacknowledged.Event retry =
                    retries.get(Map.entry(each.partitionId(), each.sequence()));
            if (retry != null) {
                events.add(new RejectedEvent(each, retry));
            } else {
                events.add(mayBeUnavailable ? readIfAvailable(each, node) : read(each, node));
            }
        }
        return events;
    }

    /** Like {@link #read}, but an unavailable partition only makes its page be delivered again. */
    static RejectedEvent readIfAvailable(Rejection request, Node node) {
        try {
            return read(request, node);
        } catch (GroupException | IOException _) {
            return new RejectedEvent(request, /* event= */ null);
        }
    }

    /** Reads the event. May block. */
    static RejectedEvent read(Rejection request, Node node) throws GroupException, IOException {
        int id = request.partitionId();
        long sequence = request.sequence();
        EventReader reader = node.reader().withoutRetries();
        if (sequence >= reader.watermark(id)) {
            GroupStateStream.awaitLatest(node, id);
        }
        return FirstEvent.inPartition(
                        reader,
                        id,
                        ScanRange.ascending(sequence, sequence),
                        reader.watermark(id),
                        event ->
                                new RejectedEvent(
                                        request,
                                        new Unacknowledged.Event(
                                                id,
                                                sequence,
                                                streamIdOf(event).toString(),
                                                event.streamVersion())))
                .orElse(new RejectedEvent(request, /* event= */ null));
    }
}
