package io.sierra.storage.agent;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append on its way to the bucket that owns its partition and back to whoever asked, who extends
 * it with what the answer needs. A mailbox accepts it once.
 */
public abstract non-sealed class AppendRequest extends MailboxEntry {
    private final PartitionKey partitionKey;
    private final List<NewEvent> events;
    private final List<StreamCheck> checks;
    private final AppendSink sink;

    /** Result of {@code stage}, which counts once its batch is confirmed; the bucket's thread. */
    @Nullable AppendResult staged;

    /**
     * Creates a request.
     *
     * @param partitionKey key of all streams
     * @param events at least one
     * @param checks conditions on other streams
     * @param sink receiver of the result
     */
    protected AppendRequest(
            PartitionKey partitionKey,
            List<NewEvent> events,
            List<StreamCheck> checks,
            AppendSink sink) {
        this.partitionKey = partitionKey;
        this.events = events;
        this.checks = checks;
        this.sink = sink;
    }

    /** Key of all streams, which decides the partition. */
    public final PartitionKey partitionKey() {
        return partitionKey;
    }

    /** Events to append, all or none. */
    public final List<NewEvent> events() {
        return events;
    }

    /** Conditions on streams, in the order in which they are judged. */
    public final List<StreamCheck> checks() {
        return checks;
    }

    /**
     * Whether a conflict with the id of an event in another stream is reported only if nothing else
     * prevents the append. Otherwise clients that may not see every stream could probe for ids
     * without appending anything.
     */
    public boolean reportsIdConflictLast() {
        return false;
    }

    /** Receiver of the result. */
    public final AppendSink sink() {
        return sink;
    }
}
