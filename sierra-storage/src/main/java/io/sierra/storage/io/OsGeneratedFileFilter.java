package io.sierra.storage.io;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Recognizes the entries that a desktop, a file server or a file system adds to any directory.
 * Every listing of a data directory, a backup target or cold storage omits these entries.
 */
public final class OsGeneratedFileFilter {
    /** Starts the name of a directory that {@link DirectoryRemover} could not empty. */
    static final String SET_ASIDE_PREFIX = ".sierradb-deleted-";

    // All names are in lowercase, because their case varies on Windows and on file servers.

    private static final String APPLE_DOUBLE_PREFIX = "._";

    private static final Set<String> METADATA_FILES =
            Set.of(
                    ".ds_store",
                    ".localized",
                    "icon\r",
                    "thumbs.db",
                    "ehthumbs.db",
                    "desktop.ini",
                    ".directory");

    private static final Set<String> METADATA_DIRECTORIES =
            Set.of("@eadir", ".appledouble", ".@__thumb");

    /** Recovered files, trash, snapshots, and the bookkeeping of a volume. */
    private static final Set<String> OTHER_NAMES =
            Set.of(
                    "lost+found",
                    ".trash",
                    ".trashes",
                    "$recycle.bin",
                    "#recycle",
                    "@recycle",
                    ".snapshot",
                    ".snapshots",
                    "#snapshot",
                    "@recently-snapshot",
                    ".zfs",
                    ".fseventsd",
                    ".spotlight-v100",
                    ".temporaryitems",
                    ".documentrevisions-v100",
                    ".volumeicon.icns",
                    ".apdisk",
                    ".metadata_never_index",
                    ".com.apple.timemachine.donotpresent",
                    "system volume information");

    /** Deleted files that a process still has open, and the trash of each user. */
    private static final List<String> OTHER_PREFIXES =
            List.of(".nfs", ".fuse_hidden", ".smbdelete", ".trash-", SET_ASIDE_PREFIX);

    private OsGeneratedFileFilter() {}

    /** Returns true if a directory entry with this name is ignored. */
    public static boolean isOsGenerated(String name) {
        String lower = lowercase(name);
        return isMetadataFile(lower)
                || isMetadataDirectory(lower)
                || OTHER_NAMES.contains(lower)
                || OTHER_PREFIXES.stream().anyMatch(lower::startsWith);
    }

    /** Returns true if an object's key names an ignored entry, or lies below such an entry. */
    public static boolean isOsGeneratedKey(String key) {
        return Arrays.stream(key.split("/", -1)).anyMatch(OsGeneratedFileFilter::isOsGenerated);
    }

    /** Returns true for a file that only describes its directory or the files in the directory. */
    static boolean isMetadataFile(String name) {
        return name.startsWith(APPLE_DOUBLE_PREFIX) || METADATA_FILES.contains(lowercase(name));
    }

    /** Returns true for a directory that holds only thumbnails or file attributes. */
    static boolean isMetadataDirectory(String name) {
        return METADATA_DIRECTORIES.contains(lowercase(name));
    }

    private static String lowercase(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
