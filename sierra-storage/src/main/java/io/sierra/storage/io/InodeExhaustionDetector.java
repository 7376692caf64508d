package io.sierra.storage.io;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/**
 * Detects that creating a file has failed because the file system has no free inodes, which Linux
 * reports with the same error as a full disk.
 */
public final class InodeExhaustionDetector {
    private static final String EXPLANATION =
            "the file system has run out of inodes (see df -i): delete unrelated files, or enlarge"
                    + " the volume";

    // The length of struct statvfs on 64-bit Linux, and the positions of its fields, in words.
    private static final int STATVFS_WORDS = 14;
    private static final int AVAILABLE_BLOCKS = 4;
    private static final int TOTAL_INODES = 5;
    private static final int AVAILABLE_INODES = 7;

    /** An operation that needs an inode. */
    public interface Creation<T> {
        T run() throws IOException;
    }

    private InodeExhaustionDetector() {}

    /** Creates a file, directory or link. If no inode is left, the exception says so. */
    public static <T> T runWithDiagnosis(Creation<T> creation) throws IOException {
        try {
            return creation.run();
        } catch (FileSystemException e) {
            // A subclass means another cause, such as an existing file.
            if (e.getClass() != FileSystemException.class
                    || e.getFile() == null
                    || !prevents(Path.of(e.getFile()))) {
                throw e;
            }
            IOException explained =
                    new FileSystemException(
                            e.getFile(), e.getOtherFile(), e.getReason() + ": " + EXPLANATION);
            explained.initCause(e);
            throw explained;
        }
    }

    public static boolean isInodeExhaustion(IOException failure) {
        return String.valueOf(failure.getMessage()).contains(EXPLANATION);
    }

    private static boolean prevents(Path file) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment directory =
                    arena.allocateFrom(String.valueOf(file.toAbsolutePath().getParent()));
            MemorySegment status = arena.allocate(JAVA_LONG, STATVFS_WORDS);
            // A file system that allocates inodes on demand reports no total, or runs out of blocks
            // too.
            return SystemCall.STATVFS.call(directory.address(), status.address(), 0, 0) == 0
                    && status.getAtIndex(JAVA_LONG, TOTAL_INODES) > 0
                    && status.getAtIndex(JAVA_LONG, AVAILABLE_BLOCKS) > 0
                    && status.getAtIndex(JAVA_LONG, AVAILABLE_INODES) == 0;
        }
    }
}
