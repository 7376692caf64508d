package io.sierra.storage.archive;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Checks that files in cold storage exist, with one listing for each directory. Not thread-safe.
 */
public final class ColdFileListing {
    private final Device device;
    private final Map<String, Set<String>> namesByDirectory = new HashMap<>();

    public ColdFileListing(Device device) {
        this.device = device;
    }

    /**
     * Returns true if a link's target exists.
     *
     * @throws IOException if cold storage is not mounted, or another data directory owns the file
     */
    public boolean contains(String linkTarget) throws IOException {
        ArchivedSegmentFile file = new ArchivedSegmentFile(linkTarget);
        Set<String> names = namesByDirectory.get(file.directoryPath());
        if (names == null) {
            names = namesBeside(file);
            namesByDirectory.put(file.directoryPath(), names);
        }
        return names.contains(file.name());
    }

    private Set<String> namesBeside(ArchivedSegmentFile file) throws IOException {
        if (ColdFiles.isDirectoryDeleted(device, file)) {
            return Set.of();
        }
        file.requireOwner(device, ColdFiles.NOT_THE_OWNER);
        return Set.copyOf(device.openExternalDirectory(file.directoryPath()).list(""));
    }
}
