package io.sierra.apicheck;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

/** Reads the ids of accepted API breaks, each listed after a reason and a replacement. */
final class AcceptedBreaksReader {
    static final String FILE_NAME = "accepted-breaks.txt";

    private AcceptedBreaksReader() {}

    static Set<String> read(Path file) throws IOException {
        Set<String> ids = new TreeSet<>();
        boolean hasReason = false;
        boolean hasReplacement = false;
        for (String line : Files.readAllLines(file)) {
            if (line.isBlank()) {
                hasReason = false;
                hasReplacement = false;
            } else if (line.startsWith("Reason:")) {
                hasReason = !line.strip().equals("Reason:");
            } else if (line.startsWith("Replacement:")) {
                hasReplacement = !line.strip().equals("Replacement:");
            } else if (!line.startsWith("#")) {
                if (!hasReason || !hasReplacement) {
                    throw new IOException(
                            "%s: expected the lines 'Reason: ...' and 'Replacement: ...' before '%s'"
                                    .formatted(file, line.strip()));
                }
                ids.add(line.strip());
            }
        }
        return ids;
    }
}
