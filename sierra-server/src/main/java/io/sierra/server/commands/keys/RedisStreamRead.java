package io.sierra.server.commands.keys;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.HiddenStreams;
import io.sierra.server.access.User;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.internal.PiecewiseRead;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A read of a stream that is addressed as a Redis key: by id only, without a partition key. */
record RedisStreamRead(StreamId streamId, boolean isCacheable, ReplyWriter answer)
        implements PiecewiseRead {
    RedisStreamRead(StreamId streamId, ReplyWriter answer) {
        this(streamId, /* isCacheable= */ false, answer);
    }

    /** Writes the reply. {@code stream} is null if the stream does not exist. */
    interface ReplyWriter {
        void write(
                @Nullable ResolvedStream stream,
                ReadContext context,
                RespWriter out,
                Consumer<PiecewiseRead> gap)
                throws IOException;
    }

    @Override
    public int partitionIn(Node node) {
        return node.partitioning().partitionOf(node.keyRule().keyOf(streamId));
    }

    @Override
    public Read seenBy(User user, HiddenStreams hidden) {
        return new RedisStreamRead(hidden.seenBy(user, streamId), isCacheable, answer);
    }

    @Override
    public @Nullable EventReader cachedIn(Node node, long watermark) {
        return node.reader().cached(streamId, node.keyRule().keyOf(streamId), watermark);
    }

    @Override
    public void answer(ReadContext context, RespWriter out, Consumer<PiecewiseRead> gap)
            throws IOException {
        answer.write(ResolvedStream.find(streamId, context), context, out, gap);
    }
}
