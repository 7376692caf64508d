package io.sierra.client.test.simulation;

import io.sierra.client.MissedEvents;
import io.sierra.client.test.runtime.Choices;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The options of the processor, and the disruptions that one run may use. */
record Setup(
        Kind kind,
        Sharing sharing,
        int instances,
        boolean failsOnExpired,
        MissedEvents missed,
        Set<Disruption> disruptions) {
    enum Kind {
        FILE_REACTION,
        STREAM_REACTION,
        SQL_REACTION,
        SERIAL_PROJECTION,
        PARALLEL_PROJECTION,
        TIME_ORDER_PROJECTION
    }

    enum Sharing {
        NONE,
        LEASES,
        FIXED
    }

    /**
     * Each run uses only some disruptions, because one disruption can hide the effects of another.
     */
    enum Disruption {
        OLD_RELEASE,
        PAUSE,
        CRASH,
        NETWORK,
        STORAGE_FAILURE,
        HANDLER_FAILURE,
        SLOW_HANDLER,
        TRIM,
        REWIND,
        REBUILD
    }

    static Setup random() {
        Kind kind = Choices.oneOf(List.of(Kind.values()));
        List<Sharing> sharings =
                switch (kind) {
                    case FILE_REACTION -> List.of(Sharing.NONE);
                    case TIME_ORDER_PROJECTION -> List.of(Sharing.NONE, Sharing.LEASES);
                    default -> List.of(Sharing.values());
                };
        Set<Disruption> disruptions = EnumSet.allOf(Disruption.class);
        disruptions.removeIf(_ -> Choices.oneIn(2));
        return new Setup(
                kind,
                Choices.oneOf(sharings),
                Choices.oneOf(List.of(1, 2, 3)),
                Choices.oneIn(4),
                Choices.oneOf(List.of(MissedEvents.values())),
                disruptions);
    }

    boolean has(Disruption disruption) {
        return disruptions.contains(disruption);
    }

    boolean isProjection() {
        return kind.compareTo(Kind.SERIAL_PROJECTION) >= 0;
    }

    /** Returns true if a checkpoint transaction can fail or time out. */
    boolean hasUnreliableCheckpoints() {
        return has(Disruption.STORAGE_FAILURE) || has(Disruption.NETWORK) || has(Disruption.PAUSE);
    }

    /** Returns the options with which an operator gets a stopped processor going again. */
    Setup lenient() {
        return new Setup(
                kind,
                sharing,
                instances,
                /* failsOnExpired= */ false,
                MissedEvents.HANDLE,
                disruptions);
    }
}
