package io.sierra.server.commands.feed;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.sierra.consumers.feed.FeedEventHeader;
import io.sierra.consumers.feed.FeedPage;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.ErasedEvent;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.LongArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the reply to EFEED, as a map or as one JSON text. For the events that the merge has not
 * encoded, the encoder scans each partition once, and then interleaves all events.
 */
final class FeedPageEncoder {
    private static final ReplyKey EVENTS = ReplyKey.of("events");
    private static final ReplyKey TOKEN = ReplyKey.of("token");
    private static final ReplyKey CAUGHT_UP = ReplyKey.of("caught_up");
    private static final ReplyKey EXPIRED = ReplyKey.of("expired");
    private static final String JSON_START = "{\"events\":[";

    private final EventReader reader;
    private final EventFilter filter;
    private final @Nullable CompletenessGuard guard;
    private final boolean isJson;
    private final EventReplyFormat fields;
    private final RespVersion version;
    private final ByteBufAllocator allocator;
    private final int longFromBytes;

    /** The events of one partition in the page, and their encoded form. */
    private final class Section implements EventVisitor {
        final LongArrayList sequences = new LongArrayList();

        /** The encoded length of each event of {@link #sequences}; 0 if it was left out. */
        final IntArrayList lengths = new IntArrayList();

        final RespBuffer encoded = new RespBuffer(allocator.buffer(FeedEventHeader.FIXED_BYTES));
        final RespWriter writer = new RespWriter(encoded, version, longFromBytes);
        int moved;

        void read(int partitionId, long end) throws IOException {
            long last = sequences.getLong(sequences.size() - 1);
            encoded.bytes().ensureWritable(sequences.size() * FeedEventHeader.FIXED_BYTES);
            var _ =
                    reader.scanPartition(
                            partitionId,
                            ScanRange.ascending(sequences.getLong(0), last),
                            Long.MAX_VALUE,
                            end,
                            ScanSkipPolicy.of(filter.query()),
                            this);
            markExpiredBefore(Long.MAX_VALUE);
        }

        @Override
        public boolean onEvent(EventView event) {
            markExpiredBefore(event.partitionSequence());
            if (sequences.getLong(lengths.size()) == event.partitionSequence()) {
                noteIfErased(event);
                int before = encoded.bytes().writerIndex();
                if (filter.matches(event)) { // an erasure since the merge changes the event name
                    RespFeedEventEncoder.write(event, fields, writer);
                    count++;
                }
                lengths.addInt(encoded.bytes().writerIndex() - before);
            }
            return true;
        }

        /** Moves the next event to the reply; returns false if that event was excluded. */
        boolean moveNext(RespWriter reply) {
            int length = lengths.getInt(moved++);
            if (length > 0) {
                reply.writeFrames(encoded, length);
            }
            return length > 0;
        }

        /** Accounts for chosen events that compaction has removed since the merge. */
        private void markExpiredBefore(long sequence) {
            while (lengths.size() < sequences.size()
                    && sequences.getLong(lengths.size()) < sequence) {
                lengths.addInt(0);
                skipsExpired = true;
                lacksEvents = true;
            }
        }
    }

    /** A retry has its own section, because its event can be far from the partition's others. */
    private record SectionKey(int partitionId, long retry) {
        static SectionKey of(FeedPage.Entry event) {
            return new SectionKey(event.partitionId(), event.isRetry() ? event.sequence() : -1);
        }
    }

    private final Map<SectionKey, Section> sections = new HashMap<>();
    private int count;
    private boolean skipsExpired;
    private boolean lacksEvents;
    private final List<ErasedEvent> erased = new ArrayList<>();

    /**
     * Creates an encoder for one page.
     *
     * @param longFromBytes the size from which metadata and payloads are streamed instead of copied
     */
    FeedPageEncoder(
            EventReader reader,
            EventFilter filter,
            @Nullable CompletenessGuard guard,
            EventReplyFormat fields,
            RespVersion version,
            ByteBufAllocator allocator,
            int longFromBytes) {
        this.reader = reader;
        this.filter = filter;
        this.guard = guard;
        this.isJson = fields.isJson();
        this.fields = fields;
        this.version = version;
        this.allocator = allocator;
        this.longFromBytes = longFromBytes;
    }

