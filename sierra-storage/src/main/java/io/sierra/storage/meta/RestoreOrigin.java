package io.sierra.storage.meta;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The backup from which a store was restored.
 *
 * @param restoredAtMillis the time of the restore, by the clock of the machine that ran it
 * @param chain null unless a takeover can build on the backup's files
 * @param inheritedHoldMillis the store holds only the deadlines that were set before this time,
 *     like the store that it replaces; 0 if a hold applies to all restored deadlines
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record RestoreOrigin(
        @JsonProperty("restored_at_millis") long restoredAtMillis,
        @JsonProperty("recovery_point_millis") long recoveryPointMillis,
        @JsonProperty("chain") @Nullable Chain chain,
        @JsonProperty("inherited_hold_millis") long inheritedHoldMillis) {
    /**
     * The part of a continuous backup that a restore has read without a problem.
     *
     * @param history identifies the store that wrote the base and its deltas
     * @param lastDelta the restore has applied the erasures up to this entry of the log
     */
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Chain(
            @JsonProperty("history") UUID history,
            @JsonProperty("base") String baseId,
            @JsonProperty("last_delta") long lastDelta) {}
}
