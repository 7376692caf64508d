package io.sierra.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test that runs only in {@code ./mvnw -Psystem verify}, because it needs root, a database
 * server, a browser, containers or an earlier release, takes more than about ten seconds, or sweeps
 * over crash points, faults or seeds.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Tag("system")
public @interface SystemTest {}
