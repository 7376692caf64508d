package io.sierra.storage.meta;

import static com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility.NONE;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * What a restore means for a store: the store was either restored from a backup, or replaced by a
 * restored store, or both. Every field only advances, so the nodes of a cluster agree by exchanging
 * and {@linkplain #merge merging} their states.
 *
 * @param origin null unless the store was restored
 * @param hasEndedReplicaWait true once appends no longer wait for the replicas of a restored
 *     cluster
 * @param firesOldDeadlines true once the deadlines from before the restore may fire
 * @param replacedAtMillis the time of the last takeover that has replaced this store, or 0
 * @param unsealedUpToMillis the time of the last takeover that an operator has overruled, or 0
 */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonAutoDetect(isGetterVisibility = NONE)
public record RestoreState(
        @JsonProperty("origin") @Nullable RestoreOrigin origin,
        @JsonProperty("replica_wait_ended") boolean hasEndedReplicaWait,
        @JsonProperty("fires_old_deadlines") boolean firesOldDeadlines,
        @JsonProperty("replaced_at_millis") long replacedAtMillis,
        @JsonProperty("unsealed_up_to_millis") long unsealedUpToMillis) {
    /** The state of a store that was neither restored nor replaced. */
    public static final RestoreState INITIAL =
            new RestoreState(
                    /* origin= */ null,
                    /* hasEndedReplicaWait= */ false,
                    /* firesOldDeadlines= */ false,
                    /* replacedAtMillis= */ 0,
                    /* unsealedUpToMillis= */ 0);

    /** Returns the state of a store that has not run since its restore. */
    public static RestoreState of(RestoreOrigin origin, boolean holdsDeadlines) {
        return new RestoreState(
                origin,
                /* hasEndedReplicaWait= */ false,
                !holdsDeadlines,
                /* replacedAtMillis= */ 0,
                /* unsealedUpToMillis= */ 0);
    }

    /** Returns true if a partition needs a majority of its replicas before it accepts appends. */
    public boolean awaitsReplicas() {
        return origin != null && !hasEndedReplicaWait;
    }

    public boolean areOldDeadlinesPaused() {
        return origin != null && !firesOldDeadlines;
    }

    /** Returns the time before which a deadline must have been set to be held, or 0. */
    public long deadlinePauseCutoffMillis() {
        return origin == null || firesOldDeadlines ? 0 : origin.restoredAtMillis();
    }

    /** Returns true if the store rejects appends, because another store has replaced it. */
    public boolean isSealed() {
        return replacedAtMillis > unsealedUpToMillis;
    }

    public RestoreState withReplicaWaitEnded() {
        return new RestoreState(
                origin, origin != null, firesOldDeadlines, replacedAtMillis, unsealedUpToMillis);
    }

    public RestoreState withOldDeadlinesEnabled() {
        return new RestoreState(
                origin, hasEndedReplicaWait, origin != null, replacedAtMillis, unsealedUpToMillis);
    }

    /** Seals the store, unless an operator has overruled this takeover or a later one. */
    public RestoreState withReplacementTime(long takeoverMillis) {
        return new RestoreState(
                origin,
                hasEndedReplicaWait,
                firesOldDeadlines,
                Math.max(replacedAtMillis, takeoverMillis),
                unsealedUpToMillis);
    }

    public RestoreState withSealRemoved() {
        return new RestoreState(
                origin, hasEndedReplicaWait, firesOldDeadlines, replacedAtMillis, replacedAtMillis);
    }

    /** Combines the states of two nodes of one cluster, which stems from at most one restore. */
    public RestoreState merge(RestoreState other) {
        return new RestoreState(
                origin == null ? other.origin : origin,
                hasEndedReplicaWait || other.hasEndedReplicaWait,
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
