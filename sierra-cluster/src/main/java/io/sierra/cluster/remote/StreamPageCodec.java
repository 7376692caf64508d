package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import java.util.List;
import java.util.Optional;

/**
 * Encodes and decodes one page of a stream listing ({@link StreamListPage}) in messages between
 * nodes.
 */
final class StreamPageCodec {
    private StreamPageCodec() {}

    static void write(StreamListPage page, MessageWriter out) {
        out.number(page.streams().size());
        for (ListedStream stream : page.streams()) {
            out.streamId(stream.streamId()).partitionKey(stream.partitionKey());
            out.number(stream.partitionId()).number(stream.lastVersion()).int64(stream.lastNanos());
        }
        out.code(page.hasMore() ? 1 : 0);
        page.goesOnAfter().ifPresent(out::streamId);
        if (page.streams().stream()
                .anyMatch(stream -> stream.events() != stream.lastVersion() + 1)) {
            page.streams().forEach(stream -> out.number(stream.events()));
        }
    }

    static StreamListPage read(MessageReader in) {
        List<ListedStream> streams =
                in.list(() ->
                        new ListedStream(
                                in.streamId(),
                                in.partitionKey(),
                                in.smallNumber(),
                                in.number(),
                                in.int64()));
        Optional<StreamId> goesOnAfter =
                in.code() == 0 ? Optional.empty() : Optional.of(in.streamId());
        if (in.hasMore()) {
            streams.replaceAll(stream -> withEvents(stream, in.number()));
        }
        return new StreamListPage(streams, goesOnAfter);
    }

    private static ListedStream withEvents(ListedStream stream, long events) {
        return new ListedStream(
                stream.streamId(),
                stream.partitionKey(),
                stream.partitionId(),
                stream.lastVersion(),
                stream.lastNanos(),
                events);
    }
}
