package io.sierra.server.cli.store;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** The configured and the current mounts of a machine, as two files in the format of fstab. */
record MountTable(Path configured, Path mounted) {
    static final MountTable SYSTEM =
            new MountTable(Path.of("/etc/fstab"), Path.of("/proc/self/mounts"));

    /** Returns the mount point of a path's file system if that file system is not mounted. */
    Optional<Path> missingMountOf(Path path) {
        try {
            Set<Path> expected = pointsIn(configured);
            Set<Path> present = pointsIn(mounted);
            for (Path next = path; next != null; next = next.getParent()) {
                next = Files.exists(next) ? next.toRealPath() : next.normalize();
                if (present.contains(next) || next.getParent() == null) {
                    break;
                }
                if (expected.contains(next)) {
                    return Optional.of(next);
                }
            }
        } catch (IOException | InvalidPathException _) {
            // Only Linux has both tables.
        }
        return Optional.empty();
    }

    private static Set<Path> pointsIn(Path table) throws IOException {
        Set<Path> points = new HashSet<>();
        for (String line :
                new String(Files.readAllBytes(table), StandardCharsets.UTF_8).lines().toList()) {
            String[] fields = line.strip().split("\\s+", -1);
            if (fields.length > 1 && !fields[0].startsWith("#")) {
                points.add(Path.of(fields[1].replace("\\040", " ")));
            }
        }
        return points;
    }
}
