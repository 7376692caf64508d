package io.sierra.cluster.agent;

import io.sierra.cluster.AppendRequest;
import io.sierra.cluster.internal.LegacyAppendAdapter;
import java.util.function.Consumer;

/**
 * @deprecated Use {@link io.sierra.storage.agent.Mailbox}.
 */
@Deprecated
public final class Mailbox {
    private final io.sierra.storage.agent.Mailbox mailbox;

    public Mailbox(int capacity) {
        mailbox = new io.sierra.storage.agent.Mailbox(capacity);
    }

    public boolean offer(AppendRequest request) {
        return mailbox.offer(LegacyAppendAdapter.toCurrent(request));
    }

    public void execute(Runnable task) {
        mailbox.execute(task);
    }

    public void close() {
        mailbox.close();
    }

    public boolean isClosed() {
        return mailbox.isClosed();
    }

    public int drain(Consumer<AppendRequest> consumer, int limit) {
        return mailbox.drain(
                request -> consumer.accept(LegacyAppendAdapter.toLegacy(request)), limit);
    }

    public int runTasks(int limit) {
        return mailbox.runTasks(limit);
    }

    public boolean isEmpty() {
        return mailbox.isEmpty();
    }

    public int size() {
        return mailbox.size();
    }

    public void await(long timeoutNanos) {
        mailbox.await(timeoutNanos);
    }
}
