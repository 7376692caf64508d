package io.sierra.spring;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationAttributes;

/** Finds the annotated methods of all beans. */
final class HandlerMethods {
    private HandlerMethods() {}

    /** Returns them by the names of their processors. */
    static Map<String, HandlerMethod> in(ConfigurableListableBeanFactory beans) {
        Map<String, HandlerMethod> found = new TreeMap<>();
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, bean);
            if (type == null || type.getName().startsWith("org.springframework.")) {
                continue; // most beans, whose methods would take long to look through
            }
            for (var annotation : List.of(Projection.class, Reaction.class)) {
                MethodIntrospector.MetadataLookup<AnnotationAttributes> lookup =
                        method ->
                                AnnotatedElementUtils.findMergedAnnotationAttributes(
                                        method, annotation, false, false);
                MethodIntrospector.selectMethods(type, lookup)
                        .forEach((method, settings) -> {
                            requireSingleton(beans, bean, method);
                            add(
                                    new HandlerMethod(
                                            beans.getBean(bean),
                                            method,
                                            annotation == Projection.class,
                                            settings),
                                    found);
                        });
            }
        }
        return found;
    }

    private static void requireSingleton(
            ConfigurableListableBeanFactory beans, String bean, Method method) {
        if (!beans.isSingleton(bean)
                || beans.containsBean(ScopedProxyUtils.getTargetBeanName(bean))) {
            throw new SierraSetupException(
                    "The bean %s has a scope, and its method %s handles events"
                            .formatted(bean, method.getName()),
                    "Make it a singleton: handlers run as long as the application");
        }
    }

    private static void add(HandlerMethod handler, Map<String, HandlerMethod> found) {
        HandlerMethod other = found.put(handler.name(), handler);
        handler.require(
                other == null,
                "has the name \"%s\", and so has %s".formatted(handler.name(), other),
                "Give each its own name, or let one method take all events of the sealed"
                        + " interface");
    }
}
