package io.sierra.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;

/** An event whose content follows from its stream and version, so that a checker needs no copy. */
record NumberedEvent(String stream, long version) {
    private static final int MAX_PAYLOAD_BYTES = 200;

    UUID id() {
        return UUID.nameUUIDFromBytes((stream + " " + version).getBytes(UTF_8));
    }

    String name() {
        return "Geändert" + (version % 3);
    }

    /** Returns binary data, which is sometimes empty. */
    byte[] payload() {
        SplittableRandom random = new SplittableRandom(id().getLeastSignificantBits());
        byte[] payload = new byte[random.nextInt(MAX_PAYLOAD_BYTES)];
        random.nextBytes(payload);
        return payload;
    }

    String metadata() {
        return "{\"客户\": " + version + "}";
    }

    /** Returns this event's part of an idempotent {@code EMAPPEND}. */
    List<Object> appendArguments() {
        Object expected = version == 0 ? "empty" : Long.toString(version - 1);
        return List.of(
                stream,
                name(),
                "PAYLOAD",
                payload(),
                "METADATA",
                metadata(),
                "EVENT_ID",
                id(),
                "EXPECTED_VERSION",
                expected);
    }
}
