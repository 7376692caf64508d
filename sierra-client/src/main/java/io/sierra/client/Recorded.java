package io.sierra.client;

import java.time.Instant;
import java.util.UUID;

/**
 * An event read from the store, together with its position, id, timestamp and metadata.
 *
 * @param version the position in the stream, counted from 0
 * @param sequence the position in the partition, counted from 0
 */
public record Recorded<E>(
        E event,
        String stream,
        long version,
        int partition,
        long sequence,
        UUID id,
        Instant time,
        Metadata metadata) {}
