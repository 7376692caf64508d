package io.sierra.spring;

import io.sierra.client.Recorded;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationAttributes;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ReflectionUtils;

/** A method with {@link Projection} or {@link Reaction}, and the way in which it takes events. */
final class HandlerMethod {
    private static final Set<String> JOINING =
            Set.of("REQUIRED", "SUPPORTS", "MANDATORY", "NESTED");

    /** The attributes of either annotation, which have the same. */
    final AnnotationAttributes settings;

    final boolean isProjection;
    final boolean takesBatch;
    final Class<?> eventType;
    private final boolean takesRecorded;
    private final Object bean;
    private final Method method;
    private final Method invocable;

    HandlerMethod(Object bean, Method method, boolean isProjection, AnnotationAttributes settings) {
        this.bean = bean;
        this.method = method;
        this.isProjection = isProjection;
        this.settings = settings;
        requireCallable();
        requireOwnTransaction();
        ResolvableType type =
                ResolvableType.forMethodParameter(method, 0, AopUtils.getTargetClass(bean));
        takesBatch = type.toClass() == List.class;
        type = takesBatch ? type.getGeneric(0) : type;
        takesRecorded = type.toClass() == Recorded.class;
        eventType = (takesRecorded ? type.getGeneric(0) : type).toClass();
        require(
                eventType != Object.class,
                "does not tell the type of its events",
                "Name it, as in Recorded<OrderEvent>");
        require(
                isProjection || !takesBatch,
                "takes a batch",
                "Take one event: reactions are repeated and parked one by one");
        invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
    }

    private void requireCallable() {
        require(
                !KotlinDetector.isSuspendingFunction(method),
                "is a suspending function",
                "Remove suspend, and use runBlocking within it: the position moves when it"
                        + " returns");
        require(
                method.getParameterCount() == 1,
                "has %d parameters".formatted(method.getParameterCount()),
                "Give it one, such as Recorded<OrderEvent>");
        require(
                method.getReturnType() == void.class,
                "returns something",
                "Let it return void, and only when its work is done");
        require(
                !AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        && !AnnotatedElementUtils.hasAnnotation(
                                AopUtils.getTargetClass(bean), Async.class),
                "is @Async",
                "Remove that: the position moves when it returns");
        int modifiers = method.getModifiers();
        require(!Modifier.isStatic(modifiers), "is static", "Make it a method of the bean");
        boolean isHidden =
                AopUtils.isJdkDynamicProxy(bean)
                        ? ReflectionUtils.findMethod(
                                        bean.getClass(),
                                        method.getName(),
                                        method.getParameterTypes())
                                == null
                        : AopUtils.isCglibProxy(bean)
                                && (Modifier.isPrivate(modifiers) || Modifier.isFinal(modifiers));
        require(
                !isHidden,
                "cannot be called through the proxy of its bean",
                "Make it neither private nor final, and part of the interface if the proxy has only"
                        + " that");
    }

    /** Refuses a projection whose changes would be committed without their position. */
    private void requireOwnTransaction() {
        for (var place : List.of(method, AopUtils.getTargetClass(bean))) {
            Transactional ofSpring =
                    AnnotatedElementUtils.findMergedAnnotation(place, Transactional.class);
            AnnotationAttributes ofJakarta =
                    AnnotatedElementUtils.getMergedAnnotationAttributes(
                            place, "jakarta.transaction.Transactional");
            Object propagation =
                    ofSpring != null
                            ? ofSpring.propagation()
                            : ofJakarta != null ? ofJakarta.get("value") : null;
            if (propagation != null) {
                require(
                        !isProjection || JOINING.contains(propagation.toString()),
                        "is @Transactional with " + propagation,
                        "Remove that: it has to run in the transaction that moves its position");
                return;
            }
        }
    }

    void require(boolean condition, String problem, String action) {
        if (!condition) {
            throw new SierraSetupException(this + " " + problem, action);
        }
    }

    String name() {
        return settings.getString("name");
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
        return "@%s %s.%s"
                .formatted(
                        isProjection ? "Projection" : "Reaction",
                        method.getDeclaringClass().getName(),
                        method.getName());
    }
}
