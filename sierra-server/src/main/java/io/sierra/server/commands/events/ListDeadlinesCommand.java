package io.sierra.server.commands.events;

import io.sierra.protocol.event.Deadline;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code ELATERS [PREFIX <text>] [AFTER <stream_id>] [COUNT <n>]}: lists the pending deadlines,
 * which are events scheduled to be appended later.
 */
final class ListDeadlinesCommand implements ServerCommand.NonTransactional {
    private static final long DEFAULT_COUNT = 100;

    /** Approximate size of a deadline in the reply, without its payload and metadata. */
    private static final int ENTRY_BYTES = 400;

    /** Number of record streams that count as one step of a long read. */
    private static final int STEP_STREAMS = 20;

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        String prefix = "";
        String after = "";
        long count = DEFAULT_COUNT;
        while (!words.atEnd()) {
            if (words.takeKeyword("PREFIX")) {
                prefix = words.takeText("text after PREFIX");
            } else if (words.takeKeyword("AFTER")) {
                after = words.takeText("stream id after AFTER");
            } else if (words.takeKeyword("COUNT")) {
                count = words.takePositiveNumber();
            } else {
                throw words.unexpectedArgumentError("PREFIX, AFTER, COUNT or end of input");
            }
        }
        return new ListDeadlines(prefix, after, count, client.permissions().userIfRestricted());
    }

    /** Reads a page. The user's right to read a stream decides, not that to read its records. */
    private record ListDeadlines(String prefix, String after, long count, @Nullable User limits)
            implements ClientReadRequest.Listing {

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            KnownPartitionEndsCheck.requireAllOnline(context.node());
            Page page = new Page(this, context);
            PendingDeadline.forEachRecordStream(page.reader, page.ends, prefix, after, page::add);
            out.writeMapHeader(2);
            out.writeField("has_more", page.hasMore);
            out.writeBulkString("deadlines");
            out.writeArray(page.found, deadline -> write(deadline, out));
        }
    }

    private static final class Page {
        private final ListDeadlines request;
        private final EventReader reader;
        private final long[] ends;
        private final List<PendingDeadline> found = new ArrayList<>();
        private long bytesLeft;
        private int examined;
        private boolean hasMore;

        Page(ListDeadlines request, ReadContext context) {
            this.request = request;
            this.reader = context.node().reader();
            this.ends = reader.watermarks(context.node().partitioning());
            this.bytesLeft = context.pageBytes();
        }

        boolean add(ListedStream records) throws IOException {
            ReadContext.checkLongRunningRead(++examined / STEP_STREAMS);
            User limits = request.limits;
            PendingDeadline next =
                    limits == null || limits.mayRead(Deadline.streamOf(records.streamId()))
                            ? PendingDeadline.find(reader, records, ends[records.partitionId()])
                            : null;
            if (next != null) {
                // Streams with the same id stay on one page, so that AFTER skips none.
                hasMore =
                        (found.size() >= request.count || bytesLeft < 0)
                                && !next.streamId().equals(found.getLast().streamId());
                if (!hasMore) {
                    found.add(next);
                    Deadline event = next.deadline();
                    bytesLeft -=
                            (long) ENTRY_BYTES + event.payload().length + event.metadata().length;
                }
            }
            return !hasMore;
        }
    }

    private static void write(PendingDeadline pending, RespWriter out) {
        out.writeMapHeader(8);
        out.writeField("stream_id", pending.streamId().utf8());
        out.writeField("partition_key", pending.partitionKey().toString());
        out.writeField("stream_version", pending.streamVersion());
        out.writeField("due", pending.dueMillis());
        out.writeField("event_id", pending.eventId().toString());
        out.writeField("event_name", pending.deadline().name());
        out.writeField("metadata", pending.deadline().metadata());
        out.writeField("payload", pending.deadline().payload());
    }
}
