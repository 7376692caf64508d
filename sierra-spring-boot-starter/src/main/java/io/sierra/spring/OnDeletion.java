package io.sierra.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method that removes the copies of deleted events from the read model of a {@link
 * Projection} in the same bean. The method takes a {@link io.sierra.client.Deletion}, and runs in
 * the projection's transaction. Without such a method, the projection stops at erased events.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnDeletion {
    /** The name of the projection. */
    String value();
}
