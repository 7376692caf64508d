/**
 * The Spring Boot starter. {@link io.sierra.spring.SierraAutoConfiguration} defines the beans, and
 * {@link io.sierra.spring.Processors} runs the annotated methods. See docs/java/spring.md.
 */
@NullMarked
package io.sierra.spring;

import org.jspecify.annotations.NullMarked;
