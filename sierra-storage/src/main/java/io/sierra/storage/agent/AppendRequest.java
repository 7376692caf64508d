package io.sierra.storage.agent;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.bucket.NewTransaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append that is sent to its bucket's thread. Callers subclass it to attach the context that
 * their reply needs. A request may be accepted by a mailbox only once.
 */
public abstract non-sealed class AppendRequest extends MailboxEntry implements NewTransaction {
    private final PartitionKey partitionKey;
    private final List<NewEvent> events;
    private final List<StreamCheck> checks;
    private final AppendSink sink;

    /** The result of {@code stage}, valid once the batch is committed. Bucket thread only. */
    @Nullable AppendResult staged;

    /**
     * Creates a request.
     *
     * @param events at least one event
     * @param checks preconditions on other streams
     * @param sink receives the result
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

    /** Identifies the caller. One caller's appends to a partition are stored in offer order. */
    public Object origin() {
        return sink;
    }

    public final AppendSink sink() {
        return sink;
    }
}
