package io.sierra.client;

import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.connection.ExceptionFactory;

/** The objects that the public package passes to the internal packages, for tests of those. */
public final class ClientFixtures {
    public static final ExceptionFactory EXCEPTIONS = new DefaultExceptionFactory();
    public static final EventDecoder<RawEvent> RAW_DECODER = EventTypes.raw().decoder();

    private ClientFixtures() {}
}
