package io.sierra.cluster.healing;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.read.OffHeapBytes;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.util.List;

/**
 * Encodes and decodes the messages with which a node fetches log entries from another node to
 * repair a corrupt segment. Each message has a request number.
 */
public final class HealingMessages {
    private static final int FOUND = 1;
    private static final int UNAVAILABLE = 2;
    private static final int EXPECTED_BYTES = 64;

    private HealingMessages() {}

    static byte[] encodeRequest(long number, HealingDonors.Request request) {
        return begin(MessageKinds.HEALING_REQUEST, number)
                .writeVarLong(request.partitionId())
                .writeVarLong(request.logIndex())
                .writeLong(request.digest())
                .writeVarLong(request.firstIndex())
                .toBytes();
    }

    /** Decodes what follows the request number. */
    static HealingDonors.Request decodeRequest(MessageReader in) {
        return new HealingDonors.Request(
                in.readVarInt(), in.readVarLong(), (int) in.readLong(), in.readVarLong());
    }

    static byte[] encodeReply(long number, HealingDonors.Reply reply) {
        MessageWriter out = beginReply(number, reply);
        out.writeList(reply.entries(), entry -> out.writeBytes(entry.frame()));
        return out.toBytes();
    }

    /** Like {@link #encodeReply}, but keeps the last entry, which is large, outside the heap. */
    static StreamedMessage streamReply(long number, HealingDonors.Reply reply) {
        List<EncodedEntry> entries = reply.entries();
        MessageWriter head = beginReply(number, reply).writeVarLong(entries.size());
        entries.subList(0, entries.size() - 1).forEach(entry -> head.writeBytes(entry.frame()));
        head.writeVarLong(entries.getLast().lengthBytes());
        OffHeapBytes last = new OffHeapBytes(entries.getLast().lengthBytes(), () -> {});
        entries.getLast().copyTo(last.buffer());
        return StreamedMessage.of(List.of(StoredBytes.of(head.toBytes()), last));
    }

    private static MessageWriter beginReply(long number, HealingDonors.Reply reply) {
        return begin(MessageKinds.HEALING_REPLY, number)
                .writeTypeCode(FOUND)
                .writeVarLong(reply.firstUncompactedTombstone());
    }

    static byte[] encodeFailure(long number, String reason) {
        return begin(MessageKinds.HEALING_REPLY, number)
                .writeTypeCode(UNAVAILABLE)
                .writeString(reason)
                .toBytes();
    }

    /** Decodes what follows the request number. Throws the donor's failure. */
    static HealingDonors.Reply decodeReply(MessageReader in) throws IOException {
        if (in.readTypeCode() != FOUND) {
            throw new IOException(in.readString());
        }
        long firstUncompactedTombstone = in.readVarLong();
        List<EncodedEntry> entries = in.readList(() -> new EncodedEntry(in.readBytes()));
        return new HealingDonors.Reply(entries, firstUncompactedTombstone);
    }

    private static MessageWriter begin(byte kind, long number) {
        return new MessageWriter(EXPECTED_BYTES).writeTypeCode(kind).writeLong(number);
    }
}
