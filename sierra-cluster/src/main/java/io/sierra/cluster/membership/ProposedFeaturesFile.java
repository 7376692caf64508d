package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.membership.internal.ClusterStateFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Set;

/**
 * The file {@code cluster-proposed.json}: features in {@code meta.json} that not all voters have
 * confirmed. Absent if there are none, so the features of older stores count as agreed.
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record ProposedFeaturesFile(@JsonProperty("features") Set<String> features) {
    private static final String PATH = "cluster-proposed.json";

    static Set<String> read(Device device) throws IOException {
        return device.exists(PATH)
                ? ClusterStateFile.read(device, PATH, ProposedFeaturesFile.class).features
                : Set.of();
    }

    static void write(Device device, Set<String> features) throws IOException {
        if (!features.isEmpty()) {
            ClusterStateFile.write(device, PATH, new ProposedFeaturesFile(features));
        } else if (device.exists(PATH)) {
            device.delete(PATH);
            device.syncDirectory("");
        }
    }
}
