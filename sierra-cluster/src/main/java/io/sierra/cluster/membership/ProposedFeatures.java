package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Set;

/**
 * {@code cluster-proposed.json}: features in {@code meta.json} that not all voters have confirmed.
 * There is no file without any, so the features of stores from older releases count as agreed.
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record ProposedFeatures(@JsonProperty("features") Set<String> features) {
    private static final String PATH = "cluster-proposed.json";

    static Set<String> read(Device device) throws IOException {
        return device.exists(PATH)
                ? SharedFile.read(device, PATH, ProposedFeatures.class).features
                : Set.of();
    }

    static void write(Device device, Set<String> features) throws IOException {
        if (!features.isEmpty()) {
            SharedFile.write(device, PATH, new ProposedFeatures(features));
        } else if (device.exists(PATH)) {
            device.delete(PATH);
            device.syncDirectory("");
        }
    }
}
