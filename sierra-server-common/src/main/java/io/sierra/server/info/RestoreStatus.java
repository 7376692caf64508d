package io.sierra.server.info;

import io.sierra.storage.meta.RestoreState;
import java.util.List;
import java.util.stream.Stream;

/** The states after a restore or a takeover that need an operator, as {@code INFO} reports them. */
public enum RestoreStatus {
    AWAITS_REPLICAS(
            "restore_awaits_replicas",
            "the store was restored, and each partition rejects appends until a majority of its"
                + " replicas have its events. Start the other nodes, and repair any partition that"
                + " is offline, because no partition is copied before that. To accept appends with"
                + " a single copy instead, run ERESTORE ONECOPY"),
    ONE_COPY(
            "restore_one_copy",
            "the store was restored, and accepts appends although some partitions have a single"
                    + " copy. Start the other nodes"),
    HOLDS_DEADLINES(
            "restore_holds_deadlines",
            "the deadlines from before the restore are held. Repeat the lost appends that cancel"
                    + " deadlines, and then run ERESTORE DEADLINES"),
    SEALED(
            "sealed",
            "the store is sealed and rejects appends, because a restored store has taken over its"
                    + " backup. If that was a mistake, run ERESTORE UNSEAL, and then `sierradb"
                    + " backup --take-over` with this store's address");

    private final String field;
    private final String advice;

    RestoreStatus(String field, String advice) {
        this.field = field;
        this.advice = advice;
    }

    static void write(InfoWriter out, RestoreState state) {
        for (RestoreStatus status : values()) {
            out.field(status.field, status.appliesTo(state) ? 1 : 0);
        }
    }

    private boolean appliesTo(RestoreState state) {
        return switch (this) {
            case AWAITS_REPLICAS -> state.awaitsReplicas();
            case ONE_COPY -> state.hasWaivedFirstCopy();
            case HOLDS_DEADLINES -> state.areOldDeadlinesPaused();
            case SEALED -> state.isSealed();
        };
    }

    /** Returns the states that a reply to {@code INFO persistence} reports. */
    public static List<RestoreStatus> parse(String info) {
        return Stream.of(values())
                .filter(status -> info.lines().anyMatch((status.field + ":1")::equals))
                .toList();
    }

    /** Returns true if the restored node may have the only copy of some restored events. */
    public boolean isCopyingRestore() {
        return this == AWAITS_REPLICAS || this == ONE_COPY;
    }

    public String infoField() {
        return field;
    }

    public String advice() {
        return advice;
    }
}
