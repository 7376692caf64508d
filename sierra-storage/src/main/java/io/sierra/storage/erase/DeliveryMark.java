package io.sierra.storage.erase;

import io.sierra.protocol.event.NewEvent;

/** Marks new trims as {@linkplain Tombstone#isDeliverable deliverable}. */
public final class DeliveryMark {
    private DeliveryMark() {}

    /**
     * Returns a new tombstone with the mark. An erasure, and a trim of {@link DisposableStreams},
     * is returned unchanged.
     */
    public static NewEvent addTo(NewEvent tombstone) {
        Tombstone parsed = Tombstone.parse(0, 0, 0, 0, tombstone.payload());
        if (parsed == null || !needsMark(parsed)) {
            return tombstone;
        }
        return new NewEvent(
                tombstone.streamId(),
                tombstone.name(),
                tombstone.id(),
                tombstone.expectedVersion(),
                tombstone.timestampMillis(),
                TombstonePayload.withDeliveryMark(tombstone.payload()),
                tombstone.metadata());
    }

    private static boolean needsMark(Tombstone tombstone) {
        return switch (tombstone.expiry()) {
            case null -> false;
            case Expiry.Trim _ -> !DisposableStreams.isDisposable(tombstone.streamId());
            case Expiry.Prefix(String prefix, _) -> !DisposableStreams.isDisposablePrefix(prefix);
        };
    }
}
