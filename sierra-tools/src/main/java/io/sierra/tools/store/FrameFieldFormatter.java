package io.sierra.tools.store;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.storage.segment.FrameReader;
import io.sierra.tools.JsonPayloads;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Converts the binary fields of a segment's records (frames), such as ids, times and payloads, into
 * printable values for {@code sierradb dump}.
 */
final class FrameFieldFormatter {

    private FrameFieldFormatter() {}

    static UUID transactionId(FrameReader frame) {
        return new UUID(
                frame.transactionIdMostSignificantBits(),
                frame.transactionIdLeastSignificantBits());
    }

    static UUID eventId(FrameReader frame) {
        return new UUID(frame.eventIdMostSignificantBits(), frame.eventIdLeastSignificantBits());
    }

    static Instant time(FrameReader frame) {
        return Instant.ofEpochMilli(TimeUnit.NANOSECONDS.toMillis(frame.timestampNanos()));
    }

    /** Writes valid UTF-8 as a string, and other bytes as base64 in {@code <field>_base64}. */
    static void writeData(JsonGenerator json, String field, byte[] bytes) throws IOException {
        Optional<String> text = JsonPayloads.decode(bytes);
        if (text.isPresent()) {
            json.writeStringField(field, text.get());
        } else {
            json.writeStringField(field + "_base64", Base64.getEncoder().encodeToString(bytes));
        }
    }
}
