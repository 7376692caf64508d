package io.sierra.client;

import io.sierra.client.internal.codec.EventDecoder;

/** Exposes package-private objects of the client to the tests of its internal packages. */
public final class ClientFixtures {
    public static final EventDecoder<RawEvent> RAW_DECODER = EventTypes.raw().decoder();

    private ClientFixtures() {}
}
