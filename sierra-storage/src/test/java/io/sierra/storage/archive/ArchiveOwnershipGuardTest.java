package io.sierra.storage.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ArchiveOwnershipGuardTest {
    @TempDir private Path home;

    @Test
    void unstartedOwner_isFollowedThroughAMove_butNotToACopy() throws IOException {
        try (Device cold = FileDevice.open(home.resolve("cold"))) {
            restore("restored", cold);
            Files.createDirectory(home.resolve("copy"));
            Files.copy(home.resolve("restored/first-start"), home.resolve("copy/first-start"));
            assertThatThrownBy(() -> require("copy", cold))
                    .hasMessageContaining("another data directory");

            Path moved = Files.move(home.resolve("restored"), home.resolve("moved"));
            Files.createSymbolicLink(home.resolve("restored"), moved);
            require("moved", cold);

            assertThat(ArchiveOwnerFile.ownerOf(home.resolve("cold"))).contains(moved.toRealPath());
        }
    }

    @Test
    void startWithoutColdStorage_endsTheTimeToMove() throws IOException {
        try (Device cold = FileDevice.open(home.resolve("cold"))) {
            restore("restored", cold);
            Path started = Files.move(home.resolve("restored"), home.resolve("started"));
            try (Device store = FileDevice.open(started)) {
                ArchiveOwnershipTransferMarker.recordFirstStartup(store);
            }

            Path later = Files.move(started, home.resolve("later"));
            assertThatThrownBy(() -> require("later", cold))
                    .hasMessageContaining("another data directory");

            Files.move(later, started);
            Files.createDirectory(home.resolve("restored"));
            require("started", cold);
        }
    }

    @Test
    void withoutBirthTimes_aModifiedDirectoryStaysTheOwner_butItsCopyDoesNot() throws IOException {
        try (Device cold = FileDevice.open(home.resolve("cold"))) {
            require("store", cold);
            Path owner = home.resolve("cold").resolve(ArchiveOwnerFile.NAME);
            String earlier =
                    Files.readString(owner).replaceAll("made at .*", "made at " + Instant.EPOCH);
            Files.writeString(owner, earlier);
            Path buckets = home.resolve("store").resolve(ArchiveOwnerFile.IDENTIFIED);

            hideBirthTime(buckets);
            require("store", cold);

            Files.move(buckets, home.resolve("original"));
            hideBirthTime(Files.createDirectory(buckets));
            assertThatThrownBy(() -> require("store", cold))
                    .hasMessageContaining("another data directory");
        }
    }

    /** Makes both times equal, as a file system without birth times reports them. */
    private static void hideBirthTime(Path directory) throws IOException {
        Files.setLastModifiedTime(
                directory,
                Files.readAttributes(directory, BasicFileAttributes.class).creationTime());
    }

    private void restore(String directory, Device cold) throws IOException {
        require(directory, cold);
        try (Device store = FileDevice.open(home.resolve(directory))) {
            ArchiveOwnershipTransferMarker.create(store, cold);
        }
    }

    private void require(String directory, Device cold) throws IOException {
        try (Device store = FileDevice.open(home.resolve(directory))) {
            store.createDirectories(ArchiveOwnerFile.IDENTIFIED);
            ArchiveOwnershipGuard.require(store, cold, /* remedy= */ "");
        }
    }
}
