package io.sierra.client.internal.request;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Builds the {@code FIELDS} option, which makes a scan return each event as a compact array of only
 * the values that a {@link StoredEvent} needs, and parses such events.
 */
public final class CompactScanFormat {
    private static final int COUNT = 9;
    private static final byte[] EMPTY = {};

    /** The words to add to a scan. */
    public static final List<Object> OPTION =
            List.of(
                    "FIELDS",
                    COUNT,
                    "event_id",
                    "partition_id",
                    "partition_sequence",
                    "stream_version",
                    "timestamp",
                    "stream_id",
                    "event_name",
                    "metadata",
                    "payload");

    private CompactScanFormat() {}

    /** Reads an event of a scan with {@link #OPTION}. */
    public static StoredEvent read(RespReader in) throws IOException {
        long count = in.number();
        if (count != COUNT) {
            throw new ProtocolException(
                    "unexpected reply: an event has " + count + " fields instead of " + COUNT);
        }
        UUID id = in.uuid();
        int partition = (int) in.number();
        long sequence = in.number();
        long version = in.number();
        long timestampMillis = in.number();
        String stream = in.text();
        String name = in.text();
        byte[] metadata = Objects.requireNonNullElse(in.bytes(), EMPTY);
        byte[] payload = Objects.requireNonNullElse(in.bytes(), EMPTY);
        return new StoredEvent(
                id, partition, sequence, version, timestampMillis, stream, name, metadata, payload);
    }
}
