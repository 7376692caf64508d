package io.sierra.server.cli.store;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.server.cli.tool.JsonText;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Converts frame and event fields to printable types. */
final class FrameFieldFormatter {

    private FrameFieldFormatter() {}

    static UUID transactionId(FrameReader frame) {
        return new UUID(
                frame.transactionIdMostSignificantBits(),
                frame.transactionIdLeastSignificantBits());
    }

    static UUID partitionKey(FrameReader frame) {
        return new UUID(
                frame.partitionKeyMostSignificantBits(), frame.partitionKeyLeastSignificantBits());
    }

    static UUID eventId(FrameReader frame) {
        return new UUID(frame.eventIdMostSignificantBits(), frame.eventIdLeastSignificantBits());
    }

    static Instant time(FrameReader frame) {
        return Instant.ofEpochMilli(TimeUnit.NANOSECONDS.toMillis(frame.timestampNanos()));
    }

    /** Writes valid UTF-8 as a string, and other bytes as base64 in {@code <field>_base64}. */
    static void writeData(JsonGenerator json, String field, byte[] bytes) throws IOException {
        Optional<String> text = JsonText.decode(bytes);
        if (text.isPresent()) {
            json.writeStringField(field, text.get());
        } else {
            json.writeStringField(field + "_base64", Base64.getEncoder().encodeToString(bytes));
        }
    }
}
