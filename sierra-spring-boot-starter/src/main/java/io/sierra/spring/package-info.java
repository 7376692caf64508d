/**
 * The Spring Boot starter for the Java client. {@link SierraAutoConfiguration} defines the beans
 * for the client, its health indicator and its Actuator endpoint; start there. {@link Processors}
 * delivers events to the bean methods that are annotated with {@link Projection} or {@link
 * Reaction}. See docs/java/spring.md.
 */
@NullMarked
package io.sierra.spring;

import org.jspecify.annotations.NullMarked;
