package io.sierra.server.commands.subscriptions;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.server.commands.events.RedisEntryPageWriter;
import io.sierra.server.commands.events.ReplyPageWriter;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * Builds the reply to EREAD, EPREAD or XREAD: the name and events of each stream or partition that
 * has events. Like Redis's XREAD reply, it is a map in RESP3 and an array of pairs in RESP2.
 */
final class PollPage {
    private static final int FIRST_CAPACITY = 512;

    private final Poll command;
    private final boolean includesNext;
    private final boolean isJson;
    private final RespVersion version;
    private final ByteBufAllocator allocator;
    private final int maxBytes;
    private final int longFromBytes;

    /** The encoded events, buffered separately because their count must precede them. */
    private final RespBuffer events;

    private final ReplyPageWriter writer;
    private final List<Section> sections = new ArrayList<>();

    /**
     * Creates an empty page.
     *
     * @param includesNext true to list every requested stream or partition with its next position
     * @param asEntries true to encode events as Redis Streams entries
     * @param fields the form of events that are not entries
     * @param maxBytes the size limit of a page with more than one event
     * @param longFromBytes the size from which metadata and payloads are streamed instead of copied
     */
    PollPage(
            Poll command,
            boolean includesNext,
            boolean asEntries,
            EventReplyFormat fields,
            RespVersion version,
            int maxBytes,
            int longFromBytes,
            ByteBufAllocator allocator) {
        this.command = command;
        this.includesNext = includesNext;
        this.isJson = fields.isJson();
        this.version = version;
        this.allocator = allocator;
        this.maxBytes = maxBytes;
        this.longFromBytes = longFromBytes;
        this.events = new RespBuffer(allocator.buffer(FIRST_CAPACITY));
        this.writer =
                asEntries
                        ? new RedisEntryPageWriter(events, version, maxBytes, longFromBytes)
                        : new ReplyPageWriter(events, version, maxBytes, longFromBytes, fields);
    }

    /** Adds an event of the stream or partition at this index; false if the page is full. */
    boolean add(int index, EventView event) {
        if (!writer.onEvent(event)) {
            return false;
        }
        if (includesNext) {
            beginSections(index + 1);
        } else if (sections.isEmpty() || sections.getLast().index != index) {
            sections.add(new Section(index));
        }
        Section section = sections.getLast();
        section.count++;
        section.endOffset = events.bytes().writerIndex();
        return true;
    }

    /**
     * Returns true if the rest of the page should be left to later streams. The first half of the
     * page goes to the streams in order, and each stream adds an equal share of the second half.
     */
    boolean isShareUsed(int index) {
        long half = maxBytes / 2;
        return index + 1 < size() && events.lengthBytes() >= half + (half * (index + 1) / size());
    }

    /** Returns the index that follows the last stream or partition with an event in the page. */
    int endIndex() {
        return sections.getLast().index + 1;
    }

    /**
     * Encodes the reply, which the caller must release. The page must have an event unless it
     * includes next positions.
     *
     * @param next returns the next version or sequence, given the index of a stream or partition
     */
    RespBuffer encode(IntToLongFunction next) {
        if (includesNext) {
            beginSections(size());
        }
        ByteBuf encoded = events.bytes();
        RespBuffer out = new RespBuffer(allocator.buffer(encoded.readableBytes() + FIRST_CAPACITY));
        try {
            RespWriter reply = new RespWriter(out, version, longFromBytes);
            if (isJson) {
                writeJson(next, reply);
                return out;
            }
            if (version == RespVersion.RESP3) {
                reply.writeMapHeader(sections.size());
            } else {
                reply.writeArrayHeader(sections.size());
            }
            for (Section section : sections) {
                if (version != RespVersion.RESP3) {
                    reply.writeArrayHeader(2);
                }
                reply.writeBulkString(nameOf(section.index));
                if (includesNext) {
                    EventReplies.writePollHeader(section.count, reply);
                } else {
                    reply.writeArrayHeader(section.count);
                }
                if (section.count > 0) {
                    reply.writeFrames(events, section.endOffset - encoded.readerIndex());
                }
                if (includesNext) {
                    EventReplies.writeNextPosition(next.applyAsLong(section.index), reply);
                }
            }
            return out;
        } catch (RuntimeException | OutOfMemoryError e) {
            out.release();
            throw e;
        }
    }

    /** Writes the reply as one JSON object with the structure of the RESP3 map. */
    private void writeJson(IntToLongFunction next, RespWriter reply) {
        ByteBuf encoded = events.bytes();
        RespBuffer text =
                new RespBuffer(allocator.buffer(encoded.readableBytes() + FIRST_CAPACITY));
        try {
            RespWriter writer = new RespWriter(text, version, longFromBytes);
            ByteBuf json = text.bytes();
            for (Section section : sections) {
                String name = new String(nameOf(section.index), StandardCharsets.UTF_8);
                ByteBufUtil.writeAscii(json, json.isReadable() ? ",\"" : "{\"");
                json.writeBytes(JsonStringEncoder.getInstance().quoteAsUTF8(name));
                ByteBufUtil.writeAscii(json, includesNext ? "\":{\"events\":[" : "\":[");
                if (section.count > 0) {
                    encoded.skipBytes(encoded.readerIndex() > 0 ? 1 : 0); // the comma
                    writer.writeFrames(events, section.endOffset - encoded.readerIndex());
                }
                json.writeByte(']');
                if (includesNext) {
                    long position = next.applyAsLong(section.index);
                    ByteBufUtil.writeAscii(
                            json, ",\"next\":" + (position < 0 ? "null" : position) + "}");
                }
            }
            json.writeByte('}');
            reply.writeBulkString(text);
        } finally {
            text.release();
        }
    }

    /** Adds empty sections, so that there is one for each index below {@code end}. */
    private void beginSections(int end) {
        while (sections.size() < end) {
            sections.add(new Section(sections.size()));
        }
    }

    void release() {
        events.release();
    }

    /** Returns the number of streams or partitions in the command. */
    private int size() {
        return switch (command) {
            case ReadStreams read -> read.streams().size();
            case ReadPartitions read -> read.partitions().size();
        };
    }

    private byte[] nameOf(int index) {
        return switch (command) {
            case ReadStreams read -> read.streams().get(index).streamId().utf8();
            case ReadPartitions read ->
                    nameOf(read.partitions().get(index).partition())
                            .getBytes(StandardCharsets.US_ASCII);
        };
    }

    private static String nameOf(PartitionSelector partition) {
        return switch (partition) {
            case PartitionSelector.ById(int partitionId) -> Integer.toString(partitionId);
            case PartitionSelector.ByKey(var key) -> key.toString();
        };
    }

    private static final class Section {
        final int index;
        int count;

        /** The section's exclusive end offset in the event buffer. */
        int endOffset;

        Section(int index) {
            this.index = index;
        }
    }
}
