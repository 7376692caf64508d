package io.sierra.spring;

import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.Decider;
import io.sierra.client.EventTypes;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.ResolvableType;

/** One {@link TypedEvents} for each type of events, and one handler for each {@link Decider}. */
@SuppressWarnings("unchecked") // types are matched by Spring
final class EventStores {
    /** Name of the bean that stands for every {@link TypedEvents}. */
    static final String ANY_EVENTS = "sierraEvents";

    private final ListableBeanFactory beans;
    private final Map<Class<?>, TypedEvents<Object>> stores = new ConcurrentHashMap<>();
    private final Map<String, CommandHandler<?, ?, ?>> handlers = new ConcurrentHashMap<>();

    EventStores(ListableBeanFactory beans) {
        this.beans = beans;
    }

    TypedEvents<Object> events(Class<?> type) {
        TypedEvents<Object> known = stores.get(type);
        if (known == null) { // not within the map: the beans that this needs may need others
            stores.putIfAbsent(type, open(type));
            return events(type);
        }
        return known;
    }

    private TypedEvents<Object> open(Class<?> type) {
        TypedEvents<Object> events = (TypedEvents<Object>) own(TypedEvents.class, type);
        if (events != null) {
            return events;
        }
        SierraClient client = beans.getBean(SierraClient.class);
        EventTypes<Object> types = (EventTypes<Object>) own(EventTypes.class, type);
        try {
            events =
                    client.store(
                            types != null
                                    ? types
                                    : EventTypes.of(
                                            (Class<Object>) type, beans.getBean(Codec.class)));
        } catch (IllegalArgumentException e) {
            throw new SierraSetupException(
                    "The events of %s cannot be stored: %s"
                            .formatted(type.getName(), e.getMessage()),
                    "Let a sealed interface have them, each with an @EventName of its own. Upcasts belong into a bean EventTypes<%s>"
                            .formatted(type.getSimpleName()));
        }
        Traces traces = beans.getBeanProvider(Traces.class).getIfAvailable();
        return traces == null ? events : events.withMetadata(traces::addTo);
    }

    /** The application's own bean for a type of events. */
    private @Nullable Object own(Class<?> kind, Class<?> type) {
        ResolvableType wanted = ResolvableType.forClassWithGenerics(kind, type);
        boolean isThere =
                Stream.of(beans.getBeanNamesForType(wanted))
                        .anyMatch(name -> !name.equals(ANY_EVENTS));
        return isThere ? beans.getBeanProvider(wanted).getObject() : null;
    }

    /** The sealed interface that a single event belongs to; other types stand for themselves. */
    static Class<?> familyOf(Class<?> type) {
        List<Class<?>> sealed =
                Stream.concat(
                                Stream.ofNullable(type.getSuperclass()),
                                Stream.of(type.getInterfaces()))
                        .filter(Class::isSealed)
                        .toList();
        return type.isSealed() || sealed.size() != 1 ? type : sealed.get(0);
    }

    CommandHandler<?, ?, ?> handler(ResolvableType wanted) {
        ResolvableType rules =
                ResolvableType.forClassWithGenerics(Decider.class, wanted.getGenerics());
        Object decider = beans.getBeanProvider(rules).getIfUnique();
        if (decider == null) {
            throw new SierraSetupException(
                    "A %s needs its rules, and there is no bean for them, or more than one"
                            .formatted(wanted),
                    "Define one bean of the type " + rules);
        }
        TypedEvents<Object> events = events(wanted.getGeneric(2).toClass());
        return handlers.computeIfAbsent(
                rules.toString(), name -> events.handler((Decider<?, ?, Object>) decider));
    }
}
