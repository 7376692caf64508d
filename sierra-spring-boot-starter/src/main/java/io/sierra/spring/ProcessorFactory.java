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
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.PlatformTransactionManager;

/** Makes processors of the client that call annotated methods. */
final class ProcessorFactory {
    private final BeanFactory beans;
    private final EventStores stores;
    private final Processing settings;

    record Started(Subscription subscription, ParkedEvents parked) {}

    /** Hears of each processor that has started. */
    interface Listener extends Consumer<Subscription> {}

    /** The observation of one call of a method. */
    static final class Call extends Observation.Context {
        final List<Recorded<Object>> events;

        private Call(List<Recorded<Object>> events) {
            this.events = events;
        }
    }

    ProcessorFactory(BeanFactory beans, EventStores stores, Processing settings) {
        this.beans = beans;
        this.stores = stores;
        this.settings = settings;
    }

    Started start(HandlerMethod handler) {
        Started started;
        try {
            started = start(handler, describe(handler));
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new SierraSetupException(
                    handler + " cannot start: " + e.getMessage(),
                    "Correct that in its annotation, in sierra.processors or in the database");
        }
        Subscription subscription = started.subscription();
        beans.getBeanProvider(Listener.class)
                .ifAvailable(listener -> listener.accept(subscription));
        return started;
    }

    private Processor<Object> describe(HandlerMethod handler) {
        return stores.events(EventStores.familyOf(handler.eventType))
                .processor(handler.name(), handler.settings.getNumber("version"))
                .streamsWithPrefix(handler.settings.getString("streams"))
                .parallel(handler.settings.getNumber("parallel"))
                .missedEvents(handler.settings.getEnum("missedEvents"))
                .retry(settings.retries(), settings.retryPause())
                .timeLimit(settings.timeLimit());
    }

    private Started start(HandlerMethod handler, Processor<Object> processor) {
        ObservationRegistry registry =
                beans.getBeanProvider(ObservationRegistry.class)
                        .getIfUnique(() -> ObservationRegistry.NOOP);
        Processor.EventHandler<Object> single = event -> handle(handler, List.of(event), registry);
        if (!handler.isProjection && settings.reactionsWithoutDatabase()) {
            return new Started(processor.forEach(single), processor.parked());
        }
        DataSource database =
                only(
                        DataSource.class,
                        handler,
                        handler.isProjection
                                ? ""
                                : ". A single instance can do without:"
                                        + " sierra.processors.reactions-without-database=true");
        Processor<Object> shared = processor.shareBy(database);
        if (!handler.isProjection) {
            return new Started(shared.forEach(database, single), shared.parked(database));
        }
        Transactions transactions =
                beans.getBeanProvider(Transactions.class)
                        .getIfAvailable(() ->
                                new SpringTransactions(
                                        database,
                                        only(PlatformTransactionManager.class, handler, "")));
        return new Started(
                shared.intoSql(
                        transactions, (connection, events) -> handle(handler, events, registry)),
                shared.parked(database));
    }

    private <T> T only(Class<T> type, HandlerMethod handler, String otherWay) {
        return beans.getBeanProvider(type)
                .getIfUnique(() -> {
                    throw new SierraSetupException(
                            "%s keeps its positions in a database, and there is no %s, or more than one"
                                    .formatted(handler, type.getSimpleName()),
                            "Add spring-boot-starter-jdbc or -data-jpa and a driver, or mark one"
                                    + " bean as @Primary"
                                    + otherWay);
                });
    }

    private static void handle(
            HandlerMethod handler, List<Recorded<Object>> events, ObservationRegistry registry)
            throws Exception {
        List<Recorded<Object>> own =
                events.stream()
                        .filter(stored -> handler.eventType.isInstance(stored.event()))
                        .toList();
        int step = handler.takesBatch ? own.size() : 1;
        for (int first = 0; first < own.size(); first += step) {
            List<Recorded<Object>> part = own.subList(first, first + step);
            Observation.createNotStarted("sierra.handler", () -> new Call(part), registry)
                    .contextualName(handler.name())
                    .lowCardinalityKeyValue(
                            "processor", handler.name() + "-" + handler.settings.get("version"))
                    .observeChecked(() -> handler.call(part));
        }
    }
}
