package io.sierra.spring;

import io.sierra.client.MissedEvents;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Does something for each event, at least once: after a crash the last ones come again. The method
 * takes {@code Recorded<E>} or {@code E}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface Reaction {
    /** Name under which the positions are stored. */
    String name();

    /** A new version has positions of its own, and begins with the first event. */
    int version() default 1;

    /** Prefix of the stream names; empty selects all. */
    String streams() default "";

    /** Streams that each instance handles at a time. */
    int parallel() default 4;

    /** Fate of events that an earlier release has passed over. */
    MissedEvents missedEvents() default MissedEvents.FAIL;
}
