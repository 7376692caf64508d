package io.sierra.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.TypedEvents;
import io.sierra.spring.ShopEvent.Paid;
import io.sierra.spring.ShopEvent.Placed;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.aot.test.generate.TestGenerationContext;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.core.io.ClassPathResource;
import tools.jackson.module.kotlin.KotlinModule;

/** Tests the injected beans, and how applications override them. */
class BeanInjectionTest extends AbstractStarterTest {
    @EventName(value = "OrderPlaced", version = 2)
    record Priced(String customerName, int cents, String currency) {}

    record Shop(
            TypedEvents<ShopEvent> events, CommandHandler<Integer, Integer, ShopEvent> orders) {}

    static class DeciderBeans {
        @Bean
        Decider<Integer, Integer, ShopEvent> rules() {
            return Decider.of(
                    0, (_, cents) -> List.of(new Placed("größe", cents)), (count, _) -> count + 1);
        }

        @Bean
        Decider<String, Integer, ShopEvent> otherRules() {
            return Decider.of(0, (_, _) -> List.of(new Paid()), (count, _) -> count);
        }
    }

    static class Upcasts {
        @Bean
        EventTypes<Priced> pricedEvents(Codec codec) {
            return EventTypes.of(Priced.class, codec)
                    .upcast("OrderPlaced", 1, json -> json.put("currency", "EUR"));
        }
    }

    static class CustomBeans {
        @Bean
        TypedEvents<ShopEvent> shopEvents(TypedEvents<ShopEvent> usual) {
            return usual.withMetadata(given -> given.with("user", "客户"));
        }

        @Bean
        CommandHandler<String, Integer, ShopEvent> payments(
                TypedEvents<ShopEvent> events, Decider<String, Integer, ShopEvent> rules) {
            return events.handler(rules).snapshots(1000, Integer.class, 1);
        }
    }

    record PricedEventReader(TypedEvents<Priced> events) {}

    record PaymentService(CommandHandler<String, Integer, ShopEvent> payments) {}

    static class Mailer {
        final List<Placed> sent = new CopyOnWriteArrayList<>();

        @Reaction(name = "mailer", streams = "order-")
        void on(Placed placed) {
            sent.add(placed);
        }
    }

    @Test
    void eventsAndHandlers_areInjectedByType_andIgnoreSpringJacksonSettings() {
        application
                .withConfiguration(AutoConfigurations.of(JacksonAutoConfiguration.class))
                .withPropertyValues(
                        "spring.jackson.property-naming-strategy=SNAKE_CASE",
                        "spring.application.name=größe 1")
                .withUserConfiguration(DeciderBeans.class, Shop.class)
                .run(context -> {
                    Shop shop = context.getBean(Shop.class);
                    assertThat(shop.orders().handle("order-1", 12).state()).isOne();
                    assertThat(shop.events().read("order-1"))
                            .extracting(Recorded::event)
                            .containsExactly(new Placed("größe", 12));
                });
        RawEvent stored = client.store(EventTypes.raw()).read("order-1").iterator().next().event();
        assertThat(stored.payload())
                .isEqualTo(new JacksonCodec(new ObjectMapper()).encode(new Placed("größe", 12)));
    }

    @Test
    void applicationBeans_overrideStarterBeans() {
        Codec codec = new JacksonCodec(new ObjectMapper());
        application
                .withPropertyValues("sierra.nodes=127.0.0.1:1")
                .withBean(SierraConnectionDetails.class, () -> () -> List.of(node.address()))
                .withBean(Codec.class, () -> codec)
                .withUserConfiguration(
                        DeciderBeans.class,
                        CustomBeans.class,
                        Upcasts.class,
                        Shop.class,
                        PricedEventReader.class,
                        PaymentService.class)
                .run(context -> {
                    assertThat(context).getBean(Codec.class).isSameAs(codec);
                    assertThat(context.getBean(PaymentService.class).payments())
                            .isSameAs(context.getBean("payments"));
                    assertThat(context.getBean(Shop.class).events())
                            .isSameAs(context.getBean("shopEvents"));
                    context.getBean(Shop.class).orders().handle("order-1", 12);
                    Recorded<Priced> read =
                            context.getBean(PricedEventReader.class)
                                    .events()
                                    .read("order-1")
                                    .iterator()
                                    .next();
                    assertThat(read.event().currency()).isEqualTo("EUR");
                    assertThat(read.metadata().entries()).containsEntry("user", "客户");
                });
    }

