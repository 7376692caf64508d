package io.sierra.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.ProcessorMetrics;
import io.sierra.client.SierraClient;
import io.sierra.client.SierraException;
import io.sierra.client.SnapshotMetrics;
import io.sierra.client.TypedEvents;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.InjectionPoint;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.context.annotation.Scope;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.module.kotlin.KotlinModule;

/** Defines the starter's beans. Applications can override client, codec, events and handlers. */
@AutoConfiguration(
        after = ApplicationAvailabilityAutoConfiguration.class, // its listener must run first
        afterName = {
            "org.springframework.boot.micrometer.tracing.brave.autoconfigure.BraveAutoConfiguration",
            "org.springframework.boot.micrometer.tracing.opentelemetry.autoconfigure.OpenTelemetryTracingAutoConfiguration"
        })
@EnableConfigurationProperties(SierraProperties.class)
public final class SierraAutoConfiguration {
    static final String KOTLIN_MODULE = "tools.jackson.module.kotlin.KotlinModule";

    private record PropertiesConnectionDetails(
            List<String> getNodes,
            String getUsername,
            @Nullable String getPassword,
            @Nullable SslBundle getSslBundle)
            implements SierraConnectionDetails {
        @Override
        public String toString() {
            return getNodes.toString();
        }
    }

    @Bean
    @ConditionalOnMissingBean
    SierraConnectionDetails sierraConnectionDetails(
            SierraProperties properties, ObjectProvider<SslBundles> bundles) {
        String bundle = properties.sslBundle();
        return new PropertiesConnectionDetails(
                properties.nodes(),
                properties.username(),
                properties.password(),
                StringUtils.hasText(bundle) ? bundles.getObject().getBundle(bundle) : null);
    }

    @Bean
    @ConditionalOnMissingBean
    SierraClient sierraClient(
            SierraConnectionDetails store, SierraProperties properties, Environment environment) {
        String application = environment.getProperty("spring.application.name", "");
        SierraClient.Builder client =
                SierraClient.builder().name(URLEncoder.encode(application, StandardCharsets.UTF_8));
        if (StringUtils.hasLength(store.getPassword())) {
            client.login(store.getUsername(), store.getPassword());
        }
        if (store.getSslBundle() != null) {
            client.tls(store.getSslBundle().createSslContext());
        }
        try {
            client.nodes(store.getNodes().toArray(String[]::new)).timeout(properties.timeout());
            return (properties.lazy() ? client.lazy() : client).connect();
        } catch (IllegalArgumentException | SierraException e) {
            throw new SierraSetupException(
                    "Cannot connect to SierraDB: " + e.getMessage(),
                    "Check sierra.nodes, sierra.username, sierra.password, sierra.ssl-bundle and"
                            + " sierra.timeout");
        }
    }

    /** Uses a separate mapper, so that {@code spring.jackson} cannot change the stored format. */
    @Bean
    @ConditionalOnMissingBean
    Codec sierraCodec() {
        JsonMapper.Builder mapper = Jackson3Codec.defaultMapper();
        if (ClassUtils.isPresent(KOTLIN_MODULE, getClass().getClassLoader())) {
            Kotlin.addTo(mapper);
        }
        return new Jackson3Codec(mapper.build());
    }

    /** A separate class, so that it is loaded only if Jackson's Kotlin module is present. */
    private static final class Kotlin {
        private static void addTo(JsonMapper.Builder mapper) {
            mapper.addModule(new KotlinModule.Builder().build());
        }
    }

    @Bean
    TypedEventsBeanFactory sierraTypedBeans(ConfigurableListableBeanFactory beans) {
        return new TypedEventsBeanFactory(beans);
    }

    /** Satisfies every {@code TypedEvents<E>} injection point that has no specific bean. */
    @Bean(TypedEventsBeanFactory.ANY_EVENTS)
    @Fallback
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings("unchecked")
    <E> TypedEvents<E> sierraEvents(TypedEventsBeanFactory typed, InjectionPoint place) {
        return (TypedEvents<E>)
                typed.open(
                        ((DependencyDescriptor) place).getResolvableType().getGeneric(0).toClass());
    }

    /** Satisfies every {@code CommandHandler<C, S, E>} injection point without a specific bean. */
    @Bean
    @Fallback
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings("unchecked")
    <C, S, E> CommandHandler<C, S, E> sierraCommandHandler(
            TypedEventsBeanFactory typed, InjectionPoint place) {
        return (CommandHandler<C, S, E>)
                typed.handler(((DependencyDescriptor) place).getResolvableType());
    }

    @Bean
    Processors sierraProcessors(
            ConfigurableListableBeanFactory beans,
            TypedEventsBeanFactory typed,
            SierraProperties properties,
            Environment environment) {
        rejectRemoved(environment, "sierra.patience", "Rename it to sierra.timeout");
        rejectRemoved(
                environment,
                "sierra.processors.require-tables",
                "Delete it: a projection stops if its tables have rows and its checkpoints are"
                        + " lost");
        var settings = properties.processors();
        return new Processors(
                beans, new ProcessorFactory(beans, typed, settings), settings.enabled());
    }

    private static void rejectRemoved(Environment environment, String property, String action) {
        if (Binder.get(environment).bind(property, String.class).isBound()) {
            throw new SierraSetupException(
                    "The property " + property + " is not supported", action);
        }
    }

    @Bean
    ReadinessMonitor sierraReadiness(ApplicationContext context) {
        return new ReadinessMonitor(context);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    static final class WithMetrics {
        @Bean
        ProcessorFactory.Listener sierraMetrics(ObjectProvider<MeterRegistry> registry) {
            return processor -> registry.ifUnique(new ProcessorMetrics(processor)::bindTo);
        }

        @Bean
        SmartInitializingSingleton sierraSnapshotMetrics(
                ObjectProvider<SierraClient> clients, ObjectProvider<MeterRegistry> registry) {
            return () ->
                    clients.ifUnique(
                            client -> registry.ifUnique(new SnapshotMetrics(client)::bindTo));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(Tracer.class)
    static final class WithTraces {
        @Bean
        @ConditionalOnBean(Tracer.class)
        @Order(0) // precedes the default handler, which accepts every observation
        TraceLinkingHandler sierraTraces(Tracer tracer, ObjectProvider<Propagator> propagator) {
            return new TraceLinkingHandler(tracer, propagator.getIfUnique(() -> Propagator.NOOP));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
    static final class WithHealth {
        @Bean
        @ConditionalOnEnabledHealthIndicator("sierra")
        @ConditionalOnMissingBean(name = "sierraHealthIndicator")
        SierraHealthIndicator sierraHealthIndicator(SierraClient client, Processors processors) {
            return new SierraHealthIndicator(client, processors);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
    static final class WithEndpoint {
        @Bean
        @ConditionalOnAvailableEndpoint
        SierraEndpoint sierraEndpoint(Processors processors) {
            return new SierraEndpoint(processors);
        }
    }
}
