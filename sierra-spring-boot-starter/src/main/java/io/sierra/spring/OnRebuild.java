package io.sierra.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method that empties the read model of a {@link Projection} in the same bean. {@link
 * Processors#rebuild} calls it in the transaction that rewinds the checkpoints, and calls it again
 * if that transaction is retried. The method has no parameters.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnRebuild {
    /** The name of the projection. */
    String value();
}
