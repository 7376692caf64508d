package io.sierra.client.internal.codec;

import io.sierra.client.EventTypes;
import io.sierra.client.Recorded;
import io.sierra.client.resp.StoredEvent;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The functions with which an event processor deserializes stored events and recognizes those that
 * it cannot handle. They come from the application's {@link EventTypes}.
 *
 * @param read converts a stored event to an object
 * @param isVisible false for an erased event, unless the application reads raw events
 * @param isNewer true if only a newer release of the application can read the event's version
 */
public record EventDecoder<E>(
        Function<StoredEvent, Recorded<E>> read,
        Predicate<StoredEvent> isVisible,
        Predicate<StoredEvent> isNewer) {}
