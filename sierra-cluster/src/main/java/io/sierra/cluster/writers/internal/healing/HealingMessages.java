package io.sierra.cluster.writers.internal.healing;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.healing.internal.Donors;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The messages with which a healing replica fetches log entries. Each has a request number. */
public final class HealingMessages {
    public static final byte REQUEST_KIND = 71;
    public static final byte REPLY_KIND = 72;

    private static final int FOUND = 1;
    private static final int UNAVAILABLE = 2;
    private static final int EXPECTED_BYTES = 64;

    private HealingMessages() {}

    static byte[] encodeRequest(long number, Donors.Request request) {
        return begin(REQUEST_KIND, number)
                .number(request.partitionId())
                .number(request.logIndex())
                .int64(request.digest())
                .number(request.firstIndex())
                .toBytes();
    }

    /** Decodes what follows the request number. */
    static Donors.Request decodeRequest(MessageReader in) {
        return new Donors.Request(in.smallNumber(), in.number(), (int) in.int64(), in.number());
    }

    static byte[] encodeReply(long number, Donors.Reply reply) {
        MessageWriter out =
                begin(REPLY_KIND, number)
                        .code(FOUND)
                        .number(reply.firstUncompactedTombstone())
                        .number(reply.entries().size());
        reply.entries().forEach(entry -> out.bytes(entry.frame()));
        return out.toBytes();
    }

    static byte[] encodeFailure(long number, String reason) {
        return begin(REPLY_KIND, number).code(UNAVAILABLE).text(reason).toBytes();
    }

    /** Decodes what follows the request number. Throws the donor's failure. */
    static Donors.Reply decodeReply(MessageReader in) throws IOException {
        if (in.code() != FOUND) {
            throw new IOException(in.text());
        }
        long firstUncompactedTombstone = in.number();
        List<EncodedEntry> entries = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            entries.add(new EncodedEntry(in.bytes()));
        }
        return new Donors.Reply(entries, firstUncompactedTombstone);
    }

    private static MessageWriter begin(byte kind, long number) {
        return new MessageWriter(EXPECTED_BYTES).code(kind).int64(number);
    }
}
