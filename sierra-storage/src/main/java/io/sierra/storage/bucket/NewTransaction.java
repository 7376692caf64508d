package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import java.util.List;

/** Events that a client wants to append atomically, with their preconditions. */
public interface NewTransaction {
    /** The partition key that all streams of the transaction share. */
    PartitionKey partitionKey();

    /** Events to append; at least one. */
    List<NewEvent> events();

    /** Preconditions on streams, in the order in which they are checked. */
    List<StreamCheck> checks();

    /**
     * Whether a conflict with the id of an event in another stream is reported only if nothing else
     * prevents the append. Otherwise clients that may not see every stream could probe for ids
     * without appending anything.
     */
    boolean reportsIdConflictLast();
}
