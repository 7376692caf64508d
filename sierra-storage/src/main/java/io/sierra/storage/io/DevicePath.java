package io.sierra.storage.io;

import java.util.List;

/** Validates and splits {@link Device} paths, so that none escapes the store's directory. */
public final class DevicePath {
    private static final char SEPARATOR = '/';

    private DevicePath() {}

    /** Validates and returns a path, allowing {@code ""} for the store's root directory. */
    static String checkDirectory(String path) {
        return path.isEmpty() ? path : check(path);
    }

    /** Validates and returns the path of an entry below the store's root directory. */
    static String check(String path) {
        for (String part : parts(path)) {
            if (part.isEmpty() || part.equals(".") || part.equals("..")) {
                throw new IllegalArgumentException(
                        "not a path inside the data directory: '" + path + "'");
            }
        }
        return path;
    }

    static List<String> parts(String path) {
        return List.of(path.split(String.valueOf(SEPARATOR), -1));
    }

    /** Returns the parent directory of a path; {@code ""} for a top-level entry. */
    public static String parent(String path) {
        int end = path.lastIndexOf(SEPARATOR);
        return end < 0 ? "" : path.substring(0, end);
    }

    /** Returns the last component of a path. */
    public static String name(String path) {
        return path.substring(path.lastIndexOf(SEPARATOR) + 1);
    }
}
