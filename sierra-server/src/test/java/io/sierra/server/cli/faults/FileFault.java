package io.sierra.server.cli.faults;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * One fault of one file or directory. Emptying a link or flipping its bits changes the file in cold
 * storage.
 *
 * @param path relative to the data directory
 * @param seed selects the flipped bit
 */
record FileFault(Kind kind, String path, int seed) {
    private static final long SEED = Long.getLong("sierra.seed", 1);

    enum Kind {
        DELETE,
        EMPTY,
        FLIP
    }

    /**
     * Returns all faults of a directory in the exhaustive tier, and a sample otherwise. The
     * property {@code sierra.faults}, a regular expression, selects faults by name instead.
     */
    static List<FileFault> select(
            Path directory, int flipsPerFile, int samplesPerKind, String... alwaysSampled)
            throws IOException {
        List<FileFault> all = allIn(directory, flipsPerFile);
        String names = System.getProperty("sierra.faults", TestScale.sampled("", ".*"));
        if (!names.isEmpty()) {
            return all.stream().filter(fault -> fault.toString().matches(names)).toList();
        }
        Collections.shuffle(all, new Random(SEED));
        List<FileFault> sample = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            all.stream().filter(it -> it.kind == kind).limit(samplesPerKind).forEach(sample::add);
        }
        for (String name : alwaysSampled) {
            sample.add(
                    all.stream()
                            .filter(it -> it.toString().matches(name))
                            .findFirst()
                            .orElseThrow());
        }
        return sample;
    }

    private static List<FileFault> allIn(Path directory, int flipsPerFile) throws IOException {
        Random random = new Random(SEED);
        List<FileFault> faults = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path file : paths.skip(1).sorted().toList()) {
                String path = directory.relativize(file).toString();
                faults.add(new FileFault(Kind.DELETE, path, 0));
                if (Files.isDirectory(file)) {
                    faults.add(new FileFault(Kind.EMPTY, path, 0));
                } else if (Files.size(file) > 0) {
                    faults.add(new FileFault(Kind.EMPTY, path, 0));
                    for (int i = 0; i < flipsPerFile; i++) {
                        faults.add(new FileFault(Kind.FLIP, path, random.nextInt(1 << 30)));
                    }
                }
            }
        }
        return faults;
    }

    void apply(Path directory, SavedDirectory snapshot) throws IOException {
        Path file = directory.resolve(path);
        switch (kind) {
            case DELETE -> snapshot.remove(file);
            case EMPTY -> empty(file, snapshot);
            case FLIP -> {
                byte[] bytes = Files.readAllBytes(file);
                int bit = seed % (bytes.length * Byte.SIZE);
                bytes[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
                Files.write(file, bytes);
            }
        }
    }

    private static void empty(Path file, SavedDirectory snapshot) throws IOException {
        if (!Files.isDirectory(file, NOFOLLOW_LINKS)) {
            Files.write(file, new byte[0]);
            return;
        }
        try (Stream<Path> children = Files.list(file)) {
            for (Path child : children.toList()) {
                snapshot.remove(child);
            }
        }
    }

    @Override
    public String toString() {
        return kind + " " + path + (kind == Kind.FLIP ? " " + seed : "");
    }
}
