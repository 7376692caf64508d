package io.sierra.storage.write;

import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;

/**
 * Guards format features that older releases cannot read. A bucket enables a feature here before
 * using it, so that {@code meta.json} makes older releases refuse the store.
 */
public interface FormatFeatureGate {
    /** Allows everything. For files that are only read, or that no other process will open. */
    FormatFeatureGate OPEN =
            new FormatFeatureGate() {
                @Override
                public boolean isEnabled(String feature) {
                    return false;
                }

                @Override
                public void enable(String feature) {}
            };

    boolean isEnabled(String feature);

    /**
     * Enables a feature, unless it is already enabled.
     *
     * @param feature one of {@link FormatFeatures}
     * @throws IOException if {@code meta.json} cannot be written
     */
    void enable(String feature) throws IOException;
}
