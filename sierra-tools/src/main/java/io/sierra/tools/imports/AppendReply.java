package io.sierra.tools.imports;

import io.sierra.client.resp.RespKeys;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.net.ProtocolException;

/** The parts of a reply to {@code EAPPEND} that an import needs. */
sealed interface AppendReply {
    /** The position of the event, which is new or was already stored. */
    record Stored(int partition, long sequence, long version) implements AppendReply {
        private static final RespKeys KEYS =
                new RespKeys(
                        "event_id",
                        "partition_key",
                        "partition_id",
                        "partition_sequence",
                        "stream_version",
                        "timestamp");
        private static final int PARTITION = 2;
        private static final int SEQUENCE = 3;
        private static final int VERSION = 4;

        private static Stored read(RespReader in) throws IOException {
            long partition = -1;
            long sequence = -1;
            long version = -1;
            long entries = in.number();
            for (int i = 0; i < entries; i++) {
                switch (KEYS.next(in, i)) {
                    case PARTITION -> partition = in.number();
                    case SEQUENCE -> sequence = in.number();
                    case VERSION -> version = in.number();
                    default -> in.skip();
                }
            }
            if (partition < 0 || sequence < 0 || version < 0) {
                throw new ProtocolException("the server's reply to an append has no position");
            }
            return new Stored(Math.toIntExact(partition), sequence, version);
        }
    }

    record Rejected(RespValue.Failed error) implements AppendReply {}

    static AppendReply read(RespReader in) throws IOException {
        return switch (in.peek()) {
            case '%' -> Stored.read(in);
            case '-' -> new Rejected(new RespValue.Failed(in.error()));
            default -> throw RespValue.unexpected(in.read());
        };
    }
}
