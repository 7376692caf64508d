package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StoredBytes;
import java.util.Arrays;
import java.util.List;

/**
 * Writes the events of one response as an {@link EventPage}. A large event ends the page, and is
 * streamed from its segment. Close the writer once the response is sent.
 */
final class EventPageWriter implements EventVisitor, AutoCloseable {
    private final MessageWriter out;
    private final long allowedBytes;

    /** The metadata and the payload of the large event, if there is one. */
    private List<StoredBytes> contents = List.of();

    /** Where {@link #contents} belong in {@link #out}. */
    private int contentsOffset;

    private int rejectedBytes;

    /**
     * Creates a writer.
     *
     * @param allowedBytes the longest response for which the requesting node has memory
     */
    EventPageWriter(MessageWriter out, long allowedBytes) {
        this.out = out;
        this.allowedBytes = allowedBytes;
    }

    @Override
    public boolean onEvent(EventView event) {
        int restBytes = EventPage.lengthOf(event) + ReadResponse.TRAILER_BYTES;
        int responseBytes = out.lengthBytes() + restBytes;
        if (responseBytes > allowedBytes) {
            rejectedBytes = responseBytes;
            return false;
        }
        if (responseBytes > ReadResponse.SMALL_BYTES) {
            EventPage.writeHead(event, out);
            contentsOffset = out.lengthBytes();
            contents = List.of(event.keepMetadata(), event.keepPayload());
            return false;
        }
        EventPage.write(event, out);
        return out.lengthBytes() < RemoteReadService.PAGE_BYTES;
    }

    /** See {@link ScanSkipPolicy.Listener}. */
    boolean onSkipped(long first, long end) {
        EventPage.writeSkipped(first, end, out);
        return true;
    }

    /** Returns the length of the response if it is not allowed, and else 0. */
    int rejectedBytes() {
        return rejectedBytes;
    }

    boolean hasLargeEvent() {
        return !contents.isEmpty();
    }

    /** Returns the finished response, which takes over the large event. */
    StreamedMessage takeStreamedResponse() {
        byte[] rest = out.toBytes();
        List<StoredBytes> parts =
                List.of(
                        StoredBytes.of(Arrays.copyOf(rest, contentsOffset)),
                        contents.getFirst(),
                        contents.getLast(),
                        StoredBytes.of(Arrays.copyOfRange(rest, contentsOffset, rest.length)));
        contents = List.of();
        return StreamedMessage.of(parts);
    }

    @Override
    public void close() {
        contents.forEach(StoredBytes::close);
    }
}
