package io.sierra.storage.meta;

import static com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility.NONE;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a restore means for a store: the store was either restored from a backup, or replaced by a
 * restored store, or both. Every field only advances, so the nodes of a cluster agree by exchanging
 * and {@linkplain #merge merging} their states.
 *
 * @param origin null unless the store was restored
 * @param hasEndedReplicaWait true once appends no longer wait for the replicas of a restored
 *     cluster
 * @param firstCopy whether the other nodes have the restored events, once that wait has ended
 * @param firesOldDeadlines true once the deadlines from before the restore may fire
 * @param replacedAtMillis the time of the last takeover that has replaced this store, or 0
 * @param unsealedUpToMillis the time of the last takeover that an operator has overruled, or 0
 */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonAutoDetect(isGetterVisibility = NONE)
public record RestoreState(
        @JsonProperty("origin") @Nullable RestoreOrigin origin,
        @JsonProperty("replica_wait_ended") boolean hasEndedReplicaWait,
        @JsonProperty("first_copy") FirstCopy firstCopy,
        @JsonProperty("fires_old_deadlines") boolean firesOldDeadlines,
        @JsonProperty("replaced_at_millis") long replacedAtMillis,
        @JsonProperty("unsealed_up_to_millis") long unsealedUpToMillis) {
    /** Later constants supersede earlier ones. */
    public enum FirstCopy {
        /** Appends still wait, or a release before 0.12.0 has ended the wait. */
        UNRECORDED,
        /** An operator has ended the wait before the copy was complete. */
        WAIVED,
        COMPLETE
    }

    /** The state of a store that was neither restored nor replaced. */
    public static final RestoreState INITIAL =
            new RestoreState(
                    /* origin= */ null,
                    /* hasEndedReplicaWait= */ false,
                    FirstCopy.UNRECORDED,
                    /* firesOldDeadlines= */ false,
                    /* replacedAtMillis= */ 0,
                    /* unsealedUpToMillis= */ 0);

    public RestoreState {
        firstCopy = Objects.requireNonNullElse(firstCopy, FirstCopy.UNRECORDED);
    }

    /** Returns the state of a store that has not run since its restore. */
    public static RestoreState of(RestoreOrigin origin, boolean holdsDeadlines) {
        return new RestoreState(
                origin,
                /* hasEndedReplicaWait= */ false,
                FirstCopy.UNRECORDED,
                !holdsDeadlines,
                /* replacedAtMillis= */ 0,
                /* unsealedUpToMillis= */ 0);
    }

    /** Returns true if a partition needs a majority of its replicas before it accepts appends. */
    public boolean awaitsReplicas() {
        return origin != null && !hasEndedReplicaWait;
    }

    /** Returns true if appends are accepted although some restored events have a single copy. */
    public boolean hasWaivedFirstCopy() {
        return firstCopy == FirstCopy.WAIVED;
    }

    /** Returns true if the restored node may have the only copy of some restored events. */
    public boolean isCopyingRestore() {
        return awaitsReplicas() || hasWaivedFirstCopy();
    }

    public boolean areOldDeadlinesPaused() {
        return origin != null && !firesOldDeadlines;
    }

    /** Returns the time before which a deadline must have been set to be held, or 0. */
    public long deadlinePauseCutoffMillis() {
        if (origin == null || firesOldDeadlines) {
            return 0;
        }
        return origin.inheritedHoldMillis() > 0
                ? origin.inheritedHoldMillis()
                : origin.restoredAtMillis();
    }

    /** Returns true if the store rejects appends, because another store has replaced it. */
    public boolean isSealed() {
        return replacedAtMillis > unsealedUpToMillis;
    }

    /** Records that the restored events have all the copies that appends would wait for. */
    public RestoreState withReplicaWaitEnded() {
        return isCopyingRestore() ? withFirstCopy(FirstCopy.COMPLETE) : this;
    }

    public RestoreState withFirstCopyWaived() {
        return awaitsReplicas() ? withFirstCopy(FirstCopy.WAIVED) : this;
    }

    private RestoreState withFirstCopy(FirstCopy copy) {
        return new RestoreState(
                origin,
                /* hasEndedReplicaWait= */ true,
                copy,
                firesOldDeadlines,
                replacedAtMillis,
                unsealedUpToMillis);
    }

    public RestoreState withOldDeadlinesEnabled() {
        return new RestoreState(
                origin,
                hasEndedReplicaWait,
                firstCopy,
                origin != null,
                replacedAtMillis,
                unsealedUpToMillis);
    }

    /** Seals the store, unless an operator has overruled this takeover or a later one. */
    public RestoreState withReplacementTime(long takeoverMillis) {
        return new RestoreState(
                origin,
                hasEndedReplicaWait,
                firstCopy,
                firesOldDeadlines,
                Math.max(replacedAtMillis, takeoverMillis),
                unsealedUpToMillis);
    }

    public RestoreState withSealRemoved() {
        return new RestoreState(
                origin,
                hasEndedReplicaWait,
                firstCopy,
                firesOldDeadlines,
                replacedAtMillis,
                replacedAtMillis);
    }

    /** Combines the states of two nodes of one cluster, which stems from at most one restore. */
    public RestoreState merge(RestoreState other) {
        return new RestoreState(
                origin == null ? other.origin : origin,
                hasEndedReplicaWait || other.hasEndedReplicaWait,
                firstCopy.compareTo(other.firstCopy) < 0 ? other.firstCopy : firstCopy,
                firesOldDeadlines || other.firesOldDeadlines,
                Math.max(replacedAtMillis, other.replacedAtMillis),
                Math.max(unsealedUpToMillis, other.unsealedUpToMillis));
    }

    public byte[] encode() {
        try {
            return Json.MAPPER.writeValueAsBytes(this);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static RestoreState decode(byte[] json) throws IOException {
        return Json.MAPPER.readValue(json, RestoreState.class);
    }

    /** Keeps the startup of most stores from creating a mapper. */
    private static final class Json {
        static final ObjectMapper MAPPER = new ObjectMapper();

        private Json() {}
    }
}
