package io.sierra.storage.agent;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.bucket.NewTransaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append on its way to the bucket that owns its partition and back to whoever asked, who extends
 * it with what the answer needs. A mailbox accepts it once.
 */
public abstract non-sealed class AppendRequest extends MailboxEntry implements NewTransaction {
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

    @Override
    public final PartitionKey partitionKey() {
        return partitionKey;
    }

    @Override
    public final List<NewEvent> events() {
        return events;
    }

    @Override
    public final List<StreamCheck> checks() {
        return checks;
    }

    @Override
    public boolean reportsIdConflictLast() {
        return false;
    }

    /**
     * Identifies the caller. Its appends to one partition are stored in the order in which they
     * were offered.
     */
    public Object origin() {
        return sink;
    }

    /** Receiver of the result. */
    public final AppendSink sink() {
        return sink;
    }
}
