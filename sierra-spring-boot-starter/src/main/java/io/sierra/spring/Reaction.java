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
    /** The unique name under which the checkpoints are stored. May contain placeholders. */
    String name();

    /** Increase the version to replay all events with new checkpoints. */
    int version() default 1;

    /**
     * The prefix of the stream ids to handle. Empty selects all streams. May contain placeholders,
     * such as <code>${shop.prefix}</code>.
     */
    String streams() default "";

    /** The number of streams that each instance handles concurrently. */
    int parallel() default 4;

    /**
     * Whether a new reaction ignores the events that were stored before its first start. A reaction
     * that has checkpoints resumes from them.
     */
    boolean startFromNow() default false;

    /**
     * Whether the reaction skips events that were trimmed or expired before it could read them. By
     * default, it stops.
     */
    boolean allowExpired() default false;

    /**
     * A time, such as {@code 2027-01-09T18:29:56.123Z}, up to which the gaps of trims and losses
     * are accepted. The exception at a gap names the time to set. May be a placeholder.
     */
    String allowExpiredUntil() default "";

    /** How to treat events that an earlier release of the application skipped. */
    MissedEvents missedEvents() default MissedEvents.FAIL;
}
