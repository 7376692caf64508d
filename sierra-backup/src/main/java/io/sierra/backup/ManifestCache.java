package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.Sha256;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Parses each manifest of a target once. A manifest lists every segment that the store ever had,
 * and each pruning needs all manifests. The caller still reads the files, so a changed or corrupt
 * manifest is always noticed. Not thread-safe.
 */
public final class ManifestCache {
    private final Map<String, Parsed> byFile = new HashMap<>();

    /** The segments of the last parsed manifest. The next manifest shares most of these objects. */
    private Map<SegmentCopy, SegmentCopy> lastSegments = Map.of();

    private record Parsed(String sha256, BackupManifest manifest) {}

    BackupManifest parse(byte[] json, String file) throws IOException {
        String sha256 = Sha256.of(json);
        Parsed known = byFile.get(file);
        if (known != null && known.sha256.equals(sha256)) {
            return known.manifest;
        }
        BackupManifest manifest =
                BackupManifest.parse(json, file)
                        .mapSegments(copy -> lastSegments.getOrDefault(copy, copy));
        lastSegments = new HashMap<>();
        manifest.segments().forEach(copy -> lastSegments.put(copy, copy));
        byFile.put(file, new Parsed(sha256, manifest));
        return manifest;
    }

    /** Forgets the manifests of all other files. */
    void retainOnly(Set<String> files) {
        byFile.keySet().retainAll(files);
    }
}
