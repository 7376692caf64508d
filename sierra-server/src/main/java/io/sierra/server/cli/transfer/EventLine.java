package io.sierra.server.cli.transfer;

import io.sierra.storage.erase.Erasure;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One event in a file of JSON lines.
 *
 * @param partitionKey null for the stream's own
 * @param eventId null if the file names none
 * @param timestampMillis since the Unix epoch; null to let the server decide
 * @param payload as stored, may be empty
 * @param metadata as stored, may be empty
 * @param streamVersion before the export; -1 if the line does not tell
 * @param partitionId where it was before the export; -1 if the line does not tell
 * @param partitionSequence 0 if the line does not tell
 */
record EventLine(
        String stream,
        String name,
        @Nullable UUID eventId,
        @Nullable UUID partitionKey,
        @Nullable Long timestampMillis,
        byte[] payload,
        byte[] metadata,
        long streamVersion,
        int partitionId,
        long partitionSequence) {
    /** Whether its contents were erased before the export. */
    boolean isErased() {
        return name.equals(Erasure.ERASED_NAME);
    }

    /** Whether the line names a version, and the event has another one here. */
    boolean isRenumberedAs(long version) {
        return streamVersion >= 0 && version >= 0 && version != streamVersion;
    }

    /** Returns the line that an export has for this event once it is erased. */
    EventLine erased() {
        return with(Erasure.ERASED_NAME, new byte[0], new byte[0]);
    }

    /** Returns the same event with other metadata. */
    EventLine withMetadata(byte[] newMetadata) {
        return with(name, payload, newMetadata);
    }

    private EventLine with(String newName, byte[] newPayload, byte[] newMetadata) {
        return new EventLine(
                stream,
                newName,
                eventId,
                partitionKey,
                timestampMillis,
                newPayload,
                newMetadata,
                streamVersion,
                partitionId,
                partitionSequence);
    }

    /** Returns the same event with another id and key. */
    EventLine with(@Nullable UUID newEventId, @Nullable UUID newPartitionKey) {
        return new EventLine(
                stream,
                name,
                newEventId,
                newPartitionKey,
                timestampMillis,
                payload,
                metadata,
                streamVersion,
                partitionId,
                partitionSequence);
    }

    /** Returns a new event of the same stream and name. */
    EventLine withContents(byte[] newPayload, byte[] newMetadata) {
        return new EventLine(
                stream,
                name,
                /* eventId= */ null,
                partitionKey,
                /* timestampMillis= */ null,
                newPayload,
                newMetadata,
                /* streamVersion= */ -1,
                partitionId,
                partitionSequence);
    }
}
