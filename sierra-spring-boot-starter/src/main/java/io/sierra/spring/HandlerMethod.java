package io.sierra.spring;

import io.sierra.client.Deletion;
import io.sierra.client.Recorded;
import java.lang.reflect.Method;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationAttributes;

/** A validated {@link Projection} or {@link Reaction} method, and how events are passed to it. */
final class HandlerMethod {
    /** Packages of library beans, which have no handlers and would be slow to scan. */
    private static final Pattern LIBRARY =
            Pattern.compile(
                    "(org.springframework|io.micrometer|com.zaxxer|tools.jackson|jakarta|io.sierra.client)\\.");

    /** The attributes of the annotation. Some exist only for one kind of handler. */
    final AnnotationAttributes attributes;

    final boolean isProjection;
    final boolean takesBatch;
    final Class<?> eventType;
    final BeanMethod target;

    /** The prefix of the stream ids to handle. */
    final String streams;

    /** The projection's {@link OnRebuild} method, if it has one. */
    final @Nullable BeanMethod cleaner;

    /** The projection's {@link OnDeletion} method, if it has one. */
    final @Nullable BeanMethod onDeletion;

    /** The projection's tables; empty for a reaction. */
    final List<String> tables;

    /** The time up to which gaps are accepted, if the handler sets one. */
    final @Nullable Instant allowedUntil;

    private final String name;
    private final boolean takesRecorded;

    /** Validates a handler, and takes its entries out of {@code cleaners} and {@code deleters}. */
    private HandlerMethod(
            ConfigurableListableBeanFactory beans,
            Object bean,
            Method method,
            boolean isProjection,
            AnnotationAttributes attributes,
            Map<String, BeanMethod> cleaners,
            Map<String, BeanMethod> deleters) {
        this.isProjection = isProjection;
        this.attributes = attributes;
        target = new BeanMethod(bean, method, isProjection);
        name = resolve(attributes.getString("name"), target, beans);
        streams = resolve(attributes.getString("streams"), target, beans);
        allowedUntil = allowedUntilIn(beans);
        cleaner = isProjection ? cleaners.remove(name) : null;
        onDeletion = isProjection ? deleters.remove(name) : null;
        String[] named = isProjection ? attributes.getStringArray("tables") : new String[0];
        tables = Stream.of(named).map(table -> resolve(table, target, beans)).toList();
        target.rejectIf(
                isProjection && tables.isEmpty(),
                "names no tables",
                "List the tables that the projection changes, as in tables = \"orders\"");
        target.rejectIf(
                isProjection
                        && attributes.getBoolean("inTimeOrder")
                        && attributes.getBoolean("byPartition"),
                "sets both inTimeOrder and byPartition",
                "Remove one of them");
        target.rejectIf(
                method.getParameterCount() != 1,
                "has %d parameters".formatted(method.getParameterCount()),
                "Declare exactly one parameter, such as Recorded<OrderEvent>");
        ResolvableType type =
                ResolvableType.forMethodParameter(method, 0, AopUtils.getTargetClass(bean));
        takesBatch = type.toClass() == List.class;
        type = takesBatch ? type.getGeneric(0) : type;
        takesRecorded = type.toClass() == Recorded.class;
        eventType = (takesRecorded ? type.getGeneric(0) : type).toClass();
        target.rejectIf(
                eventType == Object.class,
                "does not declare its event type",
                "Declare the type, as in Recorded<OrderEvent>");
        target.rejectIf(
                takesBatch && !isProjection,
                "takes a batch of events",
                "Take a single event: reactions are retried and parked individually");
    }

    private @Nullable Instant allowedUntilIn(ConfigurableListableBeanFactory beans) {
        String time = resolve(attributes.getString("allowExpiredUntil"), target, beans);
        target.rejectIf(
                !time.isEmpty() && attributes.getBoolean("allowExpired"),
                "sets both allowExpired and allowExpiredUntil",
                "Remove allowExpired, which accepts every gap");
        try {
            return time.isEmpty() ? null : Instant.parse(time);
        } catch (DateTimeParseException e) {
            throw new SierraSetupException(
                    "%s has the invalid allowExpiredUntil \"%s\"".formatted(target, time),
                    "Set a time such as 2027-01-09T18:29:56.123Z");
        }
    }

