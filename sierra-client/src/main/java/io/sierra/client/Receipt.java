package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The record of a completed request, in the format that the clients of all languages share: an
 * event {@code RequestCompleted} with the fields {@code fingerprint}, {@code result} and {@code
 * versions}.
 *
 * @param result the decision's result as JSON text
 * @param versions the last version that the decision appended to each stream
 */
record Receipt(String result, Map<String, Long> versions) {
    private static final String EVENT_NAME = SystemEventClassifier.RECEIPT_NAME;
    private static final String FINGERPRINT = "fingerprint";
    private static final String RESULT = "result";
    private static final String VERSIONS = "versions";

    RawEvent toEvent(RequestKey key) {
        Map<String, String> numbers = new LinkedHashMap<>();
        versions.forEach((stream, version) -> numbers.put(stream, version.toString()));
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put(FINGERPRINT, '"' + key.digest() + '"');
        fields.put(RESULT, result);
        fields.put(VERSIONS, MetadataJsonCodec.writeVerbatim(numbers));
        return new RawEvent(EVENT_NAME, Utf8.bytes(MetadataJsonCodec.writeVerbatim(fields)));
    }

    /** Parses the last event of a key's stream, and throws unless it answers this request. */
    static Receipt read(RequestKey key, RawEvent event) {
        if (event.name().equals(StoredEvent.ERASED_NAME)) {
            throw new RefusedException(
                    "ERASED the request %s was completed, but its result is erased"
                            .formatted(key.stream()));
        }
        Map<String, String> fields = MetadataJsonCodec.readVerbatim(Utf8.of(event.payload()));
        String fingerprint = fields.get(FINGERPRINT);
        String numbers = fields.get(VERSIONS);
        if (!event.name().equals(EVENT_NAME) || fingerprint == null || numbers == null) {
            throw notAReceipt(key);
        }
        Map<String, Long> versions = new LinkedHashMap<>();
        try {
            MetadataJsonCodec.readVerbatim(numbers)
                    .forEach((stream, version) -> versions.put(stream, Long.valueOf(version)));
        } catch (NumberFormatException e) {
            throw notAReceipt(key);
        }
        // Other clients of 0.10.0 store null for a request without a fingerprint.
        if (!fingerprint.equals("null") && !fingerprint.equals('"' + key.digest() + '"')) {
            throw new KeyReusedException(
                    "KEYREUSED %s belongs to a request with another fingerprint: use a new key"
                            .formatted(key.stream()));
        }
        return new Receipt(fields.getOrDefault(RESULT, "null"), versions);
    }

    private static RefusedException notAReceipt(RequestKey key) {
        return new RefusedException(
                "INVALIDARG %s has other events: give each request a stream of its own"
                        .formatted(key.stream()));
    }
}
