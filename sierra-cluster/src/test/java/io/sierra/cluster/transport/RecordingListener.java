package io.sierra.cluster.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.read.OffHeapBytes;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Records a transport's callbacks, so that a test can assert on them in order. */
final class RecordingListener implements PeerTransport.Listener {
    sealed interface Event {
        int node();

        long incarnation();
    }

    record Hello(int node, long incarnation, String text) implements Event {}

    record ReceivedMessage(int node, long incarnation, byte[] message) implements Event {}

    record NodeDown(int node, long incarnation) implements Event {}

    private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();

    @Override
    public void onHandshake(int node, long incarnation, byte[] hello) {
        events.add(new Hello(node, incarnation, new String(hello, StandardCharsets.UTF_8)));
    }

    @Override
    public void onMessage(int node, long incarnation, byte[] message) {
        events.add(new ReceivedMessage(node, incarnation, message));
    }

    @Override
    public void onSuspected(int node) {
        // ignored: fires whenever a connection closes, for any reason
    }

    @Override
    public void onLargeMessage(int node, long incarnation, OffHeapBytes message) {
        try (message) {
            onMessage(node, incarnation, message.toArray());
        }
    }

    @Override
    public void onNodeDown(int node, long incarnation) {
        events.add(new NodeDown(node, incarnation));
    }

    /** Waits for the next event, and fails if there is none or it has another type. */
    <T extends Event> T next(Class<T> type) throws InterruptedException {
        Event event = poll(15_000);
        assertThat(event).isInstanceOf(type);
        return type.cast(requireNonNull(event));
    }

    /** Returns the next event, or null after the timeout. */
    @Nullable Event poll(long timeoutMillis) throws InterruptedException {
        return events.poll(timeoutMillis, TimeUnit.MILLISECONDS);
    }
}
