/**
 * The client as beans of Spring Boot; docs/java/spring.md is the manual. {@link
 * io.sierra.spring.SierraAutoConfiguration} has the beans, {@link io.sierra.spring.Processors} runs
 * the annotated methods.
 */
@NullMarked
package io.sierra.spring;

import org.jspecify.annotations.NullMarked;
