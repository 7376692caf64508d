package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.sierra.client.resp.RespValue;
import io.sierra.server.resp.DecimalWriter;
import io.sierra.server.text.ByteSearch;
import io.sierra.tools.format.EventLineReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A fast path of {@link EventLineWriter}, which gives the same line for an event whose fields can
 * all be copied from the server's reply unchanged.
 */
final class PlainEventLineEncoder {
    /** Exceeds the length of the field names, the punctuation and the numbers of a line. */
    private static final int FIXED_BYTES = 256;

    private static final byte[] STREAM = ascii("{\"stream\":\"");
    private static final byte[] NAME = ascii("\",\"name\":\"");
    private static final byte[] TIMESTAMP = ascii("\",\"timestamp\":");
    private static final byte[] PAYLOAD = ascii(",\"payload\":");
    private static final byte[] METADATA = ascii(",\"metadata\":");
    private static final byte[] EVENT_ID = ascii(",\"event_id\":\"");
    private static final byte[] PARTITION_KEY = ascii("\",\"partition_key\":\"");
    private static final byte[] STREAM_VERSION = ascii("\",\"stream_version\":");
    private static final byte[] PARTITION_ID = ascii(",\"partition_id\":");
    private static final byte[] PARTITION_SEQUENCE = ascii(",\"partition_sequence\":");
    private static final byte[] END = ascii("}\n");

    private final Predicate<byte[]> isEmbeddable;
    private final byte[] line = new byte[4 << 10];
    private int length;

    /** The predicate tests whether a payload or metadata stands for itself in a line. */
    PlainEventLineEncoder(Predicate<byte[]> isEmbeddable) {
        this.isEmbeddable = isEmbeddable;
    }

    /** Returns the line, or null if the event is long or erased, or a field needs an encoding. */
    byte @Nullable [] encode(RespValue.Dictionary event) throws IOException {
        byte[] stream = event.bytes("stream_id");
        byte[] name = event.bytes("event_name");
        byte[] payload = event.bytes("payload");
        byte[] metadata = event.bytes("metadata");
        byte[] id = event.bytes("event_id");
        byte[] key = event.bytes("partition_key");
        int textBytes = stream.length + name.length + id.length + key.length;
        if (FIXED_BYTES + textBytes + (long) payload.length + metadata.length > line.length
                || event.entries().containsKey(EventLineReader.ERASED)
                || !isPlain(stream)
                || !isPlain(name)
                || (payload.length > 0 && !isEmbeddable.test(payload))
                || (metadata.length > 0 && !isEmbeddable.test(metadata))) {
            return null;
        }
        length = 0;
        add(STREAM, stream);
        add(NAME, name);
        add(TIMESTAMP, event.number("timestamp"));
        if (payload.length > 0) {
            add(PAYLOAD, payload);
        }
        if (metadata.length > 0) {
            add(METADATA, metadata);
        }
        add(EVENT_ID, id);
        add(PARTITION_KEY, key);
        add(STREAM_VERSION, event.number("stream_version"));
        add(PARTITION_ID, event.number("partition_id"));
        add(PARTITION_SEQUENCE, event.number("partition_sequence"));
        add(END);
        return Arrays.copyOf(line, length);
    }

    private static boolean isPlain(byte[] text) {
        return ByteSearch.endOfPlainAscii(text, 0, text.length) == text.length;
    }

    private void add(byte[] prefix, byte[] value) {
        add(prefix);
        add(value);
    }

    private void add(byte[] prefix, long value) {
        add(prefix);
        length = DecimalWriter.write(value, line, length);
    }

    private void add(byte[] bytes) {
        System.arraycopy(bytes, 0, line, length, bytes.length);
        length += bytes.length;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(US_ASCII);
    }
}
