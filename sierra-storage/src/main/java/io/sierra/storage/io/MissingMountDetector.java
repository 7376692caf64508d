package io.sierra.storage.io;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Detects that a path lies on a file system that {@code /etc/fstab} lists, but that is not mounted.
 * Options such as {@code noauto} and {@code nofail} make no difference.
 */
public record MissingMountDetector(Path configured, Path mounted) {
    public static final MissingMountDetector SYSTEM =
            new MissingMountDetector(Path.of("/etc/fstab"), Path.of("/proc/self/mounts"));

    /** The number of symbolic links that Linux follows before it assumes a loop. */
    private static final int MAX_LINKS = 40;

    /** Throws if the path, which need not exist, lies on a file system that is not mounted. */
    public void requireMounted(Path path) throws IOException {
        Optional<Path> point = missingMountOf(path);
        if (point.isPresent()) {
            throw new IOException(
                    "%s is on %s, which /etc/fstab lists but is not mounted: mount the file system, or remove its entry"
                            .formatted(path, point.get()));
        }
    }

    /** Returns the mount point of a path's file system if that file system is not mounted. */
    Optional<Path> missingMountOf(Path path) {
        try {
            Set<Path> present = pointsIn(mounted);
            Set<Path> expected = new HashSet<>();
            for (Path point : pointsIn(configured)) {
                if (!present.contains(point)) { // an unrelated network mount may hang
                    expected.add(resolveLinks(point, MAX_LINKS));
                }
            }
            for (Path next = resolveLinks(path.toAbsolutePath().normalize(), MAX_LINKS);
                    next != null && next.getParent() != null && !present.contains(next);
                    next = next.getParent()) {
                if (expected.contains(next)) {
                    return Optional.of(next);
                }
            }
        } catch (IOException | InvalidPathException _) {
            // Only Linux has both tables, and a path with a loop fails when it is opened.
        }
        return Optional.empty();
    }

    /** Like {@link Path#toRealPath}, but also follows a link whose target does not exist. */
    private static Path resolveLinks(Path path, int linksLeft) throws IOException {
        Path resolved = path.getRoot();
        for (Path name : path) {
            resolved = resolved.resolve(name).normalize();
            if (Files.isSymbolicLink(resolved)) {
                if (linksLeft == 0) {
                    throw new FileSystemLoopException(path.toString());
                }
                Path target = resolved.resolveSibling(Files.readSymbolicLink(resolved));
                resolved = resolveLinks(target, linksLeft - 1);
            }
        }
        return resolved;
    }

    private static Set<Path> pointsIn(Path table) throws IOException {
        Set<Path> points = new HashSet<>();
        for (String line :
                new String(Files.readAllBytes(table), StandardCharsets.UTF_8).lines().toList()) {
            String[] fields = line.strip().split("\\s+", -1);
            if (fields.length > 1 && !fields[0].startsWith("#") && fields[1].startsWith("/")) {
                points.add(Path.of(fields[1].replace("\\040", " ")));
            }
        }
        return points;
    }
}
