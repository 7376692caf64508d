package io.sierra.storage.read;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.OrderFields;
import io.sierra.storage.internal.TrimDetails;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Event that orders to erase others, or to let them expire, see {@link Erasure}. It belongs into
 * their partition.
 *
 * @param firstVersion of the events that there are, inclusive
 * @param lastVersion inclusive
 */
public record EraseOrder(
        long firstVersion, long lastVersion, PartitionKey partitionKey, NewEvent event) {

    private static final byte[] NO_METADATA = {};

    /**
     * Makes the order for events of a stream, as far as there are any now.
     *
     * @param watermark of the stream's partition
     * @param firstVersion inclusive
     * @param lastVersion inclusive
     * @param id of the order; null if the store is to choose one
     * @param user who gives it; null if users have no names
     * @return null if there is no such event
     */
    public static @Nullable EraseOrder of(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey partitionKey,
            long watermark,
            long firstVersion,
            long lastVersion,
            @Nullable EventId id,
            @Nullable String user)
            throws IOException {
        Erasure order =
                find(
                        reader,
                        partitionId,
                        streamId,
                        partitionKey,
                        watermark,
                        new ScanRange(firstVersion, lastVersion, /* isBackwards= */ false),
                        /* expiry= */ null);
        return order == null ? null : of(order, partitionKey, id, user, TrimDetails.NONE);
    }

    /** The order for the events that a range has now; null if it has none. */
    static @Nullable Erasure find(
            EventReader reader,
            int partitionId,
            StreamId streamId,
            PartitionKey partitionKey,
            long watermark,
            ScanRange versions,
            @Nullable Expiry expiry)
            throws IOException {
        long[] first = {-1, -1};
        long[] last = {-1, -1};
        var _ =
                reader.scanStream(
                        streamId,
                        partitionKey,
                        versions,
                        /* count= */ 1,
                        watermark,
                        event -> note(event, first));
        if (first[0] < 0) {
            return null;
        }
        var _ =
                reader.scanStream(
                        streamId,
                        partitionKey,
                        new ScanRange(versions.first(), versions.last(), /* isBackwards= */ true),
                        /* count= */ 1,
                        watermark,
                        event -> note(event, last));
        // They may have expired between the two reads.
        return last[0] < 0
                ? null
                : new Erasure(
                        partitionId,
                        0,
                        0,
                        0,
                        streamId,
                        first[0],
                        last[0],
                        first[1],
                        last[1],
                        expiry);
    }

    /** The event with an order for a stream of this key. */
    static EraseOrder of(
            Erasure order,
            PartitionKey key,
            @Nullable EventId id,
            @Nullable String user,
            TrimDetails details) {
        NewEvent event =
                new NewEvent(
                        Erasure.STREAM,
                        order.eventName().getBytes(StandardCharsets.UTF_8),
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        OrderFields.write(order, key, user, details),
                        NO_METADATA);
        return new EraseOrder(
                order.firstVersion(),
                order.lastVersion(),
                Erasure.keyOf(order.partitionId()),
                event);
    }

    /**
     * Returns this trim marked as issued by a {@code DAYS} policy, which a restore always applies
     * again.
     */
    public EraseOrder byAge() throws IOException {
        byte[] payload = event.payload();
        TrimDetails details = TrimDetails.parse(payload);
        return of(
                Objects.requireNonNull(Erasure.parse(partitionKey.hash(), 0, 0, 0, payload)),
                Erasure.keyIn(payload),
                event.id(),
                /* user= */ null,
                new TrimDetails(
                        details.latestMillis(), details.previousNumber(), /* isByAge= */ true));
    }

    private static boolean note(EventView event, long[] numbers) {
        numbers[0] = event.streamVersion();
        numbers[1] = event.partitionSequence();
        return false;
    }

    /** Number of events that it erases, those included that are erased already. */
    public long events() {
        return lastVersion - firstVersion + 1;
    }
}
