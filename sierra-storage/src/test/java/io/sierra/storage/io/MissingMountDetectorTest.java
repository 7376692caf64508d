package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MissingMountDetectorTest {
    @Test
    void missingMount_isTheNearestMountPointOfAPath(@TempDir Path temporary) throws IOException {
        Path home = temporary.toRealPath();
        Path point = Files.createDirectory(home.resolve("my disk"));
        Path link = Files.createSymbolicLink(home.resolve("link"), point);
        MissingMountDetector table =
                new MissingMountDetector(home.resolve("fstab"), home.resolve("mounts"));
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

    @Test
    void missingMount_isFoundThroughLinksOnEitherSide(@TempDir Path temporary) throws IOException {
        Path home = temporary.toRealPath();
        Path point = Files.createDirectory(home.resolve("disk"));
        Path listed = Files.createSymbolicLink(home.resolve("listed"), point);
        Path dangling = Files.createSymbolicLink(home.resolve("data"), Path.of("disk/store"));
        Path loop = Files.createSymbolicLink(home.resolve("loop"), Path.of("loop/loop"));
        MissingMountDetector table =
                new MissingMountDetector(home.resolve("fstab"), home.resolve("mounts"));
        Files.writeString(table.configured(), "a none swap\nb " + listed + " ext4 noauto,nofail");
        Files.writeString(table.mounted(), "root / ext4");

        assertThatIOException()
                .isThrownBy(() -> table.requireMounted(dangling))
                .withMessageStartingWith(dangling + " is on " + point + ", which /etc/fstab lists");
        assertThat(table.missingMountOf(Path.of("").toAbsolutePath().relativize(point)))
                .contains(point);
        assertThat(table.missingMountOf(loop)).isEmpty();

        Files.writeString(table.mounted(), "b " + point + " ext4");
        assertThat(table.missingMountOf(dangling)).isEmpty();
    }
}
