package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.ConflictException;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraException;
import io.sierra.client.Transaction;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.StreamTrimmer;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.ProcessorStateKeys;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a processor's state in the last event of the stream {@code $processor-<name>}. Checkpoints
 * are buffered for ten seconds, so a crash redelivers the events of that period. All other changes
 * are stored immediately.
 *
 * <p>Exception messages are not stored, because they may contain personal data and events persist.
 */
public final class StreamCheckpointStore implements CheckpointStore {
    static final String PREFIX = SystemStreamKind.PROCESSOR.id();
    private static final String GROUP_PREFIX = SystemStreamKind.GROUP_PREFIX;
    private static final String NAME = SystemStreamKind.Names.PROCESSOR_CHANGED;
    public static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The number of skipped events that justifies storing a checkpoint. */
    private static final long MIN_SKIPPED_EVENTS = 1000;

    /** How long the state is cached. Other instances and operators also change it. */
    private static final long CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int ATTEMPTS = 100;

    /** The server rewinds the checkpoints soon after their partition has become available. */
    private static final int REWIND_CHECKS = 10;

    private static final long REWIND_CHECK_MILLIS = 200;

    /** The number of old states that are trimmed at once, about five minutes' worth under load. */
    private static final int TRIM_BATCH = 32;

    /** The client's operations on the streams that hold checkpoints. */
    public interface StreamAccess {
        /** Returns the stream's last events, newest first. */
        List<Recorded<RawEvent>> readLast(String stream, int count);

        /** Appends an event and returns its version. */
        long append(String stream, ExpectedVersion expected, RawEvent event);

        StreamTrimmer trimmer(String stream);

        EventLookup lookup();
    }

    private final StreamAccess streams;
    private final String stream;
    private final long saveNanos;

    /** The sequence of the last handled event, by partition. */
    private final Map<Integer, Long> handled = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Map<String, String> unsaved = new HashMap<>();
    private Properties properties = new Properties();
    private Map<Integer, Long> storedPositions = Map.of();

    /** True if the next transaction must store the state even if nothing changed. */
    private boolean isUrgent;

    private long version = -1;
    private @Nullable UUID lastReadId;
    private long readNanos;
    private long savedNanos = System.nanoTime();

    /** Creates a store that buffers checkpoints for {@code saveNanos}. */
    public StreamCheckpointStore(StreamAccess streams, String processor, long saveNanos) {
        this.streams = streams;
        this.stream = PREFIX + processor;
        this.saveNanos = saveNanos;
        this.readNanos = System.nanoTime() - CACHE_NANOS;
    }

    /** Runs one transaction at a time, on the caller's thread. */
    @Override
    public synchronized <T> T transact(Transaction<T> transaction) throws Exception {
        for (int attempt = 1; ; attempt++) {
            if (System.nanoTime() - readNanos >= CACHE_NANOS) {
                read();
            }
            Properties next = new Properties();
            next.putAll(properties);
            T result = transaction.run(new CheckpointPropertiesEditor(next));
            boolean isDue = System.nanoTime() - savedNanos >= saveNanos && isWorthStoring(next);
            if (!isUrgent && !isDue && hasOnlyMoved(next)) {
                next.forEach((key, value) -> {
                    if (!value.equals(properties.put(key, value))) {
                        unsaved.put((String) key, (String) value);
                    }
                });
                return result;
            }
            try {
                save(next);
                return result;
            } catch (ConflictException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
                readNanos -= CACHE_NANOS; // another instance wrote first: reload and retry
            }
        }
    }

    /** Returns true if {@code next} differs at most in anchors and existing positions. */
    private boolean hasOnlyMoved(Properties next) {
        return next.keySet().containsAll(properties.keySet())
                && next.stringPropertyNames().stream()
                        .allMatch(key ->
                                key.startsWith(ProcessorStateKeys.ANCHOR)
                                        || (key.startsWith(ProcessorStateKeys.POSITION)
                                                && properties.containsKey(key))
                                        || next.getProperty(key)
                                                .equals(properties.getProperty(key)));
    }

    /**
     * Returns true if a checkpoint has passed a handled event or many skipped events. Each stored
     * state is itself an event, so storing after any progress would loop forever.
     */
    private boolean isWorthStoring(Properties next) {
        long passed = 0;
        for (Map.Entry<Integer, Long> position :
                new CheckpointPropertiesEditor(next).positions().entrySet()) {
            long stored = storedPositions.getOrDefault(position.getKey(), 0L);
            if (position.getValue() > stored
                    && handled.getOrDefault(position.getKey(), -1L) >= stored) {
                return true;
            }
            passed += position.getValue() - stored;
        }
        return passed >= MIN_SKIPPED_EVENTS;
    }

    @Override
    public void onHandled(StoredEvent event) {
        if (!event.stream().startsWith(PREFIX) && !event.stream().startsWith(GROUP_PREFIX)) {
            handled.merge(event.partition(), event.sequence(), Math::max);
        }
    }

    @Override
    public boolean awaitRewind(String reset) throws InterruptedException {
        for (int i = 0; i < REWIND_CHECKS; i++) {
            for (Recorded<RawEvent> state : streams.readLast(stream, 2)) {
                if (!reset.startsWith(rewindsIn(state))) {
                    return true;
                }
            }
            Thread.sleep(REWIND_CHECK_MILLIS);
        }
        return false;
    }