    @Test
    void reactionWithoutDatabase_receivesSelectedEvents_andResumesAfterRestart() {
        var mailing =
                application
                        .withPropertyValues(NO_DATABASE)
                        .withUserConfiguration(Mailer.class)
                        .withClassLoader(
                                new FilteredClassLoader(
                                        "io.micrometer.core",
                                        "io.micrometer.tracing",
                                        "org.springframework.boot.actuate",
                                        "org.springframework.boot.health",
                                        "tools.jackson.module"));
        for (int cents : new int[] {1, 2}) {
            mailing.run(context -> {
                append("basket-1", new Placed("c", 9));
                awaitPast(context, "mailer", append("order-1", new Placed("c", cents), new Paid()));
                assertThat(context.getBean(Mailer.class).sent)
                        .containsExactly(new Placed("c", cents));
            });
        }
    }

    static class WiderMailer {
        @Reaction(name = "mailer", streams = "order-")
        void on(ShopEvent event) {}
    }

    @Test
    void widenedParameterType_reportsMissedEvents() {
        var mailing = application.withPropertyValues(NO_DATABASE);
        mailing.withUserConfiguration(Mailer.class)
                .run(context ->
                        awaitPast(
                                context,
                                "mailer",
                                append("order-1", new Paid(), new Placed("c", 1))));
        mailing.withUserConfiguration(WiderMailer.class)
                .run(context ->
                        await().atMost(TIMEOUT)
                                .until(() ->
                                        context.getBean(Processors.class)
                                                .states()
                                                .toString()
                                                .contains("MissedEventsException")));
    }

    static class CustomEventTypes {
        @Bean
        EventTypes<ShopEvent> shopTypes() {
            return EventTypes.of(ShopEvent.class, new CustomCodec());
        }
    }

    static class CustomCodec implements Codec {

        @Override
        public byte[] encode(Object value) {
            return new byte[0];
        }

        @Override
        public <T> T decode(byte[] bytes, Class<T> type) {
            return type.cast(new Placed("own", 1));
        }
    }

    @Test
    void handlerForOneEventClass_usesEventTypesBeanOfSealedParent() {
        application
                .withPropertyValues(NO_DATABASE)
                .withUserConfiguration(Mailer.class, CustomEventTypes.class)
                .run(context -> {
                    awaitPast(context, "mailer", append("order-1", new Paid(), new Placed("c", 7)));
                    assertThat(context.getBean(Mailer.class).sent)
                            .containsExactly(new Placed("own", 1));
                });
    }

    @Test
    void processorsDisabled_startsNoProcessor() {
        application
                .withPropertyValues("sierra.processors.enabled=false")
                .withUserConfiguration(Mailer.class)
                .run(context -> {
                    context.start();
                    assertThat(context.getBean(Processors.class).states()).isEmpty();
                });
    }

    @Test
    @SystemTest
    void kotlinDataClasses_workAsEvents() throws ClassNotFoundException {
        Class<?> laboratory = Class.forName("samples.Laboratory");
        application
                .withPropertyValues(NO_DATABASE)
                .withUserConfiguration(laboratory)
                .run(context ->
                        assertThat(
                                        (CompletableFuture<?>)
                                                ((Supplier<?>) context.getBean(laboratory)).get())
                                .succeedsWithin(TIMEOUT)
                                .isEqualTo(true));
    }

    @Test
    void aotProcessing_registersHintsForEventsAndHandlers() throws NoSuchMethodException {
        TestGenerationContext generation = new TestGenerationContext();
        try (var context = new AnnotationConfigApplicationContext()) {
            context.register(Mailer.class, PricedEventReader.class, WiderMailer.class);
            new ApplicationContextAotGenerator().processAheadOfTime(context, generation);
        }
        RuntimeHints hints = generation.getRuntimeHints();
        var reflection = RuntimeHintsPredicates.reflection();
        assertThat(hints)
                .matches(reflection.onType(ShopEvent.class))
                .matches(reflection.onType(KotlinModule.class))
                .matches(reflection.onConstructorInvocation(Paid.class.getDeclaredConstructor()))
                .matches(reflection.onMethodInvocation(Priced.class, "currency"))
                .matches(reflection.onMethodInvocation(Mailer.class, "on"));
    }

    @Test
    void configurationMetadata_describesProperties() throws IOException {
        assertThat(
                        new ClassPathResource("META-INF/spring-configuration-metadata.json")
                                .getContentAsString(UTF_8))
                .contains(
                        "\"sierra.ssl-bundle\"",
                        "\"sierra.processors.retry-pause\"",
                        "\"sierra.timeout\"",
                        "Addresses of the nodes");
    }
}
