package io.sierra.spring;

import io.sierra.client.EventName;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotContribution;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Registers native-image reflection hints for the event classes that beans refer to. */
final class EventReflectionHints implements BeanFactoryInitializationAotProcessor {
    @Override
    public BeanFactoryInitializationAotContribution processAheadOfTime(
            ConfigurableListableBeanFactory beans) {
        Set<Class<?>> named = new HashSet<>();
        for (String name : beans.getBeanDefinitionNames()) {
            ResolvableType type = beans.getMergedBeanDefinition(name).getResolvableType();
            Class<?> bean = ClassUtils.getUserClass(type.toClass());
            if (!bean.getName().startsWith("org.springframework.")) {
                collect(type, named);
                ReflectionUtils.doWithFields(
                        bean, field -> collect(ResolvableType.forField(field, bean), named));
                Stream.of(
                                bean.getDeclaredConstructors(),
                                ReflectionUtils.getAllDeclaredMethods(bean))
                        .flatMap(Stream::of)
                        .flatMap(executable -> Stream.of(executable.getGenericParameterTypes()))
                        .forEach(parameter -> collect(ResolvableType.forType(parameter), named));
            }
        }
        return (generation, code) -> {
            ReflectionHints hints = generation.getRuntimeHints().reflection();
            named.forEach(type -> register(type, hints));
            hints.registerTypeIfPresent(
                    null, SierraAutoConfiguration.KOTLIN_MODULE); // for the codec
        };
    }

    private static void collect(ResolvableType type, Set<Class<?>> named) {
        named.add(type.toClass());
        for (ResolvableType argument : type.getGenerics()) {
            if (argument.toClass()
                    != type.toClass()) { // avoids endless recursion on E extends Enum<E>
                collect(argument, named);
            }
        }
    }

    /** Registers the type and returns true if it is an event class or a sealed parent of one. */
    private static boolean register(Class<?> type, ReflectionHints hints) {
        boolean isEvent = type.isAnnotationPresent(EventName.class);
        for (Class<?> below :
                type.isSealed() ? List.of(type.getPermittedSubclasses()) : List.<Class<?>>of()) {
            isEvent |= register(below, hints);
        }
        if (isEvent) {
            new BindingReflectionHintsRegistrar().registerReflectionHints(hints, type);
        }
        return isEvent;
    }
}
