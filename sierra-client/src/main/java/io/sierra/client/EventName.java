package io.sierra.client;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Sets the name under which events of a class are stored, so that the class can be renamed. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EventName {
    /** The name under which new events are stored. */
    String value();

    /** Previous names, so that events stored under them can still be read. */
    String[] formerly() default {};

    /**
     * The schema version of the payload, stored in the metadata if above 1. Each earlier version
     * needs {@link EventTypes#upcast} or {@link EventTypes#unchanged}. Applications that know only
     * an earlier version cannot read the event.
     */
    int version() default 1;
}
