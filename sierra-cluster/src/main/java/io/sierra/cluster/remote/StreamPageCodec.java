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
        out.writeVarLong(page.streams().size());
        for (ListedStream stream : page.streams()) {
            out.writeStreamId(stream.streamId()).writePartitionKey(stream.partitionKey());
            out.writeVarLong(stream.partitionId())
                    .writeVarLong(stream.lastVersion())
                    .writeLong(stream.lastNanos());
        }
        out.writeTypeCode(page.hasMore() ? 1 : 0);
        page.resumeAfter().ifPresent(out::writeStreamId);
        if (page.streams().stream()
                .anyMatch(stream -> stream.events() != stream.lastVersion() + 1)) {
            page.streams().forEach(stream -> out.writeVarLong(stream.events()));
        }
    }

    static StreamListPage read(MessageReader in) {
        List<ListedStream> streams =
                in.readList(() ->
                        new ListedStream(
                                in.readStreamId(),
                                in.readPartitionKey(),
                                in.readVarInt(),
                                in.readVarLong(),
                                in.readLong()));
        Optional<StreamId> resumeAfter =
                in.readTypeCode() == 0 ? Optional.empty() : Optional.of(in.readStreamId());
        if (in.hasMore()) {
            streams.replaceAll(stream -> withEvents(stream, in.readVarLong()));
        }
        return new StreamListPage(streams, resumeAfter);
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
