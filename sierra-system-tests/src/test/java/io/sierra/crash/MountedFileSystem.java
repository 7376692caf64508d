package io.sierra.crash;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A small file system that stays mounted until {@link #close}. */
final class MountedFileSystem implements AutoCloseable {
    private final Path point;
    private final @Nullable Path image;

    private MountedFileSystem(Path point, @Nullable Path image) {
        this.point = point;
        this.image = image;
    }

    static MountedFileSystem tmpfs(Path point, int megabytes)
            throws IOException, InterruptedException {
        Files.createDirectories(point);
        ShellCommandRunner.run(
                "mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", point + "");
        return new MountedFileSystem(point, null);
    }

    /** Mounts an ext4 file system backed by an image file. */
    static MountedFileSystem ext4(Path point, int megabytes)
            throws IOException, InterruptedException {
        Files.createDirectories(point);
        Path image = point.resolveSibling(point.getFileName() + ".img");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength((long) megabytes << 20);
        }
        ShellCommandRunner.run("mkfs.ext4", "-q", "-m", "0", image.toString());
        MountedFileSystem mounts = new MountedFileSystem(point, image);
        mounts.mount();
        return mounts;
    }

    Path point() {
        return point;
    }

    void mount() throws IOException, InterruptedException {
        ShellCommandRunner.run("mount", "-o", "loop", String.valueOf(image), point.toString());
    }

    void unmount() throws IOException, InterruptedException {
        ShellCommandRunner.run("umount", point.toString());
    }

    /** Changes the options of the mount, for example to {@code ro}. */
    void remount(String options) throws IOException, InterruptedException {
        ShellCommandRunner.run("mount", "-o", "remount," + options, point.toString());
    }

    static boolean canMount() {
        return works(point -> tmpfs(point, 1));
    }

    /** Returns true if this process can mount a loop device. */
    static boolean canLoop() {
        return works(point -> ext4(point, 8));
    }

    private interface Mounter {
        MountedFileSystem at(Path point) throws IOException, InterruptedException;
    }

    private static boolean works(Mounter mounter) {
        try {
            Path directory = Files.createTempDirectory("sierra-mount");
            try (MountedFileSystem _ = mounter.at(directory.resolve("point"))) {
                return true;
            } finally {
                DirectoryTreeUtils.delete(directory);
            }
        } catch (IOException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void close() {
        try {
            unmount();
            if (image != null) {
                Files.deleteIfExists(image);
            }
        } catch (IOException e) {
            System.err.println("cannot unmount " + point + ": " + e.getMessage());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
