package io.sierra.cluster.consistency;

import io.sierra.protocol.reply.Failure;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the reads of a cluster node current. A partition is <i>current as of a ticket</i> once
 * readers on this node see all of its events that any node had acknowledged when the ticket was
 * taken. Thread-safe; no method blocks.
 */
public interface ReadBarriers {
    /** Returns a ticket for this moment. Take it after the read has arrived. */
    long ticket();

    /**
     * Starts to make partitions current, and calls {@code then} once, on any thread: with null when
     * all of them are current, or with a failure after the timeout. The timeout counts from an
     * earlier barrier on the same partition, if that began after the ticket was taken.
     *
     * <p>Call {@link #flush} after this method, and again after {@code then}. An event loop can
     * thus add the reads that it has received meanwhile to the next request, and send it itself.
     */
    void await(int[] partitionIds, long ticket, Consumer<@Nullable Failure> then);

    /** Like {@link #await}, for a single barrier that begins now and needs no flush. */
    default void start(int[] partitionIds, Consumer<@Nullable Failure> then) {
        await(
                partitionIds,
                ticket(),
                failure -> {
                    flush();
                    then.accept(failure);
                });
        flush();
    }

    /** Returns true if an earlier barrier has already made a partition current. */
    boolean isCurrent(int partitionId, long ticket);

    /** Sends the requests that are due, in one message per node. */
    void flush();
}