    /**
     * Returns the reply, which the caller must release.
     *
     * @param ends the watermarks that the page was merged at
     * @param token the text of the reply's token
     */
    RespBuffer encode(FeedPage page, long[] ends, String token) throws IOException {
        skipsExpired = page.skipsExpired();
        RespBuffer out = new RespBuffer(allocator.buffer(0));
        try {
            RespWriter reply = new RespWriter(out, version, longFromBytes);
            write(page, ends, token, reply, out.bytes());
            return out;
        } catch (IOException | RuntimeException | Error e) {
            out.release();
            throw e;
        } finally {
            sections.values().forEach(section -> section.encoded.release());
        }
    }

    /** After {@link #encode}, returns true if a deletion since the merge concerns the guard. */
    boolean mayHaveGap() throws IOException {
        if (guard == null) {
            return false;
        }
        for (ErasedEvent event : erased) {
            if (!guard.check(event).mayPass()) {
                return true;
            }
        }
        return lacksEvents;
    }

    private void noteIfErased(EventView event) {
        ErasedEvent needed = guard == null ? null : guard.asErasedEvent(event);
        if (needed != null) {
            erased.add(needed);
        }
    }

    private void write(FeedPage page, long[] ends, String token, RespWriter reply, ByteBuf out)
            throws IOException {
        long eventBytes = 0;
        for (FeedPage.Entry event : page.events()) {
            if (event.encoded() != null) {
                eventBytes += event.encoded().length;
                count++;
            } else {
                sections.computeIfAbsent(SectionKey.of(event), _ -> new Section())
                        .sequences
                        .addLong(event.sequence());
            }
        }
        int capacity =
                FeedEventHeader.FIXED_BYTES
                        + token.length()
                        + page.events().size()
                        + (int) eventBytes;
        for (Map.Entry<SectionKey, Section> section : sections.entrySet()) {
            int id = section.getKey().partitionId();
            section.getValue().read(id, ends[id]);
            capacity += section.getValue().encoded.bytes().readableBytes();
            eventBytes += section.getValue().encoded.lengthBytes();
        }
        reply.reserve(capacity);
        if (isJson) {
            long commas = Math.max(0L, count - 1L);
            writeJson(page, token, eventBytes + commas, out, () -> moveEvents(page, reply, out));
        } else {
            writeMap(page, token, reply, () -> moveEvents(page, reply, out));
        }
    }

    private void writeMap(FeedPage page, String token, RespWriter reply, Runnable writeEvents) {
        reply.writeMapHeader(4);
        reply.writeKey(EVENTS);
        reply.writeArrayHeader(count);
        writeEvents.run();
        reply.writeKey(TOKEN);
        reply.writeBulkString(token);
        reply.writeKey(CAUGHT_UP);
        reply.writeBoolean(page.isCaughtUp());
        reply.writeKey(EXPIRED);
        reply.writeBoolean(skipsExpired);
    }

    /** Writes the bulk string piece by piece, which avoids another copy of the events. */
    private void writeJson(
            FeedPage page, String token, long eventBytes, ByteBuf out, Runnable writeEvents) {
        String end =
                "],\"token\":\""
                        + token
                        + "\",\"caught_up\":"
                        + page.isCaughtUp()
                        + ",\"expired\":"
                        + skipsExpired
                        + "}";
        long length = JSON_START.length() + eventBytes + end.length();
        ByteBufUtil.writeAscii(out, "$" + length + "\r\n" + JSON_START);
        writeEvents.run();
        ByteBufUtil.writeAscii(out, end + "\r\n");
    }

    private void moveEvents(FeedPage page, RespWriter reply, ByteBuf out) {
        boolean needsComma = false;
        for (FeedPage.Entry event : page.events()) {
            int start = out.writerIndex();
            if (needsComma) {
                out.writeByte(',');
            }
            if (event.encoded() != null) {
                out.writeBytes(event.encoded());
            } else if (!Objects.requireNonNull(sections.get(SectionKey.of(event)))
                    .moveNext(reply)) {
                out.writerIndex(start);
                continue;
            }
            needsComma = isJson;
        }
    }
}
