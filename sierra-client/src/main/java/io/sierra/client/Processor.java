package io.sierra.client;

import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.projection.CheckpointStore;
import io.sierra.client.internal.projection.DeadLetterQueue;
import io.sierra.client.internal.projection.DeletionPolicy;
import io.sierra.client.internal.projection.FileCheckpointStore;
import io.sierra.client.internal.projection.HistoryGapCheck;
import io.sierra.client.internal.projection.KeyedExecutor;
import io.sierra.client.internal.projection.LeasePartitionAssignor;
import io.sierra.client.internal.projection.PartitionAssignor;
import io.sierra.client.internal.projection.PerEventProcessorWorker;
import io.sierra.client.internal.projection.ProcessorRunner;
import io.sierra.client.internal.projection.ProcessorSelection;
import io.sierra.client.internal.projection.ProcessorWorker;
import io.sierra.client.internal.projection.ProcessorWorker.RetryPolicy;
import io.sierra.client.internal.projection.ProjectionReset;
import io.sierra.client.internal.projection.ReadModel;
import io.sierra.client.internal.projection.ReadModelTables;
import io.sierra.client.internal.projection.SelectionRegistrar;
import io.sierra.client.internal.projection.SqlBatchWorker;
import io.sierra.client.internal.projection.SqlCheckpointStore;
import io.sierra.client.internal.projection.StreamCheckpointStore;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.sql.AdaptiveTimeout;
import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.internal.sql.TableName;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A builder for a processor: a named subscription that stores its checkpoints. Use {@code intoSql}
 * for exactly-once projections and {@code forEach} for at-least-once reactions. Created by {@link
 * TypedEvents#processor}. Immutable: each option returns a new builder.
 *
 * <p>If the handler fails, the event is retried and then {@linkplain #parked() parked}, together
 * with all later events of its stream. Other streams continue.
 *
 * <p>Checkpoints apply to a selection of events: their names, their versions and the stream prefix.
 * During a rolling deployment, each release of the application waits at events that only the other
 * release can handle. Events that an earlier release skipped are {@link MissedEvents}.
 */
public final class Processor<E> {
    private static final int MAX_NAME = 180;
    private static final int DEFAULT_CONCURRENT_STREAMS = 4;

    private final SierraClient client;
    private final RetryingCommandSender dispatcher;
    private final EventTypes<E> types;
    private final String name;

    private StreamPrefixes prefixes = StreamPrefixes.ALL;
    private Map<String, Integer> versions;
    private int parallel;
    private @Nullable Order order;
    private List<TableName> tables = List.of();
    private @Nullable DeletionHandler onDeletion;
    private boolean startsFromNow;
    private @Nullable Instant allowedUntil;

    /** The number of fixed shares; 0 unless {@link #share} was called. */
    private int shareCount;

    private PartitionAssignor assignor;
    private @Nullable DataSource leases;
    private Duration timeLimit = AdaptiveTimeout.DEFAULT;
    private int isolation = Transactions.DEFAULT_ISOLATION;
    private MissedEvents missed = MissedEvents.FAIL;
    private RetryPolicy retries = new RetryPolicy(5, Duration.ofSeconds(1));

    /** An order that the application has stated. */
    private enum Order {
        TIME,
        PARTITION
    }

    /** Updates a read model inside a database transaction. */
    @FunctionalInterface
    public interface SqlHandler<E> {
        /**
         * Applies a batch of events to the database. The processor commits the transaction.
         *
         * @param events events in time order; with {@link #byPartition}, of one partition
         */
        void handle(Connection transaction, List<Recorded<E>> events) throws Exception;
    }

    /** Removes the copies of deleted events from a read model, inside a database transaction. */
    @FunctionalInterface
    public interface DeletionHandler {
        /** Applies one erasure or trim to the database. The processor commits the transaction. */
        void handle(Connection transaction, Deletion deletion) throws Exception;
    }

    /** Empties a read model inside a database transaction. */
    @FunctionalInterface
    public interface SqlCleaner {
        /** Deletes the rows that the projection wrote. May be called again after a conflict. */
        void clear(Connection transaction) throws Exception;
    }

    /** Handles one event at a time, with at-least-once delivery. */
    @FunctionalInterface
    public interface EventHandler<E> {
        /** Handles an event. Should be idempotent, because a crash can cause redelivery. */
        void handle(Recorded<E> event) throws Exception;
    }

    Processor(
            SierraClient client,
            RetryingCommandSender dispatcher,
            EventTypes<E> types,
            String name,
            int version) {
        if (name.isBlank() || name.length() > MAX_NAME || version < 1) {
            throw new IllegalArgumentException(
                    "a processor needs a name of 1 to %d characters and a version of at least 1, but got \"%s\" and %d"
                            .formatted(MAX_NAME, name, version));
        }
        this.client = client;
        this.dispatcher = dispatcher;
        this.types = types;
        this.name = name + "-" + version;
        this.versions = types.versionsByName();
        this.assignor = PartitionAssignor.of(dispatcher::partitions, 0, 1);
    }

    private Processor(Processor<E> other) {
        client = other.client;
        dispatcher = other.dispatcher;
        types = other.types;
        name = other.name;
        prefixes = other.prefixes;
        versions = other.versions;
        parallel = other.parallel;
        order = other.order;
        tables = other.tables;
        onDeletion = other.onDeletion;
        startsFromNow = other.startsFromNow;
        allowedUntil = other.allowedUntil;
        shareCount = other.shareCount;
        assignor = other.assignor;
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

    /** Selects the streams whose ids start with the prefix. */
    public Processor<E> streamsWithPrefix(String newPrefix) {
        return streamsWithPrefixes(newPrefix);
    }

    /** Selects the streams whose ids start with any of at most 32 prefixes. */
    public Processor<E> streamsWithPrefixes(String prefix, String... more) {
        return with(copy -> copy.prefixes = SubscriptionFilter.prefixesOf(prefix, more));
    }

    /** Selects the events of one class or nested sealed interface. */
    public Processor<E> only(Class<? extends E> type) {
        Map<String, Integer> selected = new HashMap<>(types.versionsByName());
        if (selected.keySet().retainAll(types.namesOf(type)) && selected.isEmpty()) {
            throw new IllegalArgumentException(
                    type.getName() + " matches none of the event classes of this processor");
        }
        return with(copy -> copy.versions = selected);
    }

    /**
     * Makes a new processor ignore the events that are stored before its first start. A processor
     * that has checkpoints resumes from them, so it also handles the events that were stored while
     * it was stopped. A new version of a processor counts as a new processor.
     */
    public Processor<E> startFromNow() {
        return with(copy -> copy.startsFromNow = true);
    }

    /**
     * Names the tables that only this projection changes, which {@code intoSql} requires. The
     * projection stops with a {@link ProjectionException} if a table is missing, was emptied by
     * other code, or has rows although the checkpoints are lost. The tables must be in one schema.
     *
     * @param table a name as in a SQL statement, such as {@code orders} or {@code tenant.orders}
     */
    public Processor<E> tables(String table, String... more) {
        List<TableName> names =
                Stream.concat(Stream.of(table), Stream.of(more)).map(TableName::parse).toList();
        return with(copy -> copy.tables = names);
    }

    /**
     * Accepts every gap, also future ones. The processor logs a warning and reports skipped events
     * in its state. By default, it stops with an {@link ExpiredEventsException}: a reaction if an
     * event that existed at its first start is no longer available, and a projection also if events
     * were deleted earlier.
     */
    public Processor<E> allowExpired() {
        return allowExpired(GapPolicy.FOREVER);
    }

    /**
     * Accepts the gaps of trims, erasures and losses up to a time, and no later ones. The {@link
     * ExpiredEventsException} names the time to pass.
     */
    public Processor<E> allowExpired(Instant until) {
        return with(copy -> copy.allowedUntil = Objects.requireNonNull(until));
    }

    /**
     * Makes {@code intoSql} pass each erasure and trim of the selected streams to a handler,
     * exactly once and after the deleted events. Erased events, and streams that were deleted
     * before the projection's start, then cause no {@link ExpiredEventsException}.
     */
    public Processor<E> onDeletion(DeletionHandler handler) {
        return with(copy -> copy.onDeletion = handler);
    }

    /** Sets how to treat events that an earlier release skipped. The default is to fail. */
    public Processor<E> missedEvents(MissedEvents policy) {
        return with(copy -> copy.missed = policy);
    }

    /**
     * Sets the concurrency of this instance. For {@code forEach}, this is the number of streams
     * handled at once, 4 by default. For {@code intoSql}, it is the number of concurrent
     * transactions. By default only one runs across all instances, so a handler can safely read the
     * rows it updates; a higher count fills tables faster. Implies {@link #byPartition}.
     */
    public Processor<E> parallel(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("parallel must be at least 1, but got " + count);
        }
        return with(copy -> copy.parallel = count);
    }

    /**
     * States the default order of {@code intoSql}, as {@link #shareBy} requires: the events of all
     * partitions are applied in time order, live and in a replay alike. A failing event holds back
     * all others until it is parked. One instance handles all partitions, and the others stand by.
     * Cannot be combined with {@link #parallel}, {@link #share} or {@code forEach}.
     */
    public Processor<E> inTimeOrder() {
        return with(copy -> copy.order = Order.TIME);
    }

    /**
     * Makes {@code intoSql} order the events only within each partition. A retry then delays only
     * its own partition, and instances can divide the partitions. Do not use this for a read model
     * that joins streams with different tags.
     */
    public Processor<E> byPartition() {
        return with(copy -> copy.order = Order.PARTITION);
    }

    /**
     * Assigns this instance a fixed share of the partitions, for statically numbered instances.
     * Implies {@link #byPartition}.
     *
     * @param index the number of this instance, starting at 0
     * @param of the total number of instances
     */
    public Processor<E> share(int index, int of) {
        if (index < 0 || index >= of) {
            throw new IllegalArgumentException(
                    "the instance index must be from 0 to the instance count minus 1, but got %d of %d"
                            .formatted(index, of));
        }
        return with(copy -> {
            copy.assignor = PartitionAssignor.of(dispatcher::partitions, index, of);
            copy.shareCount = of;
        });
    }

    /**
     * Balances the partitions among the running instances, using a lease table in this database. If
     * an instance dies, the others take over its partitions after about 8 seconds. A projection
     * must also call {@link #byPartition} or {@link #inTimeOrder}.
     */
    public Processor<E> shareBy(DataSource database) {
        return with(copy -> copy.leases = database);
    }

    /**
     * Sets the timeout for a SQL statement or an idle period within a transaction, after which the
     * connection is considered lost. The default is 30 seconds. A transaction that times out is
     * retried with twice the timeout.
     *
     * @param limit from 1 second to 1 hour
     */
    public Processor<E> timeLimit(Duration limit) {
        if (limit.compareTo(Duration.ofSeconds(1)) < 0
                || limit.compareTo(AdaptiveTimeout.MAX) > 0) {
            throw new IllegalArgumentException(
                    "the time limit must be between 1 second and 1 hour, but got " + limit);
        }
        return with(copy -> copy.timeLimit = limit);
    }

    /**
     * Sets the isolation level of {@code intoSql} transactions. The default is the level of the
     * connection. Serialization failures are retried.
     *
     * @param level {@link Connection#TRANSACTION_READ_COMMITTED} or a stricter level
     */
    public Processor<E> isolation(int level) {
        if (level != Transactions.DEFAULT_ISOLATION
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

    /**
     * Sets how often a failed event is retried before it is parked. The pause doubles after each
     * retry. The default is 5 retries with a first pause of 1 second.
     */
    public Processor<E> retry(int times, Duration firstPause) {
        if (times < 0 || firstPause.isNegative()) {
            throw new IllegalArgumentException(
                    "the retry count and the retry pause must not be negative, but got %d and %s"
                            .formatted(times, firstPause));
        }
        return with(copy -> copy.retries = new RetryPolicy(times, firstPause));
    }

    /**
     * Starts a projection that applies each event to a database exactly once: every batch is
     * committed in the same transaction as its checkpoint. Creates the tables {@code
     * sierra_positions}, {@code sierra_selections} and {@code sierra_parked} if they are missing.
     *
     * @throws IllegalArgumentException if {@link #tables} was not called
     */
    public Subscription intoSql(DataSource database, SqlHandler<E> handler) {
        return intoSql(new SqlCheckpointStore(database, timeLimit, name), database, handler);
    }

    /**
     * Like {@link #intoSql(DataSource, SqlHandler)}, but with transactions managed by a framework,
     * which may abort a transaction after the {@link #timeLimit}.
     */
    public Subscription intoSql(Transactions transactions, SqlHandler<E> handler) {
        return intoSql(
                new SqlCheckpointStore(transactions, timeLimit, name), transactions, handler);
    }

    private SqlCheckpointStore prepare(SqlCheckpointStore store, Object database) {
        return withTablePolicy(store, database).prepare(client.pollOf(database));
    }

    /**
     * Forbids creating tables that a running processor has used. With new tables, a running
     * reaction would repeat all events.
     */
    private SqlCheckpointStore withTablePolicy(SqlCheckpointStore store, Object database) {
        PollingQueryBatcher poll = client.pollOf(database);
        boolean areInUse =
                client.context().subscriptions().stream()
                        .anyMatch(task ->
                                task instanceof ProcessorRunner running
                                        && running.usesTablesOf(poll));
        return areInUse ? store.requiringTables() : store;
    }

    private Subscription intoSql(
            SqlCheckpointStore unprepared, Object database, SqlHandler<E> handler) {
        if (tables.isEmpty()) {
            throw new IllegalArgumentException(
                    "projection %s must name the tables that it changes: add tables(\"...\") before intoSql"
                            .formatted(name));
        }
        SqlBatchWorker.Mode mode = mode();
        SqlCheckpointStore store = prepare(unprepared, database);
        return start(
                store,
                new SqlBatchWorker<>(
                        store,
                        executor(1),
                        types.decoder(),
                        selection(),
                        new EventLookup(dispatcher),
                        retries,
                        new ReadModel<E>(
                                readModelTables(),
                                handler::handle,
                                deletions(),
                                onDeletion == null ? null : onDeletion::handle),
                        mode,
                        isolation),
                projectionGaps());
    }

    private ReadModelTables readModelTables() {
        return new ReadModelTables(name, tables, dispatcher::partitions, startsFromNow);
    }

    private DeletionPolicy deletions() {
        if (onDeletion != null) {
            return DeletionPolicy.HANDLE;
        }
        return projectionGaps().allowsAll() ? DeletionPolicy.IGNORE : DeletionPolicy.FAIL;
    }

    private GapPolicy projectionGaps() {
        return new GapPolicy(
                onDeletion == null ? GapPolicy.Needs.HISTORY : GapPolicy.Needs.STREAMS,
                allowedUntil);
    }

    /**
     * Rebuilds a projection in place. One transaction empties the read model, rewinds the
     * checkpoints and discards the parked events. Running instances then replay all events; see
     * {@link Subscription#hasCaughtUp}. An instance that has ended, for example with a {@link
     * DivergedException}, must be closed and started again.
     *
     * @throws ExpiredEventsException if the replay would stop at an expired or erased event. The
     *     read model is then unchanged
     * @throws ProjectionException if a table is missing, or the checkpoints belong to another
     *     schema
     * @throws IllegalStateException if the transaction fails, or the processor {@linkplain
     *     #startFromNow starts from now}
     */
    public void rebuild(DataSource database, SqlCleaner cleaner) {
        rebuild(new SqlCheckpointStore(database, timeLimit, name), database, cleaner);
    }

    /** Like {@link #rebuild(DataSource, SqlCleaner)}, but in a framework's transaction. */
    public void rebuild(Transactions transactions, SqlCleaner cleaner) {
        rebuild(new SqlCheckpointStore(transactions, timeLimit, name), transactions, cleaner);
    }

    private void rebuild(SqlCheckpointStore store, Object database, SqlCleaner cleaner) {
        if (startsFromNow) {
            throw new IllegalStateException(
                    "cannot rebuild %s: it starts from now, but a rebuild replays all events. To replay them, call rebuild on a processor without startFromNow()"
                            .formatted(name));
        }
        try {
            new ProjectionReset(
                            withTablePolicy(store, database),
                            selection(),
                            tables.isEmpty() ? null : readModelTables())
                    .run(
                            new HistoryGapCheck(dispatcher, name, deletions(), projectionGaps()),
                            dispatcher.await(client.context().serverMillis()),
                            cleaner::clear);
        } catch (ExpiredEventsException | ProjectionException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException("cannot rebuild " + name + ": " + e, e);
        } finally { // a transaction that failed may have committed
            for (SubscriptionTask task : client.context().subscriptions()) {
                if (task instanceof ProcessorRunner running && running.name().equals(name)) {
                    running.onReset();
                }
            }
        }
    }

    private SqlBatchWorker.Mode mode() {
        boolean isByPartition =
                order == null ? parallel > 0 || shareCount > 0 : order == Order.PARTITION;
        if (order == null && !isByPartition && leases != null) {
            throw new IllegalArgumentException(
                    "projection %s calls shareBy, and must state its order: add byPartition() to divide the partitions among the instances, or inTimeOrder() to let one instance apply all events in time order"
                            .formatted(name));
        }
        if (isByPartition) {
            return parallel > 1 ? SqlBatchWorker.Mode.PARALLEL : SqlBatchWorker.Mode.SERIAL;
        }
        if (parallel > 1 || shareCount > 1) {
            throw new IllegalArgumentException(
                    "time order needs one transaction at a time for all partitions, but got parallel %d and %d shares"
                            .formatted(Math.max(1, parallel), Math.max(1, shareCount)));
        }
        return SqlBatchWorker.Mode.TIME_ORDER;
    }

    /**
     * Starts handling each event at least once. After a crash, the events of about the last second
     * are redelivered. Streams are handled concurrently, and the events of each stream in order.
     *
     * @param positions the database for checkpoints, with the same tables as for {@code intoSql}
     */
    public Subscription forEach(DataSource positions, EventHandler<E> handler) {
        return forEach(
                prepare(new SqlCheckpointStore(positions, timeLimit, name), positions), handler);
    }

    /**
     * Like {@link #forEach(DataSource, EventHandler)}, but for a single instance without a
     * database.
     *
     * @param positions the directory for the file with checkpoints and parked events
     */
    public Subscription forEach(Path positions, EventHandler<E> handler) {
        if (leases != null) {
            throw new IllegalArgumentException(
                    "multiple instances of a processor must store their checkpoints in a database,"
                            + " not in "
                            + positions);
        }
        return forEach(new FileCheckpointStore(positions, name), handler);
    }

    /**
     * Like {@link #forEach(DataSource, EventHandler)}, but stores checkpoints in the stream {@code
     * $processor-<name>-<version>}. After a crash, the events of the last ten seconds are
     * redelivered. Use {@link #share} to run several instances.
     */
    public Subscription forEach(EventHandler<E> handler) {
        return forEach(streamStore(), handler);
    }

    private StreamCheckpointStore streamStore() {
        return new StreamCheckpointStore(
                client.checkpointStreams(), name, StreamCheckpointStore.SAVE_NANOS);
    }

    private Subscription forEach(CheckpointStore store, EventHandler<E> handler) {
        if (onDeletion != null) {
            throw new IllegalArgumentException(
                    "onDeletion needs intoSql; forEach is not affected by erased events");
        }
        if (order == Order.TIME) {
            throw new IllegalArgumentException(
                    "time order needs intoSql, because forEach handles streams independently");
        }
        return start(
                store,
                new PerEventProcessorWorker<>(
                        store,
                        executor(DEFAULT_CONCURRENT_STREAMS),
                        types.decoder(),
                        selection(),
                        new EventLookup(dispatcher),
                        retries,
                        handler::handle),
                new GapPolicy(GapPolicy.Needs.EVENTS, allowedUntil));
    }

    private KeyedExecutor executor(int defaultCount) {
        return new KeyedExecutor(parallel > 0 ? parallel : defaultCount, name);
    }

    private ProcessorSelection selection() {
        return new ProcessorSelection(prefixes, versions);
    }

    private Subscription start(CheckpointStore store, ProcessorWorker<E> worker, GapPolicy gaps) {
        ProcessorRunner processor =
                new ProcessorRunner(
                        client.context(),
                        new SelectionRegistrar(
                                client.context(),
                                store,
                                name,
                                selection(),
                                missed,
                                startsFromNow,
                                divergenceAdvice(store, worker)),
                        leases == null ? assignor : leaseAssignor(leases, worker.isInTimeOrder()),
                        worker,
                        gaps);
        boolean canRegister =
                startsFromNow
                        || !(store instanceof StreamCheckpointStore)
                        || dispatcher.hasConnected();
        return new SubscriptionHandle(processor.begin(canRegister));
    }

    private PartitionAssignor leaseAssignor(DataSource database, boolean isInTimeOrder) {
        SqlDatabase table = new SqlDatabase(database, timeLimit, SqlDatabase.Table.SIERRA_LEASES);
        table.prepare();
        return new LeasePartitionAssignor(
                table, client.pollOf(database), name, dispatcher::partitions, isInTimeOrder);
    }

    /** Returns how to recover after the store was restored or replaced. */
    private String divergenceAdvice(CheckpointStore store, ProcessorWorker<E> worker) {
        if (store instanceof StreamCheckpointStore) {
            return "Restart the application to resume from the checkpoints in that store";
        }
        if (worker instanceof PerEventProcessorWorker) {
            return "Increase the version of the processor. The new version repeats the side effects"
                    + " of all events, unless it starts from now";
        }
        return "Increase the version of the processor to replay all events into an empty read"
                + " model, or rebuild the projection in place";
    }

    /** Returns the parked events of a processor that keeps its checkpoints in this database. */
    public ParkedEvents parked(DataSource positions) {
        return parkedIn(new SqlCheckpointStore(positions, timeLimit, name).assumingTables());
    }

    /** Returns the parked events of a processor that keeps its checkpoints in the event store. */
    public ParkedEvents parked() {
        return parkedIn(streamStore());
    }

    /** Returns the parked events of a processor that keeps its checkpoints in this directory. */
    public ParkedEvents parked(Path positions) {
        return parkedIn(new FileCheckpointStore(positions, name));
    }

    private static ParkedEvents parkedIn(CheckpointStore store) {
        DeadLetterQueue queue = new DeadLetterQueue(store);
        return new ParkedEvents(
                queue::list,
                stream -> queue.retry(stream, /* skipFirst= */ false),
                stream -> queue.retry(stream, /* skipFirst= */ true));
    }
}
