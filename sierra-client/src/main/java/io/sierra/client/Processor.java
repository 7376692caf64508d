package io.sierra.client;

import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.projection.EventWorker;
import io.sierra.client.internal.projection.FileStore;
import io.sierra.client.internal.projection.Lanes;
import io.sierra.client.internal.projection.Leases;
import io.sierra.client.internal.projection.ProcessorStore;
import io.sierra.client.internal.projection.Registration;
import io.sierra.client.internal.projection.RunningProcessor;
import io.sierra.client.internal.projection.Selection;
import io.sierra.client.internal.projection.Share;
import io.sierra.client.internal.projection.SqlStore;
import io.sierra.client.internal.projection.SqlWorker;
import io.sierra.client.internal.projection.StreamStore;
import io.sierra.client.internal.projection.Worker;
import io.sierra.client.internal.projection.Worker.Retries;
import io.sierra.client.internal.request.Lookup;
import io.sierra.client.internal.sql.TimeLimit;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Builder of a processor: a named subscription that remembers its positions. Another version of the
 * same name begins anew, beside the old one. Each method returns another builder and leaves this
 * one unchanged.
 *
 * <p>An event whose handler fails is tried again and then parked, with all later events of its
 * stream. Those of other streams go on. {@link #parked} gives access to them.
 *
 * <p>Positions belong to a selection: the names and versions of the events, and the prefix. A
 * release leaves to another one the events that only this selects. What it finds passed over by an
 * earlier one are {@link MissedEvents}.
 */
public final class Processor<E> {
    private static final int MAX_NAME = 180;
    private static final int STREAMS_AT_A_TIME = 4;

    private final SierraClient client;
    private final Calls calls;
    private final EventTypes<E> types;
    private final String name;

    private String prefix = "";
    private Map<String, Integer> versions;
    private int parallel;
    private Share share;
    private @Nullable DataSource leases;
    private Duration timeLimit = TimeLimit.DEFAULT;
    private int isolation = Transactions.USUAL_ISOLATION;
    private MissedEvents missed = MissedEvents.FAIL;
    private Retries retries = new Retries(5, Duration.ofSeconds(1));

    /** Handles events within a transaction. */
    @FunctionalInterface
    public interface SqlHandler<E> {
        /**
         * Writes the result of events to the database. The caller commits the transaction.
         *
         * @param events of one partition, in their order
         */
        void handle(Connection transaction, List<Recorded<E>> events) throws Exception;
    }

    /** Handles single events. */
    @FunctionalInterface
    public interface EventHandler<E> {
        /** Handles an event, which may come again after a crash. */
        void handle(Recorded<E> event) throws Exception;
    }

    Processor(SierraClient client, Calls calls, EventTypes<E> types, String name, int version) {
        if (name.isBlank() || name.length() > MAX_NAME || version < 1) {
            throw new IllegalArgumentException(
                    "a processor needs a name of 1 to %d characters and a version of at least 1, but got \"%s\" and %d"
                            .formatted(MAX_NAME, name, version));
        }
        this.client = client;
        this.calls = calls;
        this.types = types;
        this.name = name + "-" + version;
        this.versions = types.versionsByName();
        this.share = Share.of(calls::partitions, 0, 1);
    }

    private Processor(Processor<E> other) {
        client = other.client;
        calls = other.calls;
        types = other.types;
        name = other.name;
        prefix = other.prefix;
        versions = other.versions;
        parallel = other.parallel;
        share = other.share;
        leases = other.leases;
        timeLimit = other.timeLimit;
        isolation = other.isolation;
        missed = other.missed;
        retries = other.retries;
    }

    private Processor<E> with(Consumer<Processor<E>> change) {
        Processor<E> copy = new Processor<>(this);
        change.accept(copy);
        return copy;
    }

    /** Selects streams by the beginning of their names. */
    public Processor<E> streamsWithPrefix(String newPrefix) {
        return with(copy -> copy.prefix = newPrefix);
    }

    /** Selects the events of one class, or of one sealed interface among the others. */
    public Processor<E> only(Class<? extends E> type) {
        Map<String, Integer> selected = new HashMap<>(types.versionsByName());
        if (selected.keySet().retainAll(types.namesOf(type)) && selected.isEmpty()) {
            throw new IllegalArgumentException(
                    type.getName() + " matches none of the event classes of this processor");
        }
        return with(copy -> copy.versions = selected);
    }

    /** Sets what becomes of events that an earlier release has passed over; an error by default. */
    public Processor<E> missedEvents(MissedEvents choice) {
        return with(copy -> copy.missed = choice);
    }

    /**
     * Sets how many streams {@code forEach} handles at a time, 4 by default, or how many
     * transactions {@code intoSql} runs at a time in each instance. By default that is one in all
     * instances together, so that a handler may read what it changes. Others fill a table faster.
     */
    public Processor<E> parallel(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("parallel must be at least 1, but got " + count);
        }
        return with(copy -> copy.parallel = count);
    }

    /**
     * Handles only a fixed share of the partitions, for instances that are numbered.
     *
     * @param index of this instance; the first is 0
     * @param of number of instances
     */
    public Processor<E> share(int index, int of) {
        if (index < 0 || index >= of) {
            throw new IllegalArgumentException(
                    "the instance index must be from 0 to the instance count minus 1, but got %d of %d"
                            .formatted(index, of));
        }
        return with(copy -> copy.share = Share.of(calls::partitions, index, of));
    }

    /**
     * Divides the partitions among the instances that run, through a table of this database. If one
     * dies, the others take over after about 8 seconds.
     */
    public Processor<E> shareBy(DataSource database) {
        return with(copy -> copy.leases = database);
    }

    /**
     * Sets how long a statement, or a pause between two, may take before the connection counts as
     * lost; 30 seconds by default. The time doubles for a transaction that needs more.
     */
    public Processor<E> timeLimit(Duration limit) {
        if (limit.compareTo(Duration.ofSeconds(1)) < 0 || limit.compareTo(TimeLimit.MAX) > 0) {
            throw new IllegalArgumentException(
                    "the time limit must be between 1 second and 1 hour, but got " + limit);
        }
        return with(copy -> copy.timeLimit = limit);
    }

    /**
     * Sets the isolation level of the transactions that {@code intoSql} hands to its handler; by
     * default connections keep theirs. Transactions that fail by it are repeated.
     *
     * @param level of {@link Connection}, {@code TRANSACTION_READ_COMMITTED} or a higher one
     */
    public Processor<E> isolation(int level) {
        if (level != Transactions.USUAL_ISOLATION
                && level != Connection.TRANSACTION_READ_COMMITTED
                && level != Connection.TRANSACTION_REPEATABLE_READ
                && level != Connection.TRANSACTION_SERIALIZABLE) {
            throw new IllegalArgumentException(
                    "the isolation level must be Connection.TRANSACTION_READ_COMMITTED or higher,"
                            + " but got "
                            + level);
        }
        return with(copy -> copy.isolation = level);
    }

    /** Sets how often an event is tried again; 5 times after 1, 2, 4, … seconds by default. */
    public Processor<E> retry(int times, Duration firstPause) {
        if (times < 0 || firstPause.isNegative()) {
            throw new IllegalArgumentException(
                    "the retry count and the retry pause must not be negative, but got %d and %s"
                            .formatted(times, firstPause));
        }
        return with(copy -> copy.retries = new Retries(times, firstPause));
    }

    /**
     * Starts to write the result of events to a database, exactly once: each batch is committed
     * together with the position after it, whatever fails. The database gets the tables {@code
     * sierra_positions}, {@code sierra_selections} and {@code sierra_parked}.
     */
    public Subscription intoSql(DataSource database, SqlHandler<E> handler) {
        return intoSql(new SqlStore(database, timeLimit, name).prepared(), handler);
    }

    /** The same in the transactions of a framework. It may end one after the {@link #timeLimit}. */
    public Subscription intoSql(Transactions transactions, SqlHandler<E> handler) {
        return intoSql(new SqlStore(transactions, timeLimit, name).prepared(), handler);
    }

    private Subscription intoSql(SqlStore store, SqlHandler<E> handler) {
        return start(
                store,
                new SqlWorker<>(
                        store,
                        lanes(1),
                        types.decoder(),
                        selection(),
                        new Lookup(calls),
                        retries,
                        handler,
                        /* isParallel= */ parallel > 1,
                        isolation));
    }

    /**
     * Starts to handle single events, each at least once: after a crash those of the last second or
     * so come again. Streams are handled side by side, and the events of each in their order.
     *
     * @param positions database for the same tables as {@link #intoSql} has
     */
    public Subscription forEach(DataSource positions, EventHandler<E> handler) {
        return forEach(new SqlStore(positions, timeLimit, name).prepared(), handler);
    }

    /**
     * The same without a database, for a single instance.
     *
     * @param positions folder for a file with positions and parked events
     */
    public Subscription forEach(Path positions, EventHandler<E> handler) {
        if (leases != null) {
            throw new IllegalArgumentException(
                    "multiple instances of a processor must store their checkpoints in a database,"
                            + " not in "
                            + positions);
        }
        return forEach(new FileStore(positions, name), handler);
    }

    /**
     * The same with positions in the event store, in the stream {@code
     * $processor-<name>-<version>}. After a crash the events of the last ten seconds come again.
     * Several instances share the work by {@link #share}.
     */
    public Subscription forEach(EventHandler<E> handler) {
        return forEach(inStream(), handler);
    }

    private StreamStore inStream() {
        return new StreamStore(
                client.store(EventTypes.raw()), client::trimming, name, StreamStore.SAVE_NANOS);
    }

    private Subscription forEach(ProcessorStore store, EventHandler<E> handler) {
        return start(
                store,
                new EventWorker<>(
                        store,
                        lanes(STREAMS_AT_A_TIME),
                        types.decoder(),
                        selection(),
                        new Lookup(calls),
                        retries,
                        handler));
    }

    private Lanes lanes(int normally) {
        return new Lanes(parallel > 0 ? parallel : normally, name);
    }

    private Selection selection() {
        return new Selection(prefix, versions);
    }

    private Subscription start(ProcessorStore store, Worker<E> worker) {
        RunningProcessor processor =
                new RunningProcessor(
                        client.home(),
                        new Registration(client.home(), store, name, selection(), missed),
                        leases == null
                                ? share
                                : new Leases(leases, timeLimit, name, calls::partitions).prepared(),
                        worker);
        boolean canRegister = !(store instanceof StreamStore) || calls.hasConnected();
        return new SubscriptionHandle(processor.begin(canRegister));
    }

    /** The events that could not be handled, if positions are in this database. */
    public ParkedEvents parked(DataSource positions) {
        return new ParkedEvents(new SqlStore(positions, timeLimit, name));
    }

    /** The events that could not be handled, if positions are in the event store. */
    public ParkedEvents parked() {
        return new ParkedEvents(inStream());
    }

    /** The events that could not be handled, if positions are in this folder. */
    public ParkedEvents parked(Path positions) {
        return new ParkedEvents(new FileStore(positions, name));
    }
}