    private static CheckpointPropertiesEditor parse(RawEvent state) {
        Properties parsed = new Properties();
        try {
            parsed.load(new StringReader(new String(state.payload(), UTF_8)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new CheckpointPropertiesEditor(parsed);
    }

    /** Returns the list of rewinds that the server has applied to a state. The list only grows. */
    private static String rewindsIn(Recorded<RawEvent> state) {
        return parse(state.event()).note(ProjectionReset.NOTE);
    }

    /** Loads the latest state, and reapplies the buffered checkpoints on top of it. */
    private void read() throws Exception {
        for (Recorded<RawEvent> last : streams.readLast(stream, 1)) {
            if (!last.id().equals(lastReadId)) {
                load(last);
                lastReadId = last.id();
            }
        }
        properties.putAll(unsaved);
        readNanos = System.nanoTime();
    }

    /**
     * Returns the rewound state that {@code last} has overwritten, or else {@code last}. A rewind
     * can reuse the version of a lost state, which a waiting append still expects.
     */
    private Recorded<RawEvent> currentState(Recorded<RawEvent> last) {
        String rewinds = rewindsIn(last);
        return streams.readLast(stream, 2).stream()
                .filter(state ->
                        state.version() < last.version() && !rewinds.startsWith(rewindsIn(state)))
                .findFirst()
                .orElse(last);
    }

    private void load(Recorded<RawEvent> last) {
        Recorded<RawEvent> current = currentState(last);
        if (!new CheckpointPropertiesEditor(properties)
                .note(ProjectionReset.NOTE)
                .startsWith(rewindsIn(current))) {
            unsaved.clear();
            version = -1; // the loss may have lowered the stream's version
        }
        if (last.version() > version) {
            if (last.event().name().equals(StoredEvent.ERASED_NAME)) {
                throw new IllegalStateException(
                        "the checkpoints in stream %s were erased: increase the version of the processor to replay all events"
                                .formatted(stream));
            }
            CheckpointPropertiesEditor loaded = parse(current.event());
            SelectionRegistry before = new CheckpointPropertiesEditor(properties).selections();
            SelectionRegistry after = loaded.selections();
            Map<Integer, Long> latest = loaded.positions();
            for (int partition : storedPositions.keySet()) {
                limitBuffered(partition, latest.getOrDefault(partition, -1L), before, after);
            }
            properties = loaded.properties();
            version = last.version();
            storedPositions = latest;
        }
    }

    /**
     * Discards a buffered checkpoint that another instance has passed, or after a rewind. If the
     * selections have changed, lowers the checkpoint to the first newly selected event.
     */
    private void limitBuffered(
            int partition, long stored, SelectionRegistry before, SelectionRegistry after) {
        String key = ProcessorStateKeys.POSITION + partition;
        long buffered = Long.parseLong(unsaved.getOrDefault(key, Long.toString(stored)));
        long valid = buffered;
        if (stored >= 0 && !before.equals(after)) {
            try {
                valid = after.firstAdded(before, streams.lookup(), partition, stored, buffered);
            } catch (RefusedException e) {
                valid = stored; // the user may not scan partitions
            }
        }
        if (stored < storedPositions.getOrDefault(partition, 0L) || valid < stored) {
            unsaved.remove(key);
            unsaved.remove(ProcessorStateKeys.ANCHOR + partition);
        } else if (valid < buffered) {
            unsaved.put(key, Long.toString(valid));
            unsaved.remove(ProcessorStateKeys.ANCHOR + partition);
        }
    }

    private void save(Properties next) throws Exception {
        CheckpointPropertiesEditor lines = new CheckpointPropertiesEditor(next);
        lines.parked().forEach(entry -> lines.park(DeadLetterFactory.redacted(entry)));
        StringWriter text = new StringWriter();
        next.store(text, /* comments= */ null);
        ExpectedVersion expected =
                version < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(version);
        RawEvent state = new RawEvent(NAME, text.toString().getBytes(UTF_8));
        version = streams.append(stream, expected, state);
        streams.trimmer(stream).trimSuperseded(version, TRIM_BATCH);
        properties = next;
        storedPositions = lines.positions();
        unsaved.clear();
        isUrgent = false;
        savedNanos = System.nanoTime();
    }

    @Override
    public synchronized void flush() throws Exception {
        if (!unsaved.isEmpty()) {
            isUrgent = true;
            var unused = transact(Operations::positions);
        }
        readNanos = System.nanoTime() - CACHE_NANOS;
    }

    /**
     * Returns the last version of a stream that may be erased. For a processor's stream, stores the
     * state once more, so that all earlier events can be erased.
     */
    public static long lastErasableVersion(StreamAccess streams, String stream) {
        if (!stream.startsWith(PREFIX)) {
            return Long.MAX_VALUE;
        }
        StreamCheckpointStore store =
                new StreamCheckpointStore(streams, stream.substring(PREFIX.length()), SAVE_NANOS);
        return streams.readLast(stream, 1).stream()
                        .anyMatch(last -> last.event().name().equals(NAME))
                ? store.renew() - 1
                : Long.MAX_VALUE;
    }

    /** Rewrites the state and returns its stream version. The caller must own this instance. */
    private long renew() {
        isUrgent = true;
        try {
            var unused = transact(Operations::positions);
            return version;
        } catch (SierraException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
