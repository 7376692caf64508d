package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.Device;
import io.sierra.testing.IntegrationTest;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the report of a new node to which the leaders send nothing, because it lacks space. */
@IntegrationTest
final class FullDiskResizeTest {
    private static final long GIB = 1L << 30;

    private final AtomicLong usableBytes = new AtomicLong(10 * GIB);
    @TempDir private Path home;

    @Test
    void newNodeWithoutSpace_namesItsDisk() throws Exception {
        try (OperatedCluster cluster = new OperatedCluster(home, 3, 2)) {
            cluster.nodes.disk = (node, disk) -> node == 2 ? onVolumeOf100GiB(disk) : disk;
            cluster.start(2, 0, 1);
            cluster.succeed(0, "cluster status");
            cluster.start(3, 2);
            cluster.succeed(0, "cluster resize 3");

            assertThat(cluster.awaitStatus(0, 0, "the disk is over 85% full: enlarge the volume"))
                    .doesNotContain("waits for its turn");

            usableBytes.set(20 << 20);
            cluster.awaitStatus(0, 0, "the disk is full: enlarge the volume");
        }
    }

    private Device onVolumeOf100GiB(Device disk) {
        return (Device)
                Proxy.newProxyInstance(
                        Device.class.getClassLoader(),
                        new Class<?>[] {Device.class},
                        (_, method, arguments) -> {
                            try {
                                return switch (method.getName()) {
                                    case "totalBytes" -> 100 * GIB;
                                    case "usableBytes" -> usableBytes.get();
                                    default -> method.invoke(disk, arguments);
                                };
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
    }
}
