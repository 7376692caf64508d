package io.sierra.spring;

import io.sierra.client.MissedEvents;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Writes a read model, in which each event counts once: the method runs in the transaction that
 * moves the position. It takes {@code Recorded<E>} or {@code E}, or a {@code List} of either.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface Projection {
    /** Name under which the positions are stored. */
    String name();

    /** A new version has positions of its own, and begins with the first event. */
    int version() default 1;

    /** Prefix of the stream names; empty selects all. */
    String streams() default "";

    /** Transactions at a time in each instance; 1 means one in all instances together. */
    int parallel() default 1;

    /** Fate of events that an earlier release has passed over. */
    MissedEvents missedEvents() default MissedEvents.FAIL;
}
