package io.sierra.server.commands.events;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.commands.ArgumentCursor;
import org.jspecify.annotations.Nullable;

/**
 * The trailing options of {@code EERASE} and {@code ETRIM}.
 *
 * @param key null unless the command names a partition key
 * @param id the tombstone's event id, or null to let the store generate one
 */
record DeletionOptions(@Nullable PartitionKey key, @Nullable EventId id, boolean isForced) {
    /** Parses {@code [PARTITION_KEY <uuid>] [EVENT_ID <uuid>] [FORCE]}, in any order. */
    static DeletionOptions take(ArgumentCursor words, boolean allowsForce) {
        PartitionKey key = null;
        EventId id = null;
        boolean isForced = false;
        while (!words.atEnd()) {
            if (words.takeKeyword("PARTITION_KEY")) {
                ArgumentCursor.requireNotDuplicate(key == null, "partition key");
                key = words.takePartitionKeyOptionValue();
            } else if (words.takeKeyword("EVENT_ID")) {
                ArgumentCursor.requireNotDuplicate(id == null, "event id");
                id = EventId.of(words.takeUuidAfter("EVENT_ID"));
            } else if (allowsForce && words.takeKeyword("FORCE")) {
                isForced = true;
            } else {
                throw words.unexpectedArgumentError(
                        "PARTITION_KEY, EVENT_ID%s or end of input"
                                .formatted(allowsForce ? ", FORCE" : ""));
            }
        }
        return new DeletionOptions(key, id, isForced);
    }
}
