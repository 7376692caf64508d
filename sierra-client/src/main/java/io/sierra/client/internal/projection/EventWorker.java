package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor.EventHandler;
import io.sierra.client.Recorded;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.request.Lookup;
import io.sierra.client.resp.StoredEvent;

/**
 * Calls an event handler for each event, concurrently across streams. Checkpoints are stored about
 * once a second, so some events are redelivered after a crash.
 */
public final class EventWorker<E> extends Worker<E> {
    private final ProcessorStore store;
    private final EventHandler<E> handler;

    public EventWorker(
            ProcessorStore store,
            Lanes lanes,
            EventDecoder<E> decoder,
            Selection selection,
            Lookup lookup,
            Retries retries,
            EventHandler<E> handler) {
        super(store, lanes, decoder, selection, lookup, retries);
        this.store = store;
        this.handler = handler;
    }

    @Override
    void onEvent(PartitionWork work, StoredEvent event) {
        lanes.add(event.stream(), new Attempt(work, event));
    }

    @Override
    Object laneOf(int partition, String stream) {
        return stream;
    }

    /** Handles one event, with retries. */
    private final class Attempt implements Lanes.Task {
        private final PartitionWork work;
        private final StoredEvent event;
        private final Failures failures = new Failures();

        private Attempt(PartitionWork work, StoredEvent event) {
            this.work = work;
            this.event = event;
        }

        @Override
        public long run() {
            if (!work.begin(event)) {
                failures.end(work);
                return Lanes.DONE;
            }
            failures.begin();
            try {
                if (!work.parked.contains(event.stream())
                        || !store.transact(changes -> parkBehind(work, event, changes))) {
                    handler.handle(read(event));
                    store.onHandled(event);
                    onSuccess();
                }
                work.finish(event);
                failures.end(work);
                return Lanes.DONE;
            } catch (Throwable e) { // includes errors such as NoClassDefFoundError
                return isTransient(e)
                        ? failures.onTransient(work, event, e)
                        : failures.on(work, event, e);
            } finally {
                work.end();
            }
        }
    }

    @Override
    void park(PartitionWork work, StoredEvent event, String reason) throws Exception {
        store.transact(changes -> {
            changes.park(ParkedEntries.of(event, reason));
            return true;
        });
        work.finish(event);
    }

    @Override
    void handleParked(PartitionWork work, ParkedEvents.Entry entry, Recorded<E> event)
            throws Exception {
        handler.handle(event);
        removeParked(entry);
    }
}
