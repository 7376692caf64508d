package io.sierra.storage.testing;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Corrupts the index files of a closed store, which the store must then rebuild. */
public final class IndexCorrupter {
    private final RandomGenerator random;

    public IndexCorrupter(RandomGenerator random) {
        this.random = random;
    }

    /** Deletes, truncates, overwrites or swaps some index files. Returns what it did. */
    public List<String> corrupt(MemoryDevice disk, int bucketCount) throws IOException {
        List<String> files = indexFiles(disk, bucketCount);
        List<String> done = new ArrayList<>();
        if (files.isEmpty()) {
            return done;
        }
        for (int i = random.nextInt(1, 5); i > 0; i--) {
            String file = files.get(random.nextInt(files.size()));
            String other = files.get(random.nextInt(files.size()));
            if (disk.exists(file)) {
                done.add(corruptFile(disk, file, other));
            }
        }
        return done;
    }

    /** Deletes all index files of the only bucket. */
    public static void deleteAll(MemoryDevice disk) throws IOException {
        for (String file : indexFiles(disk, 1)) {
            disk.delete(file);
        }
    }

    private String corruptFile(MemoryDevice disk, String file, String other) throws IOException {
        return switch (random.nextInt(5)) {
            case 0 -> {
                disk.delete(file);
                yield "deleted " + file;
            }
            case 1 -> {
                if (!disk.exists(other)) {
                    yield "left " + file;
                }
                swap(disk, file, other);
                yield "swapped " + file + " with " + other;
            }
            case 2 -> {
                int bytes = random.nextInt((int) sizeOf(disk, file) + 1);
                try (DeviceFile open = disk.open(file)) {
                    open.setSize(bytes);
                    open.sync();
                }
                yield "cut " + file + " to " + bytes;
            }
            case 3 -> {
                long size = sizeOf(disk, file);
                try (DeviceFile open = disk.open(file)) {
                    open.setSize(0);
                    open.setSize(size); // works on a full disk too
                    open.sync();
                }
                yield "zeroed " + file;
            }
            default -> {
                long size = sizeOf(disk, file);
                if (size > 0) {
                    disk.flipBits(file, random.nextLong(size), 1 << random.nextInt(8));
                }
                yield "flipped a bit of " + file;
            }
        };
    }

    private static void swap(MemoryDevice disk, String file, String other) throws IOException {
        String aside = "swap.tmp";
        disk.rename(file, aside);
        if (!file.equals(other)) {
            disk.rename(other, file);
        }
        disk.rename(aside, other);
    }

    private static long sizeOf(MemoryDevice disk, String file) throws IOException {
        try (DeviceFile open = disk.openForReading(file)) {
            return open.size();
        }
    }

    private static List<String> indexFiles(MemoryDevice disk, int bucketCount) throws IOException {
        List<String> files = new ArrayList<>();
        for (int bucketId = 0; bucketId < bucketCount; bucketId++) {
            for (String parent :
                    List.of(
                            SegmentId.segmentsDirectory(bucketId),
                            SegmentId.bucketDirectory(bucketId) + "/runs")) {
                for (String directory : disk.list(parent)) {
                    for (String name : disk.list(parent + "/" + directory)) {
                        if (name.endsWith("idx")) {
                            files.add(parent + "/" + directory + "/" + name);
                        }
                    }
                }
            }
        }
        return files;
    }
}
