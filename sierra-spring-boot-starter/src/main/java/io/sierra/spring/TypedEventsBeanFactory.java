package io.sierra.spring;

import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.Decider;
import io.sierra.client.EventTypes;
import io.sierra.client.Metadata;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.ResolvableType;

/** Creates the {@link TypedEvents} and {@link CommandHandler}s that beans inject by type. */
@SuppressWarnings("unchecked") // types are matched by Spring
final class TypedEventsBeanFactory {
    /** The name of the fallback bean for every {@link TypedEvents}. */
    static final String ANY_EVENTS = "sierraEvents";

    private final ListableBeanFactory beans;
    private final Map<String, CommandHandler<?, ?, ?>> handlers = new ConcurrentHashMap<>();

    /** Adds trace ids to metadata. An interface, so that Micrometer Tracing stays optional. */
    interface TraceMetadataEnricher extends UnaryOperator<Metadata> {}

    TypedEventsBeanFactory(ListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Creates the {@link TypedEvents} for a type, with its {@link EventTypes} bean if any. */
    TypedEvents<Object> open(Class<?> type) {
        SierraClient client = beans.getBean(SierraClient.class);
        EventTypes<Object> types = applicationBean(EventTypes.class, type);
        try {
            TypedEvents<Object> events =
                    client.store(
                            types != null
                                    ? types
                                    : EventTypes.of(
                                            (Class<Object>) type, beans.getBean(Codec.class)));
            TraceMetadataEnricher traces =
                    beans.getBeanProvider(TraceMetadataEnricher.class).getIfAvailable();
            return traces == null ? events : events.withMetadata(traces);
        } catch (IllegalArgumentException e) {
            throw new SierraSetupException(
                    "The events of %s cannot be stored: %s"
                            .formatted(type.getName(), e.getMessage()),
                    "Declare the events as records of a sealed interface, each with a unique"
                            + " @EventName. Register upcasters in an EventTypes bean");
        }
    }

    /** Returns the {@link TypedEvents} for a type, preferring a bean for it or a sealed parent. */
    TypedEvents<Object> including(Class<?> type) {
        for (Class<?> candidate : withSealedParents(type).toList()) {
            TypedEvents<Object> events = applicationBean(TypedEvents.class, candidate);
            if (events != null || applicationBean(EventTypes.class, candidate) != null) {
                return events != null ? events : open(candidate);
            }
        }
        return open(type);
    }

    private static Stream<Class<?>> withSealedParents(Class<?> type) {
        Stream<Class<?>> parents =
                Stream.concat(
                        Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return Stream.concat(
                Stream.of(type),
                parents.filter(Class::isSealed).flatMap(TypedEventsBeanFactory::withSealedParents));
    }

    private <T> @Nullable T applicationBean(Class<? super T> kind, Class<?> type) {
        ResolvableType wanted = ResolvableType.forClassWithGenerics(kind, type);
        List<String> names =
                List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, wanted));
        return List.of(ANY_EVENTS).containsAll(names)
                ? null
                : (T) beans.getBeanProvider(wanted).getObject();
    }

    CommandHandler<?, ?, ?> handler(ResolvableType wanted) {
        ResolvableType rules =
                ResolvableType.forClassWithGenerics(Decider.class, wanted.getGenerics());
        Object decider = beans.getBeanProvider(rules).getIfUnique();
        if (decider == null) {
            throw new SierraSetupException(
                    wanted + " requires exactly one Decider bean",
                    "Define one bean of the type " + rules);
        }
        TypedEvents<Object> events = including(wanted.getGeneric(2).toClass());
        return handlers.computeIfAbsent(
                rules.toString(), name -> events.handler((Decider<?, ?, Object>) decider));
    }
}