    /** Finds the handler methods of all beans, by processor name. */
    static Map<String, HandlerMethod> findAll(ConfigurableListableBeanFactory beans) {
        Map<String, HandlerMethod> found = new TreeMap<>();
        for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
            if (type == null
                    || LIBRARY.matcher(type.getName()).lookingAt()
                    || name.startsWith("scopedTarget.")) {
                continue;
            }
            Map<String, BeanMethod> cleaners = findCleaners(beans, name, type);
            Map<String, BeanMethod> deleters = findDeleters(beans, name, type);
            for (var kind : List.of(Projection.class, Reaction.class)) {
                MethodIntrospector.MetadataLookup<AnnotationAttributes> lookup =
                        method ->
                                AnnotatedElementUtils.findMergedAnnotationAttributes(
                                        method, kind, false, false);
                for (var annotated : MethodIntrospector.selectMethods(type, lookup).entrySet()) {
                    var handler =
                            new HandlerMethod(
                                    beans,
                                    beans.getBean(name),
                                    annotated.getKey(),
                                    kind == Projection.class,
                                    annotated.getValue(),
                                    cleaners,
                                    deleters);
                    handler.target.rejectIf(
                            !beans.isSingleton(name) || beans.getBean(name) instanceof ScopedObject,
                            "belongs to a scoped bean",
                            "Make the bean a singleton: handlers run for the lifetime of the"
                                    + " application");
                    HandlerMethod other = found.put(handler.name(), handler);
                    handler.target.rejectIf(
                            other != null,
                            "has the same name, \"%s\", as %s".formatted(handler.name(), other),
                            "Give each handler a unique name, or handle all events in one method");
                }
            }
            cleaners.forEach((projection, cleaner) -> {
                throw new SierraSetupException(
                        "%s empties \"%s\", but its bean has no projection of that name"
                                .formatted(cleaner, projection),
                        "Give @OnRebuild the name of a @Projection in the same bean");
            });
            deleters.forEach((projection, deleter) -> {
                throw new SierraSetupException(
                        "%s handles the deletions of \"%s\", but its bean has no projection of that name"
                                .formatted(deleter, projection),
                        "Give @OnDeletion the name of a @Projection in the same bean");
            });
        }
        return found;
    }

    /** Resolves the property placeholders and expressions in the value of an attribute. */
    private static String resolve(
            String value, BeanMethod owner, ConfigurableListableBeanFactory beans) {
        String problem = "has the value \"%s\", which cannot be resolved".formatted(value);
        String action = "Define the property, or give it a default as in ${name:default}";
        String resolved;
        try {
            resolved = new EmbeddedValueResolver(beans).resolveStringValue(value);
        } catch (IllegalArgumentException | BeansException e) {
            throw new SierraSetupException(owner + " " + problem + ": " + e.getMessage(), action);
        }
        // Spring's fallback resolver leaves an unknown placeholder as it is.
        owner.rejectIf(
                resolved == null || (resolved.contains("${") && !value.contains("\\${")),
                problem,
                action);
        return Objects.requireNonNull(resolved);
    }

    /** Finds the {@link OnRebuild} methods of a bean, by projection name. */
    private static Map<String, BeanMethod> findCleaners(
            ConfigurableListableBeanFactory beans, String beanName, Class<?> type) {
        Map<String, BeanMethod> found = new TreeMap<>();
        MethodIntrospector.MetadataLookup<OnRebuild> lookup =
                method -> AnnotatedElementUtils.findMergedAnnotation(method, OnRebuild.class);
        MethodIntrospector.selectMethods(type, lookup)
                .forEach((method, annotation) -> {
                    var cleaner =
                            new BeanMethod(
                                    beans.getBean(beanName), method, /* isInTransaction= */ true);
                    cleaner.rejectIf(
                            method.getParameterCount() > 0,
                            "has parameters",
                            "Remove the parameters");
                    BeanMethod other =
                            found.put(resolve(annotation.value(), cleaner, beans), cleaner);
                    cleaner.rejectIf(
                            other != null,
                            "empties the same projection as " + other,
                            "Empty all tables of the projection in one method");
                });
        return found;
    }

    /** Finds the {@link OnDeletion} methods of a bean, by projection name. */
    private static Map<String, BeanMethod> findDeleters(
            ConfigurableListableBeanFactory beans, String beanName, Class<?> type) {
        Map<String, BeanMethod> found = new TreeMap<>();
        MethodIntrospector.MetadataLookup<OnDeletion> lookup =
                method -> AnnotatedElementUtils.findMergedAnnotation(method, OnDeletion.class);
        MethodIntrospector.selectMethods(type, lookup)
                .forEach((method, annotation) -> {
                    var deleter =
                            new BeanMethod(
                                    beans.getBean(beanName), method, /* isInTransaction= */ true);
                    deleter.rejectIf(
                            !List.of(method.getParameterTypes()).equals(List.of(Deletion.class)),
                            "does not take a deletion",
                            "Declare exactly one parameter of the type Deletion");
                    BeanMethod other =
                            found.put(resolve(annotation.value(), deleter, beans), deleter);
                    deleter.rejectIf(
                            other != null,
                            "belongs to the same projection as " + other,
                            "Handle all deletions of the projection in one method");
                });
        return found;
    }

    String name() {
        return name;
    }

    /** Returns the name with the version, under which the checkpoints are stored. */
    String processorName() {
        return name + "-" + attributes.get("version");
    }

    /** Calls the method with a batch, or with the only event of the list. */
    void call(List<Recorded<Object>> events) throws Exception {
        List<?> values = takesRecorded ? events : events.stream().map(Recorded::event).toList();
        target.invoke(takesBatch ? values : values.get(0));
    }

    @Override
    public String toString() {
        return target.toString();
    }
}
