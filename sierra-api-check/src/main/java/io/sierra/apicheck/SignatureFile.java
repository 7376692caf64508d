package io.sierra.apicheck;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The listed API of one module: the name of each type, followed by its indented lines. */
final class SignatureFile {
    private static final String HEADER =
            "# The public API of this module in all releases. See"
                    + " docs/internals/api-compatibility.md.\n";
    private static final Set<String> FROZEN =
            Set.of(
                    "sierra-cluster.txt",
                    "sierra-server-common.txt",
                    "sierra-groups.txt",
                    "sierra-tools.txt",
                    "sierra-server.txt");
    private static final List<String> SECTIONS =
            List.of("is", "extends", "components", "extensible", "requires");
    private static final Comparator<String> LINE_ORDER =
            Comparator.comparingInt(SignatureFile::sectionOf).thenComparing(line -> line);

    private final Path file;
    private final Map<String, Set<String>> types = new TreeMap<>();

    SignatureFile(Path file) throws IOException {
        this.file = file;
        String type = null;
        for (String line : Files.readAllLines(file)) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            if (!line.startsWith(" ")) {
                type = line.strip();
            } else if (type == null) {
                throw new IOException(file + ": expected a type name before '" + line + "'");
            } else {
                add(type, List.of(line.strip()));
            }
        }
    }

    /** Returns true if the module adds no public members to its listed types. */
    boolean isFrozen() {
        return FROZEN.contains(file.getFileName().toString());
    }

    /** Returns true if a new type of the module is internal unless the embedding page names it. */
    boolean isServerOrEngine() {
        return isFrozen() || file.endsWith("sierra-storage.txt");
    }

    Set<String> typeNames() {
        return types.keySet();
    }

    Set<String> linesOf(String type) {
        return types.getOrDefault(type, Set.of());
    }

    void add(String type, Collection<String> lines) {
        types.computeIfAbsent(type, _ -> new TreeSet<>(LINE_ORDER)).addAll(lines);
    }

    void write() throws IOException {
        StringBuilder text = new StringBuilder(HEADER);
        types.forEach((type, lines) -> {
            text.append('\n').append(type).append('\n');
            lines.forEach(line -> text.append("  ").append(line).append('\n'));
        });
        Files.writeString(file, text);
    }

    private static int sectionOf(String line) {
        int section = SECTIONS.indexOf(line.split(" ", 2)[0]);
        return section < 0 ? SECTIONS.size() : section;
    }
}
