package com.example.axon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.sierra.client.SierraClient;
import io.sierra.client.test.TestStore;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.axonframework.common.configuration.AxonConfiguration;
import org.axonframework.eventsourcing.annotation.EventSourcedEntity;
import org.axonframework.eventsourcing.annotation.EventSourcingHandler;
import org.axonframework.eventsourcing.annotation.EventTag;
import org.axonframework.eventsourcing.annotation.reflection.EntityCreator;
import org.axonframework.eventsourcing.configuration.EventSourcedEntityModule;
import org.axonframework.eventsourcing.configuration.EventSourcingConfigurer;
import org.axonframework.eventsourcing.eventstore.EventStorageEngine;
import org.axonframework.messaging.commandhandling.annotation.CommandHandler;
import org.axonframework.messaging.commandhandling.gateway.CommandGateway;
import org.axonframework.messaging.eventhandling.annotation.EventHandler;
import org.axonframework.messaging.eventhandling.configuration.EventProcessorModule;
import org.axonframework.messaging.eventhandling.conversion.EventConverter;
import org.axonframework.messaging.eventhandling.gateway.EventAppender;
import org.axonframework.modelling.annotation.TargetEntityId;
import org.axonframework.update.UpdateCheckerConfigurationEnhancer;
import org.junit.jupiter.api.Test;

/** Starts a complete Axon application with an entity and a projection, and then restarts it. */
class ApplicationTest {
    record Open(@TargetEntityId String account) {}

    record Credit(@TargetEntityId String account, int amount) {}

    record Opened(@EventTag(key = "Account") String account) {}

    record Credited(@EventTag(key = "Account") String account, int amount) {}

    @EventSourcedEntity(tagKey = "Account")
    static class Account {
        private int balance;

        @EntityCreator
        Account() {}

        @CommandHandler
        static void open(Open command, EventAppender events) {
            events.append(new Opened(command.account()));
        }

        @CommandHandler
        int credit(Credit command, EventAppender events) {
            events.append(new Credited(command.account(), command.amount()));
            return balance;
        }

        @EventSourcingHandler
        void on(Credited event) {
            balance += event.amount();
        }
    }

    record Total(AtomicInteger amount) {
        @EventHandler
        void on(Credited event) {
            amount.addAndGet(event.amount());
        }
    }

    @Test
    void entityAndProjection_haveAllEvents_afterARestart() {
        String context = UUID.randomUUID().toString();
        try (SierraClient client = TestStore.open()) {
            for (int start = 1; start <= 2; start++) {
                Total total = new Total(new AtomicInteger());
                AxonConfiguration axon = start(client, context, total);
                CommandGateway commands = axon.getComponent(CommandGateway.class);
                if (start == 1) {
                    commands.sendAndWait(new Open("größe"));
                }
                int expected = 10 * start;
                assertThat(commands.sendAndWait(new Credit("größe", 10), Integer.class))
                        .isEqualTo(expected);
                await().atMost(Duration.ofMinutes(1)).until(() -> total.amount().get() == expected);
                axon.shutdown();
            }
        }
    }

    private static AxonConfiguration start(SierraClient client, String context, Total total) {
        var projection =
                EventProcessorModule.pooledStreaming("total")
                        .eventHandlingComponents(handlers -> handlers.autodetected(axon -> total))
                        .notCustomized();
        return EventSourcingConfigurer.create()
                .registerEntity(EventSourcedEntityModule.autodetected(String.class, Account.class))
                .componentRegistry(registry ->
                        registry.disableEnhancer(UpdateCheckerConfigurationEnhancer.class)
                                .registerComponent(
                                        EventStorageEngine.class,
                                        axon ->
                                                new SierraEventStorageEngine(
                                                        client,
                                                        axon.getComponent(EventConverter.class),
                                                        context)))
                .messaging(messaging ->
                        messaging.eventProcessing(processing ->
                                processing.pooledStreaming(pool -> pool.processor(projection))))
                .start();
    }
}
