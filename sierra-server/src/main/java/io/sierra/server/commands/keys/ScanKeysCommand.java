package io.sierra.server.commands.keys;

import io.sierra.protocol.id.Partitioning;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.events.StreamLists;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.util.List;

/**
 * {@code SCAN <cursor> [MATCH <pattern>] [COUNT <n>] [TYPE <type>]}.
 *
 * <p>The cursor is the position in the log of an event of the last stream that was shown. Events
 * never move, so it is valid for ever and on every node, and nobody has to remember it.
 */
public final class ScanKeysCommand extends KeyCommand {
    private static final long DEFAULT_COUNT = 10;

    /** Fewest streams that are read for a reply: tools ask for 10, again and again. */
    private static final int MIN_SCANNED = 100;

    private static final byte[] NOTHING = {};

    @Override
    public Request parse(Words words, Client client) {
        words.takeNumber("cursor");
        long cursor = words.number();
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
                throw words.unexpected("MATCH pattern, COUNT number, TYPE type or end of input");
            }
        }
        return new ScanKeys(cursor, GlobPattern.of(pattern), count, ofStreams);
    }

    /**
     * A page of keys.
     *
     * @param cursor 0 to begin, else what the last answer said; unsigned
     * @param count about how many streams are looked at, at least 1
     * @param ofStreams whether keys of streams are asked for: there are no others
     */
    private record ScanKeys(long cursor, GlobPattern pattern, long count, boolean ofStreams)
            implements Read.Listing {
        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            MatchingKeys found = new MatchingKeys(pattern);
            long next = 0;
            if (ofStreams) {
                byte[] after = cursor == 0 ? NOTHING : nameAtCursor(context);
                StreamRange range = new StreamRange(pattern.literalStart(), after);
                StreamPage page = StreamLists.page(range, Math.max(count, MIN_SCANNED), context);
                found.addAll(page);
                next = page.hasMore() ? cursorAfter(page.streams(), context) : 0;
            }
            out.arrayHeader(2);
            out.bulk(Long.toUnsignedString(next));
            found.write(out);
        }

        private byte[] nameAtCursor(ReadContext context) throws IOException {
            Partitioning partitioning = context.node().partitioning();
            int partitionId =
                    (int) Long.remainderUnsigned(cursor - 1, partitioning.partitionCount());
            long sequence = Long.divideUnsigned(cursor - 1, partitioning.partitionCount());
            long watermark = context.reader().watermark(partitionId);
            byte[][] name = {NOTHING};
            if (sequence >= 0 && sequence < watermark) {
                var _ =
                        context.reader()
                                .scanPartition(
                                        partitionId,
                                        sequence,
                                        sequence,
                                        /* count= */ 1,
                                        watermark,
                                        event -> {
                                            name[0] = new byte[event.streamIdLengthBytes()];
                                            event.copyStreamId(name[0], 0);
                                            return false;
                                        });
            }
            if (name[0].length == 0) {
                throw new RefusedException("ERR invalid cursor");
            }
            return name[0];
        }
    }

    /** The cursor of the last of these, or of one before it if all events of the last are lost. */
    private static long cursorAfter(List<ListedStream> streams, ReadContext context)
            throws IOException {
        EventReader reader = context.reader();
        long[] sequence = {-1};
        for (ListedStream listed : streams.reversed()) {
            KeyStream stream =
                    new KeyStream(
                            listed.streamId(),
                            listed.partitionKey(),
                            reader.watermark(listed.partitionId()),
                            listed.lastVersion());
            var _ =
                    stream.look(
                            KeyStream.NEWEST_FIRST,
                            reader,
                            event -> sequence[0] = event.partitionSequence());
            if (sequence[0] >= 0) {
                int partitionCount = context.node().partitioning().partitionCount();
                return sequence[0] * partitionCount + listed.partitionId() + 1;
            }
        }
        throw new IOException(
                "cannot compute the SCAN cursor: no stream on this page has a readable event");
    }
}
