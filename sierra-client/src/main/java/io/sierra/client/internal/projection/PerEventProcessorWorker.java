package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.Recorded;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;

/**
 * Calls an event handler for each event, concurrently across streams. Checkpoints are stored about
 * once a second, so some events are redelivered after a crash.
 */
public final class PerEventProcessorWorker<E> extends ProcessorWorker<E> {
    private final CheckpointStore store;

    /** The application's handler of one event. */
    public interface Handler<E> {
        void handle(Recorded<E> event) throws Exception;
    }

    private final Handler<E> handler;

    public PerEventProcessorWorker(
            CheckpointStore store,
            KeyedExecutor executor,
            EventDecoder<E> decoder,
            ProcessorSelection selection,
            EventLookup lookup,
            RetryPolicy retries,
            Handler<E> handler) {
        super(store, executor, decoder, selection, lookup, retries);
        this.store = store;
        this.handler = handler;
    }

    @Override
    void onEvent(PartitionQueue queue, StoredEvent event) {
        executor.add(event.stream(), new HandleTask(queue, event));
    }

    @Override
    Object executorKeyOf(int partition, String stream) {
        return stream;
    }

    /** Handles one event, with retries. */
    private final class HandleTask implements KeyedExecutor.Task {
        private final PartitionQueue queue;
        private final StoredEvent event;
        private final FailureTracker failures = new FailureTracker();

        private HandleTask(PartitionQueue queue, StoredEvent event) {
            this.queue = queue;
            this.event = event;
        }

        @Override
        public long run() {
            if (!queue.begin(event)) {
                failures.end(queue);
                return KeyedExecutor.DONE;
            }
            failures.begin();
            try {
                if (!queue.parked.contains(event.stream())
                        || !store.transact(
                                changes -> parkIfStreamIsParked(queue, event, changes))) {
                    handler.handle(read(event));
                    onSuccess();
                }
                store.onHandled(event);
                queue.finish(event);
                failures.end(queue);
                return KeyedExecutor.DONE;
            } catch (Throwable e) { // includes errors such as NoClassDefFoundError
                return isTransient(e)
                        ? failures.onTransient(queue, event, e)
                        : failures.onFailure(queue, event, e);
            } finally {
                queue.end();
            }
        }
    }

    @Override
    void park(PartitionQueue queue, StoredEvent event, String reason) throws Exception {
        store.transact(changes -> {
            changes.park(DeadLetterFactory.of(event, reason));
            return true;
        });
        store.onHandled(event);
        queue.finish(event);
    }

    @Override
    void handleParked(PartitionQueue queue, ParkedEvents.Entry entry, StoredEvent event)
            throws Exception {
        handler.handle(read(event));
        removeParked(entry);
    }
}
