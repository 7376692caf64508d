package io.sierra.spring;

import io.sierra.client.MissedEvents;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks a method that updates a read model exactly once per event: it runs in the transaction that
 * stores the checkpoint. The parameter is {@code Recorded<E>}, {@code E}, or a list of either.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface Projection {
    /** The unique name under which the checkpoints are stored. May contain placeholders. */
    String name();

    /**
     * The tables that only this projection changes, named as in SQL. The projection stops if a
     * table is missing, was emptied by other code, or has rows although the checkpoints are lost.
     * May contain placeholders.
     */
    String[] tables();

    /** Increase the version to replay all events with new checkpoints. */
    int version() default 1;

    /**
     * The prefix of the stream ids to handle. Empty selects all streams. May contain placeholders,
     * such as <code>${shop.prefix}</code>.
     */
    String streams() default "";

    /**
     * The number of concurrent transactions per instance; 1 means one across all instances. A
     * higher number implies {@link #byPartition}.
     */
    int parallel() default 1;

    /**
     * Whether events are ordered only within each partition, and the instances divide the
     * partitions. By default, one instance handles all events in time order.
     */
    boolean byPartition() default false;

    /**
     * Whether the projection depends on time order, as a read model that joins streams does.
     * Startup then fails if {@link #parallel} or {@link #byPartition} selects another order.
     */
    boolean inTimeOrder() default false;

    /**
     * Whether the application refuses traffic until the projection has caught up, after its start
     * and after a rebuild. Later lag does not affect readiness.
     */
    boolean requiredForReadiness() default false;

    /**
     * Whether the projection skips events that were trimmed, expired or erased before it could read
     * them. By default, it stops. For erased events, see also {@link OnDeletion}.
     */
    boolean allowExpired() default false;

    /**
     * A time, such as {@code 2027-01-09T18:29:56.123Z}, up to which the gaps of trims, erasures and
     * losses are accepted. The exception at a gap names the time to set. May be a placeholder.
     */
    String allowExpiredUntil() default "";

    /** How to treat events that an earlier release of the application skipped. */
    MissedEvents missedEvents() default MissedEvents.FAIL;
}
