package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MissingPartitionsWarningTest {
    @TempDir Path directory;

    private String warning() throws IOException {
        StringWriter text = new StringWriter();
        try (StoreFiles store = StoreFiles.open(directory)) {
            MissingPartitionsWarning.print(store, new PrintWriter(text));
        }
        return text.toString();
    }

    private String warningOf(int nodeIndex, int nodeCount) throws IOException {
        try (Device device = FileDevice.open(directory)) {
            new NodeIdentity(nodeIndex, 7, new UUID(1, 1), false).write(device);
            new ClusterSize(1, nodeCount, 3).write(device);
        }
        return warning();
    }

    @Test
    void restore_warnsOnlyForTheFilesOfAClusterNode() {
        StoreMetadata standalone = new StoreMetadata(1, new UUID(1, 1), 1, 1, 1 << 20, Set.of());
        StringWriter text = new StringWriter();
        MissingPartitionsWarning.printForBackup(standalone, new PrintWriter(text));
        assertThat(text.toString()).isEmpty();
        MissingPartitionsWarning.printForBackup(
                standalone.withAddedFeature(FormatFeatures.REPLICAS), new PrintWriter(text));
        assertThat(text.toString()).contains("lacks events");
    }

    @Test
    void warnsOnlyIfTheNodeLacksPartitions() throws IOException {
        EventStore.open(
                        directory,
                        StoreOptions.defaults()
                                .withPartitioning(1, 1)
                                .withSegmentSizeBytes(1 << 20))
                .close();
        assertThat(warning()).isEmpty();
        assertThat(warningOf(0, 3)).isEmpty();
        assertThat(warningOf(0, 5)).contains("backup --address");
        assertThat(warningOf(4, 3)).contains("backup --address");

        Files.writeString(
                directory.resolve("cluster-topology.json"),
                """
                {"cluster_id": "%s", "topology": {"number": 2, "resize_number": 1, "steps": [
                  {"replication_factor": 3, "zones": {"0": "", "1": "", "2": "", "3": ""}},
                  {"replication_factor": 3, "zones": {"1": "", "2": "", "3": ""}}]}}
                """
                        .formatted(new UUID(1, 1)));
        assertThat(warningOf(0, 3)).contains("backup --address");
        assertThat(warningOf(3, 3)).isEmpty();
    }
}
