package io.sierra.client.test.simulation;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Processor;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedDatabase;
import io.sierra.client.test.runtime.SimulatedProcess;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** One process of the application, with its own client and clock. */
final class Instance {
    final Release release;
    final Setup setup;
    final SimulatedProcess process = new SimulatedProcess(Scheduler.random().nextLong());
    final long startNanos = Scheduler.nowNanos();
    final InstanceChecks checks;

    /** The processor under test; null while the instance starts. */
    @Nullable Subscription processor;

    /** A second processor, if any, which shares the client's connections and polls. */
    @Nullable Subscription neighbor;

    boolean isClosing;
    boolean hasExited;

    private final Environment environment;
    private final int slot;
    private final DataSource database;
    private @Nullable SierraClient client;

    Instance(Environment environment, Setup setup, Release release, int slot) {
        this.environment = environment;
        this.setup = setup;
        this.release = release;
        this.slot = slot;
        database = environment.database.source();
        checks = new InstanceChecks(environment, this);
        process.latencyMillis = Choices.oneOf(List.of(0, 1, 20));
        process.log =
                (level, message) -> {
                    trace(level + " " + message);
                    environment.model.onLogged(message);
                    checks.onLogged(level, message);
                };
        process.start(this::run);
    }

    private void run() {
        trace("starts");
        SierraClient opened = SierraClient.builder().nodes(environment.address).lazy().connect();
        client = opened;
        Subscription started = start(configure(release.processor(opened, Release.PROCESSOR)));
        if (setup.sharing() == Setup.Sharing.LEASES && Choices.oneIn(3)) {
            neighbor =
                    Release.OLD
                            .processor(opened, "neighbor")
                            .tables("neighbors")
                            .byPartition()
                            .allowExpired()
                            .shareBy(database)
                            .intoSql(database, (_, _) -> {});
        }
        processor = started;
        Scheduler.await(() -> isClosing);
        trace("closes");
        checks.beforeClose(started);
        opened.close();
        environment.observer.start(() -> {
            exit();
            checks.afterClose();
        });
    }

    private <E> Processor<E> configure(Processor<E> plain) {
        Processor<E> strict =
                (setup.failsOnExpired() ? plain : plain.allowExpired())
                        .tables("effects")
                        .missedEvents(setup.missed());
        return switch (setup.sharing()) {
            case NONE -> strict;
            case LEASES -> strict.shareBy(database);
            case FIXED -> strict.share(slot, setup.instances());
        };
    }

    private <E extends Release.Event> Subscription start(Processor<E> builder) {
        Handlers<E> handlers = new Handlers<>(environment, this);
        return switch (setup.kind()) {
            case FILE_REACTION -> builder.forEach(environment.folder, handlers::react);
            case STREAM_REACTION -> builder.forEach(handlers::react);
            case SQL_REACTION -> builder.forEach(database, handlers::react);
            case SERIAL_PROJECTION -> builder.byPartition().intoSql(database, handlers::project);
            case PARALLEL_PROJECTION -> builder.parallel(3).intoSql(database, handlers::project);
            case TIME_ORDER_PROJECTION ->
                    builder.inTimeOrder().intoSql(database, handlers::project);
        };
    }

    /** Starts a thread that checks the results of {@code hasCaughtUp} and {@code awaitPast}. */
    void probe() {
        Subscription started = processor;
        if (started != null) {
            process.start(() -> checks.probe(started));
        }
    }

    /** Starts a thread that rebuilds the projection. */
    void rebuild() {
        SierraClient opened = client;
        if (opened != null) {
            process.start(() -> rebuild(opened));
        }
    }

    private void rebuild(SierraClient opened) {
        long[] commitNanos = {0};
        try {
            configure(release.processor(opened, Release.PROCESSOR))
                    .rebuild(
                            database,
                            transaction -> {
                                SqlDatabase.update(transaction, "DELETE FROM effects");
                                SimulatedDatabase.onCommit(
                                        transaction,
                                        () -> {
                                            trace("rebuilds");
                                            commitNanos[0] = Scheduler.nowNanos();
                                            environment.model.onRebuilt();
                                        });
                            });
        } catch (IllegalStateException | ExpiredEventsException e) {
            trace(e.toString());
        }
        checks.onRebuilt(commitNanos[0]);
        probe();
    }

    /** Ends the process at once. */
    void exit() throws SQLException {
        trace("exits");
        hasExited = true;
        process.crash();
        environment.database.disconnect(process);
    }

    void trace(String step) {
        environment.trace(this + " " + step);
    }

    @Override
    public String toString() {
        return "instance " + slot + " (" + release + ")";
    }
}
