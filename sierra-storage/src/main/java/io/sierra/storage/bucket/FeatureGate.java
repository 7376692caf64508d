package io.sierra.storage.bucket;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.Features;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Guards format features that older releases cannot read. A bucket enables a feature here before
 * using it, so that {@code meta.json} makes older releases refuse the store.
 */
public interface FeatureGate {
    /** Allows everything. For files that are only read, or that no other process will open. */
    FeatureGate OPEN =
            new FeatureGate() {
                @Override
                public boolean has(String feature) {
                    return false;
                }

                @Override
                public @Nullable Failure allow(String feature, boolean isNew) {
                    return null;
                }
            };

    /** Returns true if the store has enabled the feature. */
    boolean has(String feature);

    /**
     * Enables a feature, unless it is already enabled.
     *
     * @param feature one of {@link Features}
     * @param isNew false for an entry that another replica has already accepted
     * @return why the feature cannot be enabled now, or null on success
     * @throws IOException if {@code meta.json} cannot be written
     */
    @Nullable Failure allow(String feature, boolean isNew) throws IOException;
}
