package io.sierra.server.commands.streams;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadConsistency;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.Utf8;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * {@code EXISTS}, {@code TYPE}, {@code TTL} and {@code GET}, which Redis tools and libraries use to
 * inspect keys. Each stream is a key, whatever its partition key.
 */
final class LookupCommand implements ServerCommand {
    private static final String WRONG_TYPE =
            "WRONGTYPE Operation against a key holding the wrong kind of value: it is a stream of"
                    + " events, see ESCAN";

    /** Redis's special TTL replies, for a missing key and for a key without expiry. */
    private static final int NO_KEY = -2;

    private static final int NO_EXPIRY = -1;

    /** Keys per step. A read of many steps moves to a dedicated thread. */
    private static final int KEYS_PER_STEP = 10;

    /** The key that StackExchange.Redis reads when it connects. */
    private static final String TIE_BREAKER = "__Booksleeve_TieBreak";

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        String command = words.command();
        List<StreamId> streams = streamsIn(words.request());
        return streams.isEmpty()
                        || (command.equals("get") && skipsGet(streams.getFirst(), client.node()))
                ? new Request.Now(() -> write(command, /* found= */ 0, client.replyWriter()))
                : new KeyLookup(command, streams);
    }

    /** Returns the keys that are valid stream ids. Any other key does not exist. */
    private static List<StreamId> streamsIn(Arguments request) {
        List<StreamId> streams = new ArrayList<>();
        for (int i = 1; i < request.count(); i++) {
            byte[] key = request.bytes(i);
            if (Utf8.isValid(key) && StreamId.problemWith(key) == null) {
                streams.add(StreamId.ofUtf8(key));
            }
        }
        return streams;
    }

    /**
     * A library that connects must not fail because an offline partition might hold {@link
     * #TIE_BREAKER}. Every other key is looked up.
     */
    private static boolean skipsGet(StreamId key, Node node) {
        return key.toString().equals(TIE_BREAKER)
                && IntStream.range(0, node.partitioning().partitionCount())
                        .anyMatch(id -> node.failureOf(id) != null);
    }

    private record KeyLookup(String command, List<StreamId> streams) implements ClientReadRequest {

        /** A library that connects must not wait for a partition without a quorum. */
        @Override
        public ReadConsistency consistency() {
            return command.equals("get") && streams.getFirst().toString().equals(TIE_BREAKER)
                    ? ReadConsistency.LOCAL
                    : ReadConsistency.OF_CONNECTION;
        }

        @Override
        public int[] partitionsToAwait(Node node) {
            return streams.stream()
                    .map(node.keyRule()::keyOf)
                    .mapToInt(node.partitioning()::partitionOf)
                    .distinct()
                    .toArray();
        }

        @Override
        public boolean needsConsistentCut() {
            return true;
        }

        @Override
        public boolean mayHaveLargeReply() {
            return false;
        }

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            long[] currentEnds = new long[context.ends().length];
            Arrays.setAll(currentEnds, id -> context.isCurrent(id) ? context.ends()[id] : 0);
            int found = 0;
            for (int i = 0; i < streams.size(); i++) {
                ReadContext.checkLongRunningRead(i / KEYS_PER_STEP);
                found += exists(streams.get(i), currentEnds, context) ? 1 : 0;
            }
            if (found < streams.size()) {
                context.requireAllCurrent();
            }
            write(command, found, out);
        }

        /** Returns true if the stream has events, or consumer groups as after {@code MKSTREAM}. */
        private static boolean exists(StreamId stream, long[] ends, ReadContext context)
                throws IOException {
            PartitionKey key = context.node().keyRule().keyOf(stream);
            long watermark = ends[context.node().partitioning().partitionOf(key)];
            return context.reader().hasStream(stream, ends)
                    || StreamGroupManager.hasRequestLog(stream, key, context.reader(), watermark);
        }
    }

    private static void write(String command, int found, RespWriter out) {
        switch (command) {
            case "exists" -> out.writeInteger(found);
            case "type" -> out.writeSimpleString(found == 0 ? "none" : "stream");
            case "ttl" -> out.writeInteger(found == 0 ? NO_KEY : NO_EXPIRY);
            default -> {
                if (found > 0) {
                    throw new CommandRejectedException(WRONG_TYPE);
                }
                out.writeNull();
            }
        }
    }
}
