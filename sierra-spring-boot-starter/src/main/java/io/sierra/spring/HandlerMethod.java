package io.sierra.spring;

import io.sierra.client.Recorded;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationAttributes;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** A validated {@link Projection} or {@link Reaction} method, and how events are passed to it. */
final class HandlerMethod {
    /** Packages of library beans, which have no handlers and would be slow to scan. */
    private static final Pattern LIBRARY =
            Pattern.compile(
                    "(org.springframework|io.micrometer|com.zaxxer|tools.jackson|jakarta|io.sierra.client)\\.");

    private static final Set<Integer> SUSPENDING_PROPAGATIONS =
            Set.of(
                    Propagation.REQUIRES_NEW.value(),
                    Propagation.NOT_SUPPORTED.value(),
                    Propagation.NEVER.value());

    /** The attributes of the annotation. Only {@link Projection} declares {@code inTimeOrder}. */
    final AnnotationAttributes attributes;

    final boolean isProjection;
    final boolean takesBatch;
    final Class<?> eventType;
    final TransactionAttribute transaction;
    private final boolean takesRecorded;
    private final Object bean;
    private final Class<?> beanClass;
    private final Method method;
    private final Method invocable;

    private HandlerMethod(
            Object bean, Method method, boolean isProjection, AnnotationAttributes attributes) {
        this.bean = bean;
        this.beanClass = AopUtils.getTargetClass(bean);
        this.method = method;
        this.isProjection = isProjection;
        this.attributes = attributes;
        var declared =
                new AnnotationTransactionAttributeSource(false)
                        .getTransactionAttribute(method, beanClass);
        transaction =
                isProjection && declared != null ? declared : new DefaultTransactionAttribute();
        requireCallable();
        ResolvableType type = ResolvableType.forMethodParameter(method, 0, beanClass);
        takesBatch = type.toClass() == List.class;
        type = takesBatch ? type.getGeneric(0) : type;
        takesRecorded = type.toClass() == Recorded.class;
        eventType = (takesRecorded ? type.getGeneric(0) : type).toClass();
        rejectIf(
                eventType == Object.class,
                "does not declare its event type",
                "Declare the type, as in Recorded<OrderEvent>");
        rejectIf(
                takesBatch && !isProjection,
                "takes a batch of events",
                "Take a single event: reactions are retried and parked individually");
        invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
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
            for (var kind : List.of(Projection.class, Reaction.class)) {
                MethodIntrospector.MetadataLookup<AnnotationAttributes> lookup =
                        method ->
                                AnnotatedElementUtils.findMergedAnnotationAttributes(
                                        method, kind, false, false);
                for (var annotated : MethodIntrospector.selectMethods(type, lookup).entrySet()) {
                    var handler =
                            new HandlerMethod(
                                    beans.getBean(name),
                                    annotated.getKey(),
                                    kind == Projection.class,
                                    annotated.getValue());
                    handler.rejectIf(
                            !beans.isSingleton(name) || handler.bean instanceof ScopedObject,
                            "belongs to a scoped bean",
                            "Make the bean a singleton: handlers run for the lifetime of the"
                                    + " application");
                    HandlerMethod other = found.put(handler.name(), handler);
                    handler.rejectIf(
                            other != null,
                            "has the same name, \"%s\", as %s".formatted(handler.name(), other),
                            "Give each handler a unique name, or handle all events in one method");
                }
            }
        }
        return found;
    }

    private void requireCallable() {
        String atReturn = ": the checkpoint advances when the method returns";
        rejectIf(
                KotlinDetector.isSuspendingFunction(method),
                "is a suspending function",
                "Remove suspend, and use runBlocking" + atReturn);
        rejectIf(
                method.getReturnType() != void.class,
                "returns a value",
                "Change the return type to void" + atReturn);
        rejectIf(isAnnotated("Async"), "is @Async", "Remove @Async" + atReturn);
        rejectIf(
                method.getParameterCount() != 1,
                "has %d parameters".formatted(method.getParameterCount()),
                "Declare exactly one parameter, such as Recorded<OrderEvent>");
        rejectIf(
                isProjection && isAnnotated("Retryable"),
                "is @Retryable",
                "Remove @Retryable: the processor rolls back and retries the handler itself");
        rejectIf(
                SUSPENDING_PROPAGATIONS.contains(transaction.getPropagationBehavior())
                        || StringUtils.hasText(transaction.getQualifier()),
                "is @Transactional with its own propagation or transaction manager",
                "Remove that attribute: the handler must run in the transaction that updates its"
                        + " checkpoint");
        int forbiddenModifiers =
                Modifier.STATIC
                        | (AopUtils.isCglibProxy(bean) ? Modifier.PRIVATE | Modifier.FINAL : 0);
        rejectIf(
                (method.getModifiers() & forbiddenModifiers) != 0
                        || ReflectionUtils.findMethod(
                                        bean.getClass(),
                                        method.getName(),
                                        method.getParameterTypes())
                                == null,
                "cannot be called through its bean or the bean's proxy",
                "Remove static, private and final. With a JDK proxy, declare the method in the"
                        + " interface");
    }

    /** Returns true if the handler has an annotation with this simple name, from any library. */
    private boolean isAnnotated(String name) {
        return Stream.of(method, beanClass)
                .flatMap(place ->
                        MergedAnnotations.from(
                                place, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                                .stream())
                .anyMatch(annotation -> annotation.getType().getSimpleName().equals(name));
    }

    private void rejectIf(boolean isInvalid, String problem, String action) {
        if (isInvalid) {
            throw new SierraSetupException(this + " " + problem, action);
        }
    }

    String name() {
        return attributes.getString("name");
    }

    /** Calls the method with a batch, or with the only event of the list. */
    void call(List<Recorded<Object>> events) throws Exception {
        List<?> values = takesRecorded ? events : events.stream().map(Recorded::event).toList();
        try {
            invocable.invoke(bean, takesBatch ? values : values.get(0));
        } catch (InvocationTargetException e) {
            ReflectionUtils.rethrowException(e.getTargetException());
        }
    }

    @Override
    public String toString() {
        return method.getDeclaringClass().getName() + "." + method.getName();
    }
}
