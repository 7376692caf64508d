package io.sierra.spring;

import io.sierra.client.MissedEvents;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks a method that performs a side effect at least once per event. After a crash, the latest
 * events are redelivered. The parameter is {@code Recorded<E>} or {@code E}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface Reaction {
    /** The unique name under which the checkpoints are stored. */
    String name();

    /** Increase the version to replay all events with new checkpoints. */
    int version() default 1;

    /** The prefix of the stream ids to handle. Empty selects all streams. */
    String streams() default "";

    /** The number of streams that each instance handles concurrently. */
    int parallel() default 4;

    /** How to treat events that an earlier release of the application skipped. */
    MissedEvents missedEvents() default MissedEvents.FAIL;
}
