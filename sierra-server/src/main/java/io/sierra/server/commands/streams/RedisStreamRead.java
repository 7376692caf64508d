package io.sierra.server.commands.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.ChunkedReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A read of a stream that is addressed as a Redis key: by id only, without a partition key. */
public record RedisStreamRead(StreamId streamId, boolean isCacheable, ReplyWriter answer)
        implements ChunkedReadRequest {
    public RedisStreamRead(StreamId streamId, ReplyWriter answer) {
        this(streamId, /* isCacheable= */ false, answer);
    }

    /** Writes the reply. {@code stream} is null if the stream does not exist. */
    public interface ReplyWriter {
        void write(
                @Nullable ResolvedStream stream,
                ReadContext context,
                RespWriter out,
                Consumer<ChunkedReadRequest> gap)
                throws IOException;
    }

    @Override
    public int partitionId(Node node) {
        return node.partitioning().partitionOf(node.keyRule().keyOf(streamId));
    }

    @Override
    public List<StreamId> streams() {
        return List.of(streamId);
    }

    @Override
    public @Nullable EventReader cacheReader(Node node, long watermark) {
        return node.reader().cachedReader(streamId, node.keyRule().keyOf(streamId), watermark);
    }

    @Override
    public void writeReply(ReadContext context, RespWriter out, Consumer<ChunkedReadRequest> gap)
            throws IOException {
        answer.write(ResolvedStream.find(streamId, context), context, out, gap);
    }
}
