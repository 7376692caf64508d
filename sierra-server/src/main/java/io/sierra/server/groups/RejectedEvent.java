package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.streamIdOf;

import io.sierra.cluster.Node;
import io.sierra.server.groups.internal.Rejection;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A rejection, with what the group needs from its event.
 *
 * @param event null if the event has been deleted since its delivery, or is unreadable
 * @param reasonSequence see {@link RejectionNote}
 */
record RejectedEvent(Rejection request, Unacknowledged.@Nullable Event event, long reasonSequence) {
    private RejectedEvent(Rejection request, Unacknowledged.@Nullable Event event) {
        this(request, event, RejectionNote.NO_REASON);
    }

    RejectedEvent withReasonAt(long sequence) {
        return new RejectedEvent(request, event, sequence);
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
