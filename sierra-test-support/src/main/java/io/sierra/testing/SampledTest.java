package io.sierra.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test that runs a fixed sample of its cases in its own tier, and all cases in {@code
 * dev/soak}. Unlike a {@link ScaledTest}, the test is too slow to repeat in the system tier.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Tag("sampled")
public @interface SampledTest {}
