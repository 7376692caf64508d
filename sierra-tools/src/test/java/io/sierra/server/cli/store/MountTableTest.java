package io.sierra.server.cli.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MountTableTest {
    @Test
    void missingMount_isTheNearestMountPointOfAPath(@TempDir Path temporary) throws IOException {
        Path home = temporary.toRealPath();
        Path point = Files.createDirectory(home.resolve("my disk"));
        Path link = Files.createSymbolicLink(home.resolve("link"), point);
        MountTable table = new MountTable(home.resolve("fstab"), home.resolve("mounts"));
        String entry = "disk " + point.toString().replace(" ", "\\040");
        Files.writeString(
                table.configured(), "root / ext4\n\n#old " + home + "\n" + entry + "/\text4");
        assertThat(table.missingMountOf(point)).as("unknown mounts").isEmpty();

        Files.writeString(table.mounted(), entry + "/inner ext4");
        assertThat(table.missingMountOf(point)).contains(point);
        assertThat(table.missingMountOf(link.resolve("new/shop"))).contains(point);
        assertThat(table.missingMountOf(point.resolve("inner/shop"))).isEmpty();
        assertThat(table.missingMountOf(home.resolve("local"))).isEmpty();

        Files.writeString(table.mounted(), entry + " ext4");
        assertThat(table.missingMountOf(link.resolve("shop"))).isEmpty();
    }
}
