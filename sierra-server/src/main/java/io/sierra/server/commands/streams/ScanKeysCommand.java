package io.sierra.server.commands.streams;

import io.sierra.protocol.id.Partitioning;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GlobArgumentParser;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.events.VisibleStreamLister;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * {@code SCAN <cursor> [MATCH <pattern>] [COUNT <n>] [TYPE <type>]}: iterates over the stream ids,
 * as Redis iterates over keys.
 *
 * <p>The cursor is the log position of an event in the last stream returned. Events never move, so
 * a cursor stays valid on every node, and the server keeps no state for it.
 */
final class ScanKeysCommand implements ServerCommand.NonTransactional {
    private static final long DEFAULT_COUNT = 10;

    /** Minimum number of streams scanned per reply, because tools repeatedly ask for only 10. */
    private static final int MIN_SCANNED = 100;

    private static final byte[] NOTHING = {};

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.takeNumber("cursor");
        long cursor = words.parsedNumber();
        String pattern = "*";
        long count = DEFAULT_COUNT;
        boolean ofStreams = true;
        while (!words.atEnd()) {
            if (words.takeKeyword("COUNT")) {
                count = words.takePositiveNumber();
            } else if (words.takeKeyword("MATCH") && words.isUtf8()) {
                pattern = words.takeText("");
            } else if (words.takeKeyword("TYPE") && words.isUtf8()) {
                ofStreams = words.takeText("").equalsIgnoreCase("stream");
            } else {
                throw words.unexpectedArgumentError(
                        "MATCH pattern, COUNT number, TYPE type or end of input");
            }
        }
        return new ScanKeys(cursor, GlobArgumentParser.parse(pattern), count, ofStreams);
    }

    /**
     * The read of one page of keys.
     *
     * @param cursor 0 to start, else the unsigned cursor of the previous reply
     * @param count roughly how many streams to scan; at least 1
     * @param ofStreams true unless TYPE asks for another type than streams, the only type that
     *     exists
     */
    private record ScanKeys(long cursor, GlobPattern pattern, long count, boolean ofStreams)
            implements ClientReadRequest.Listing {
        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            MatchingStreamIdCollector found = new MatchingStreamIdCollector(pattern);
            long next = 0;
            if (ofStreams) {
                byte[] after = cursor == 0 ? NOTHING : nameAtCursor(context);
                StreamNameRange range = new StreamNameRange(pattern.literalPrefix(), after);
                StreamListPage page =
                        VisibleStreamLister.listPage(range, Math.max(count, MIN_SCANNED), context);
                found.addAll(page);
                next = page.hasMore() ? cursorAfter(page.streams(), context) : 0;
            }
            out.writeArrayHeader(2);
            out.writeBulkString(Long.toUnsignedString(next));
            found.write(out);
        }

        private byte[] nameAtCursor(ReadContext context) throws IOException {
            Partitioning partitioning = context.node().partitioning();
            int partitionId =
                    (int) Long.remainderUnsigned(cursor - 1, partitioning.partitionCount());
            long sequence = Long.divideUnsigned(cursor - 1, partitioning.partitionCount());
            long watermark = context.reader().watermark(partitionId);
            Optional<byte[]> name =
                    sequence < 0 || sequence >= watermark
                            ? Optional.empty()
                            : FirstEventReader.readFromPartition(
                                    context.reader(),
                                    partitionId,
                                    ScanRange.ascending(sequence, sequence),
                                    watermark,
                                    EventFieldCopier::streamIdBytesOf);
            return name.orElseThrow(() -> new CommandRejectedException("ERR invalid cursor"));
        }
    }

    /** Returns the cursor of the last stream in the list that has a readable event. */
    private static long cursorAfter(List<ListedStream> streams, ReadContext context)
            throws IOException {
        EventReader reader = context.reader();

        for (ListedStream listed : streams.reversed()) {
            ResolvedStream stream =
                    new ResolvedStream(
                            listed.streamId(),
                            listed.partitionKey(),
                            reader.watermark(listed.partitionId()),
                            listed.lastVersion());
            Optional<Long> sequence =
                    stream.mapFirstEvent(
                            ResolvedStream.NEWEST_FIRST, reader, EventView::partitionSequence);
            if (sequence.isPresent()) {
                int partitionCount = context.node().partitioning().partitionCount();
                return sequence.get() * partitionCount + listed.partitionId() + 1;
            }
        }
        throw new IOException(
                "cannot compute the SCAN cursor: no stream on this page has a readable event");
    }
}
