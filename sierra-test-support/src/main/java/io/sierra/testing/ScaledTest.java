package io.sierra.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test that runs twice: at a reduced size in its own tier, and at full size in the system
 * tier. The test gets its size from {@link TestScale} or {@link RandomTestSeeds}.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Tag("scaled")
public @interface ScaledTest {}
