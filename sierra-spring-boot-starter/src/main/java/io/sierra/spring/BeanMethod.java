package io.sierra.spring;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Validates and invokes an annotated method of a Spring bean. It rejects methods that would finish
 * their work asynchronously or outside the checkpoint's transaction, because the checkpoint
 * advances when the method returns.
 */
final class BeanMethod {
    private static final Set<Integer> SUSPENDING_PROPAGATIONS =
            Set.of(
                    Propagation.REQUIRES_NEW.value(),
                    Propagation.NOT_SUPPORTED.value(),
                    Propagation.NEVER.value());

    final TransactionAttribute transaction;
    private final Object bean;
    private final Class<?> beanClass;
    private final Method method;
    private final Method invocable;

    /**
     * Validates a method.
     *
     * @param isInTransaction whether the method runs in the transaction of its checkpoint
     */
    BeanMethod(Object bean, Method method, boolean isInTransaction) {
        this.bean = bean;
        this.beanClass = AopUtils.getTargetClass(bean);
        this.method = method;
        var declared =
                new AnnotationTransactionAttributeSource(false)
                        .getTransactionAttribute(method, beanClass);
        transaction =
                isInTransaction && declared != null ? declared : new DefaultTransactionAttribute();
        requireCallable(isInTransaction);
        invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
    }

    private void requireCallable(boolean isInTransaction) {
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
                isInTransaction && isAnnotated("Retryable"),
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

    void rejectIf(boolean isInvalid, String problem, String action) {
        if (isInvalid) {
            throw new SierraSetupException(this + " " + problem, action);
        }
    }

    void invoke(Object... arguments) throws Exception {
        try {
            invocable.invoke(bean, arguments);
        } catch (InvocationTargetException e) {
            ReflectionUtils.rethrowException(e.getTargetException());
        }
    }

    @Override
    public String toString() {
        return method.getDeclaringClass().getName() + "." + method.getName();
    }
}
