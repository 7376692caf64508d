package io.sierra.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.Recorded;
import io.sierra.client.Subscription;
import io.sierra.client.Transactions;
import io.sierra.spring.SierraProperties.Processing;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Starts a client {@link Processor} for each annotated handler method. */
final class ProcessorFactory {
    private final BeanFactory beans;
    private final TypedEventsBeanFactory typed;
    private final Processing settings;

    /** A running processor. {@code rebuild} is null unless it has an {@link OnRebuild} method. */
    record StartedProcessor(
            Subscription subscription, ParkedEvents parked, @Nullable Runnable rebuild) {}

    /** Receives the subscription of each processor that is started. */
    interface Listener extends Consumer<Subscription> {}

    /**
     * The events that a processor delivers together, and that share a span: a projection's batch,
     * or one event of a reaction.
     *
     * @param shared holds the span from the first handler call to the last
     */
    record Delivery(
            HandlerMethod handler, List<Recorded<Object>> events, Observation.Context shared) {}

    /** The Micrometer observation context of one handler call. */
    static final class HandlerCallContext extends Observation.Context {
        final Delivery delivery;

        /** True if no other call of the delivery follows. */
        final boolean isLast;

        private HandlerCallContext(Delivery delivery, boolean isLast) {
            this.delivery = delivery;
            this.isLast = isLast;
        }
    }

    ProcessorFactory(BeanFactory beans, TypedEventsBeanFactory typed, Processing settings) {
        this.beans = beans;
        this.typed = typed;
        this.settings = settings;
    }

    StartedProcessor start(HandlerMethod handler) {
        StartedProcessor started;
        try {
            started = start(handler, describe(handler));
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new SierraSetupException(
                    handler + " cannot start: " + e.getMessage(),
                    "Check the annotation, sierra.processors and the database");
        }
        Subscription subscription = started.subscription();
        beans.getBeanProvider(Listener.class)
                .ifAvailable(listener -> listener.accept(subscription));
        return started;
    }

    private Processor<Object> describe(HandlerMethod handler) {
        return typed.including(handler.eventType)
                .processor(handler.name(), handler.attributes.getNumber("version"))
                .only(handler.eventType)
                .streamsWithPrefix(handler.streams)
                .parallel(handler.attributes.getNumber("parallel"))
                .missedEvents(handler.attributes.getEnum("missedEvents"))
                .retry(settings.retries(), settings.retryPause())
                .isolation(handler.target.transaction.getIsolationLevel())
                .timeLimit(settings.timeLimit());
    }

    private StartedProcessor start(HandlerMethod handler, Processor<Object> processor) {
        ObservationRegistry registry =
                beans.getBeanProvider(ObservationRegistry.class)
                        .getIfUnique(() -> ObservationRegistry.NOOP);
        Processor.EventHandler<Object> single = event -> handle(handler, List.of(event), registry);
        if (handler.attributes.getBoolean("allowExpired")) {
            processor = processor.allowExpired();
        } else if (handler.allowedUntil != null) {
            processor = processor.allowExpired(handler.allowedUntil);
        }
        if (!handler.isProjection && handler.attributes.getBoolean("startFromNow")) {
            processor = processor.startFromNow();
        }
        if (!handler.isProjection && settings.reactionsWithoutDatabase()) {
            return new StartedProcessor(
                    processor.forEach(single), processor.parked(), /* rebuild= */ null);
        }
        DataSource database =
                uniqueBean(
                        DataSource.class,
                        handler,
                        handler.isProjection
                                ? ""
                                : ". A single instance can run without a database: set"
                                        + " sierra.processors.reactions-without-database=true");
        Processor<Object> shared = processor.shareBy(database);
        if (!handler.isProjection) {
            return new StartedProcessor(
                    shared.forEach(database, single), shared.parked(database), /* rebuild= */ null);
        }
        Transactions transactions =
                beans.getBeanProvider(Transactions.class)
                        .getIfAvailable(() ->
                                new SpringTransactions(
                                        database,
                                        uniqueBean(PlatformTransactionManager.class, handler, "")));
        Processor<Object> projection = asProjection(handler, shared);
        BeanMethod cleaner = handler.cleaner;
        return new StartedProcessor(
                projection.intoSql(
                        transactions,
                        (connection, events) -> {
                            publishIsolation(handler.target.transaction.getIsolationLevel());
                            handle(handler, events, registry);
                        }),
                projection.parked(database),
                cleaner == null
                        ? null
                        : () ->
                                projection.rebuild(
                                        transactions,
                                        connection -> {
                                            cleaner.invoke();
                                            PersistenceContexts.flushAndClear();
                                        }));
    }

    /** Adds the options that only a projection has. */
    private static Processor<Object> asProjection(
            HandlerMethod handler, Processor<Object> processor) {
        List<String> tables = handler.tables;
        Processor<Object> named =
                processor.tables(tables.get(0), tables.stream().skip(1).toArray(String[]::new));
        Processor<Object> ordered =
                isInTimeOrder(handler) ? named.inTimeOrder() : named.byPartition();
        BeanMethod onDeletion = handler.onDeletion;
        if (onDeletion == null) {
            return ordered;
        }
        return ordered.onDeletion((connection, deletion) -> {
            publishIsolation(handler.target.transaction.getIsolationLevel());
            onDeletion.invoke(deletion);
            PersistenceContexts.flushAndClear();
        });
    }

    private static boolean isInTimeOrder(HandlerMethod handler) {
        int parallel = handler.attributes.getNumber("parallel");
        return handler.attributes.getBoolean("inTimeOrder")
                || (parallel == 1 && !handler.attributes.getBoolean("byPartition"));
    }

    /**
     * Tells Spring the isolation level, which the processor may have set with a statement. A
     * transaction manager can require that the level of a joining method matches.
     */
    private static void publishIsolation(int level) {
        if (level != Transactions.DEFAULT_ISOLATION
                && TransactionSynchronizationManager.isActualTransactionActive()) {
            TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(level);
        }
    }

    private <T> T uniqueBean(Class<T> type, HandlerMethod handler, String alternative) {
        return beans.getBeanProvider(type)
                .getIfUnique(() -> {
                    throw new SierraSetupException(
                            "%s stores its checkpoints in a database and requires exactly one %s bean"
                                    .formatted(handler, type.getSimpleName()),
                            "Add spring-boot-starter-jdbc or -data-jpa and a driver, or mark one"
                                    + " bean as @Primary"
                                    + alternative);
                });
    }

    private static void handle(
            HandlerMethod handler, List<Recorded<Object>> events, ObservationRegistry registry)
            throws Exception {
        Delivery delivery = new Delivery(handler, events, new Observation.Context());
        int step = handler.takesBatch ? events.size() : 1;
        for (int first = 0; first < events.size(); first += step) {
            List<Recorded<Object>> part = events.subList(first, first + step);
            boolean isLast = first + step == events.size();
            Observation.createNotStarted(
                            "sierra.handler",
                            () -> new HandlerCallContext(delivery, isLast),
                            registry)
                    .contextualName(handler.name())
                    .lowCardinalityKeyValue("processor", handler.processorName())
                    .observeChecked(() -> {
                        handler.call(part);
                        if (handler.isProjection) {
                            PersistenceContexts.flushAndClear();
                        }
                    });
        }
    }
}
