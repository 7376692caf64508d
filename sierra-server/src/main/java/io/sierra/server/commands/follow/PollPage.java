package io.sierra.server.commands.follow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.server.commands.events.EntryPageWriter;
import io.sierra.server.commands.events.PageWriter;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * The reply to an EREAD, EPREAD or XREAD: a name and an array of events for each stream or
 * partition that has any. It is a map in RESP3 and an array of pairs in RESP2, as Redis's reply to
 * XREAD.
 */
final class PollPage {
    private static final int FIRST_CAPACITY = 512;

    private final Poll command;
    private final boolean tellsNext;
    private final RespVersion version;
    private final ByteBufAllocator allocator;
    private final int longFromBytes;

    /** The encoded events, apart from the reply because their number has to come first. */
    private final Frames events;

    private final PageWriter writer;
    private final List<Section> sections = new ArrayList<>();

    /**
     * An empty page.
     *
     * @param tellsNext whether the reply has all names of the command, and tells for each where to
     *     go on
     * @param showsEntries whether events have the form of Redis's entries
     * @param maxBytes limit of a page with more than one event
     * @param longFromBytes length from which metadata and payloads are read while they are sent
     */
    PollPage(
            Poll command,
            boolean tellsNext,
            boolean showsEntries,
            RespVersion version,
            int maxBytes,
            int longFromBytes,
            ByteBufAllocator allocator) {
        this.command = command;
        this.tellsNext = tellsNext;
        this.version = version;
        this.allocator = allocator;
        this.longFromBytes = longFromBytes;
        this.events = new Frames(allocator.buffer(FIRST_CAPACITY));
        this.writer =
                showsEntries
                        ? new EntryPageWriter(events, version, maxBytes, longFromBytes)
                        : new PageWriter(events, version, maxBytes, longFromBytes);
    }

    /** Adds an event of a stream or partition of the command; false if there is no room for it. */
    boolean add(int index, EventView event) {
        if (!writer.onEvent(event)) {
            return false;
        }
        if (tellsNext) {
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
     * The reply with the events so far, of which there is one at least unless it tells where to go
     * on. The caller releases it.
     *
     * @param next version or sequence to go on at, by the index of the stream or partition
     */
    Frames encode(IntToLongFunction next) {
        if (tellsNext) {
            beginSections(size());
        }
        ByteBuf encoded = events.bytes();
        Frames out = new Frames(allocator.buffer(encoded.readableBytes() + FIRST_CAPACITY));
        try {
            RespWriter reply = new RespWriter(out, version, longFromBytes);
            if (version == RespVersion.RESP3) {
                reply.mapHeader(sections.size());
            } else {
                reply.arrayHeader(sections.size());
            }
            for (Section section : sections) {
                if (version != RespVersion.RESP3) {
                    reply.arrayHeader(2);
                }
                reply.bulk(nameOf(section.index));
                if (tellsNext) {
                    EventReplies.polled(section.count, reply);
                } else {
                    reply.arrayHeader(section.count);
                }
                if (section.count > 0) {
                    reply.frames(events, section.endOffset - encoded.readerIndex());
                }
                if (tellsNext) {
                    EventReplies.next(next.applyAsLong(section.index), reply);
                }
            }
            return out;
        } catch (RuntimeException | OutOfMemoryError e) {
            out.release();
            throw e;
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

    /** Number of streams or partitions of the command. */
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

    /** The events of one stream or partition. */
    private static final class Section {
        final int index;
        int count;

        /** End of the section in the buffer of events, exclusive. */
        int endOffset;

        Section(int index) {
            this.index = index;
        }
    }
}
